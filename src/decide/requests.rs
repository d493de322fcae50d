//! What people asked for. Every request is answered: done, or refused with what to do instead.

mod dates;
mod expiry;
mod retry;

use pitlane_model::case::{Approval, Cancelled, Case, Claim, ClaimPlace, Ending, Handover, Origin, Phase};
use pitlane_model::ids::{CaseId, NodeName, PolicyName};
use pitlane_model::note::{Note, Noted};
use pitlane_model::owed::Owed;
use pitlane_model::parts::Accepted;
use pitlane_model::request::{Ask, Reply, Request};
use pitlane_model::round::NodeWork;
use pitlane_model::state::{Decision, Pause};
use pitlane_model::wait::Wait;

use super::effects::leave_lit;
use super::faults::believed;
use super::in_place;
use super::on_request::policy_of_manual_drain;
use super::recovery::{self, Outages};
use super::rounds::{self, RoundTurn};
use super::second_person;
use super::turn::Turn;
use super::view::View;

/// The policy of drains that a person asks for.
pub(super) const MANUAL: &str = "manual";

/// Applies one request to the cases at hand.
pub(super) fn apply<'a>(
    request: &Request,
    turns: &mut Vec<Turn<'a>>,
    round: &mut Option<RoundTurn<'a>>,
    outages: &mut Outages<'a>,
    next_case: &mut u64,
    view: &'a View<'a>,
    out: &mut Decision,
) {
    let reply = match &request.ask {
        _ if let Some(why) = expiry::expired(request, view) => Err(why),
        Ask::Drain { node, reason, yes } => dates::none(case_of(node, turns))
            .and_then(|()| drain(request, node, reason, *yes, turns, next_case, view)),
        Ask::Schedule { node, reason, yes, at, lasts } => {
            dates::date(*at, *lasts, case_of(node, turns), view).and_then(|date| {
                // Work that has a date keeps its reason and its approval.
                let moved = case_of(node, turns).is_some_and(|case| case.schedule.date.is_some() && !yes);
                if !moved {
                    drain(request, node, reason, *yes, turns, next_case, view)?;
                }
                Ok(turns.iter_mut().find(|turn| &turn.case.node == node).map(|turn| {
                    dates::set(turn, request.by.clone(), date, if moved { reason } else { "" });
                    turn.case.id
                }))
            })
        }
        Ask::Round(ask) => rounds::apply(ask, &request.by, round, turns, view).map(|()| None),
        Ask::Recovery(ask) => recovery::apply(ask, &request.by, outages, turns, next_case, out),
        Ask::Pause { reason } => {
            let pause = Pause { by: request.by.clone(), at: request.at, reason: reason.clone() };
            out.pause = Some(Some(pause));
            out.notes.push(about_us(view, Noted::Paused { by: request.by.clone(), reason: reason.clone() }));
            Ok(None)
        }
        Ask::Resume => {
            out.pause = Some(None);
            out.notes.push(about_us(view, Noted::Resumed { by: request.by.clone() }));
            Ok(None)
        }
        Ask::Approve { case, .. }
        | Ask::Abort { case, .. }
        | Ask::Done { case, .. }
        | Ask::Note { case, .. }
        | Ask::Retire { case, .. }
        | Ask::Accept { case, .. }
        | Ask::Retry { case, .. }
        | Ask::Proceed { case, .. }
        | Ask::Vendor { case, .. }
        | Ask::Heal { case } => match turns.iter_mut().find(|turn| turn.case.id == *case) {
            Some(turn) => on_case(request, turn, out).map(|()| Some(*case)),
            None => Err(format!("there is no open case {case}; pitlane cases lists them")),
        },
    };
    let reply = match reply {
        Ok(case) => Reply::Accepted { case },
        Err(why) => {
            let about = turns.iter().find(|turn| match &request.ask {
                Ask::Drain { node, .. } | Ask::Schedule { node, .. } => &turn.case.node == node,
                Ask::Approve { case, .. }
                | Ask::Abort { case, .. }
                | Ask::Done { case, .. }
                | Ask::Note { case, .. }
                | Ask::Retire { case, .. }
                | Ask::Accept { case, .. }
                | Ask::Retry { case, .. }
                | Ask::Proceed { case, .. }
                | Ask::Vendor { case, .. }
                | Ask::Heal { case } => turn.case.id == *case,
                Ask::Pause { .. } | Ask::Resume | Ask::Round(_) | Ask::Recovery(_) => false,
            });
            let case = about.map(|turn| turn.case.id);
            let what = Noted::Refused { by: request.by.clone(), why: why.clone() };
            out.notes.push(Note { at: view.now, case, what });
            Reply::Refused { why }
        }
    };
    out.replies.insert(request.id.clone(), reply);
}

fn case_of<'t>(node: &NodeName, turns: &'t [Turn]) -> Option<&'t Case> {
    turns.iter().map(|turn| &turn.case).find(|case| &case.node == node)
}

fn about_us(view: &View, what: Noted) -> Note {
    Note { at: view.now, case: None, what }
}

fn drain<'a>(
    request: &Request,
    node: &NodeName,
    reason: &str,
    yes: bool,
    turns: &mut Vec<Turn<'a>>,
    next_case: &mut u64,
    view: &'a View<'a>,
) -> Result<Option<CaseId>, String> {
    let cluster = view.cluster().map_err(|wait| format!("{wait}; try again when the cluster can be seen"))?;
    if !cluster.nodes.contains_key(node) {
        let members = pitlane_model::words::list(cluster.nodes.keys());
        return Err(format!("{node} is not a member of the cluster; members are {members}"));
    }
    let asked = |reason: &str| Origin::Person { by: request.by.clone(), reason: reason.to_owned(), yes };
    let opened =
        Noted::PersonOpened { node: node.clone(), by: request.by.clone(), reason: reason.to_owned() };
    let preparing = Phase::preparing(view.now);
    if let Some(turn) = turns.iter_mut().find(|turn| &turn.case.node == node) {
        let id = turn.case.id;
        let origin = match &turn.case.origin {
            // Who asks again without a reason takes none back.
            Origin::Person { reason: first, .. } if reason.trim().is_empty() => asked(first),
            _ => asked(reason),
        };
        return match turn.case.phase {
            Phase::Confirming { .. } | Phase::Preparing { .. } => {
                turn.case.policy = policy_of_manual_drain(&turn.case, view);
                // A person who asks for a sick node does not make it wait for customers.
                let sick = super::queue::waits(&turn.case) && turn.case.in_place.is_none();
                turn.case.schedule.emergency |= sick && view.rules.public;
                // A person who drains the next node of a round wants it for themselves. A date is the round's.
                turn.case.work.take_if(|_| matches!(request.ask, Ask::Drain { .. }));
                // A new yes is for the plan as it is now.
                turn.case.schedule.approved.take_if(|_| yes);
                // The alarm's case goes on as the person's; its faults stay with it.
                turn.case.origin = origin;
                if matches!(turn.case.phase, Phase::Confirming { .. }) {
                    turn.case.phase = preparing;
                }
                turn.case.in_place = None;
                turn.note(Noted::PersonJoined { by: request.by.clone(), reason: reason.to_owned() });
                Ok(Some(id))
            }
            // A disk is being served, and a person wants the whole node.
            _ if in_place::under_way(&turn.case) => {
                turn.case.origin = origin;
                turn.case.policy = PolicyName::from(MANUAL);
                turn.note(Noted::PersonJoined { by: request.by.clone(), reason: reason.to_owned() });
                turn.note(Noted::ServedByPerson { by: request.by.clone() });
                in_place::take_the_whole_node(turn, &format!("{} wants the whole node", request.by));
                Ok(Some(id))
            }
            _ => Err(format!("case {id} has {node} already; pitlane show {id} tells how far it is")),
        };
    }
    let policy = PolicyName::from(MANUAL);
    if view.rules.policy(&policy).is_none() {
        return Err("there is no policy manual; put policies/manual.yaml back".to_owned());
    }
    let id = CaseId(*next_case);
    *next_case += 1;
    let mut turn = Turn::new(view, new_case(id, node, policy, asked(reason), preparing, view));
    turn.note(opened);
    turns.push(turn);
    Ok(Some(id))
}

fn on_case(request: &Request, turn: &mut Turn, out: &mut Decision) -> Result<(), String> {
    let (by, at) = (request.by.clone(), request.at);
    let id = turn.case.id;
    match &request.ask {
        Ask::Approve { hash, .. } => {
            second_person::approve(turn, Approval { by, at, hash: hash.clone(), second: None })
        }
        Ask::Abort { reason, .. } => abort(turn, Cancelled { by, at, reason: reason.clone() }),
        Ask::Done { .. } if let Some(NodeWork { round, .. }) = turn.case.helper_work() => Err(format!(
            "case {id} has no technician, it belongs to a round; pitlane round show {round} tells what can be done"
        )),
        Ask::Done { note, hands_off, .. } => match &mut turn.case.phase {
            Phase::HandedOver { claim, cancelled, .. } if *hands_off == cancelled.is_some() => {
                *claim = Some(Claim { by: by.clone(), at, note: note.clone(), said: ClaimPlace::Here });
                let note = note.clone();
                turn.note(if *hands_off { Noted::HandsOff { by } } else { Noted::ClaimedDone { by, note } });
                Ok(())
            }
            Phase::HandedOver { cancelled: Some(_), .. } => Err(format!(
                "case {id} was called off; pitlane done {id} --hands-off says that nobody works on it"
            )),
            Phase::HandedOver { .. } => {
                Err(format!("case {id} was not called off; pitlane done {id} without --hands-off"))
            }
            phase => Err(format!("case {id} is {}; there is nothing with a technician", phase.name())),
        },
        Ask::Note { text, .. } if text.trim().is_empty() => {
            Err(format!("a note without words tells nobody anything; pitlane note {id} TEXT"))
        }
        Ask::Note { text, call: true, .. } => {
            turn.note(Noted::Calls { by, text: text.clone() });
            Ok(())
        }
        Ask::Note { text, .. } => {
            turn.note(Noted::Remark { by, text: text.clone() });
            Ok(())
        }
        Ask::Retire { reason, .. } => match turn.case.phase {
            Phase::HandedOver { .. }
            | Phase::Stranded { .. }
            | Phase::Proving { .. }
            | Phase::GivingBack { .. } => {
                let node = &turn.case.node;
                // HA would fill it again as soon as its maintenance ends.
                if turn.view.cluster().map_err(|wait| wait.to_string())?.online(node) {
                    return Err(format!("{node} is online; switch it off, or pitlane done {id}"));
                }
                with_a_technician(&turn.case)?;
                let why = Ending::Retired { by, reason: reason.clone() };
                turn.note(Noted::ReturnBegins { why: why.clone() });
                turn.case.phase = turn.giving_back(why, None);
                Ok(())
            }
            _ => Err(format!(
                "case {id} is {}; only a node that is out can be retired",
                turn.case.phase.name()
            )),
        },
        Ask::Accept { part, reason, .. } if part.eq_ignore_ascii_case("led") => {
            let giving_back = matches!(turn.case.phase, Phase::GivingBack { .. });
            if giving_back && leave_lit(turn, &format!("{by} says: {reason}")) {
                return Ok(());
            }
            Err(format!("case {id} waits for no LED; pitlane show {id} tells what it waits for"))
        }
        Ask::Accept { part, reason, .. } => {
            super::inventory::accept(turn, part, Accepted { by, at, reason: reason.clone() })
        }
        Ask::Heal { .. } => match (&turn.case.owed.noout, &turn.case.phase) {
            (Some((host, _)), phase) if out_of_reach(phase, turn.view, &turn.case) => {
                let host = host.clone();
                turn.case.heal = true;
                turn.note(Noted::Heals { by, host });
                Ok(())
            }
            (Some(_), phase) => {
                Err(format!("case {id} is {}; only a node that is out can be healed around", phase.name()))
            }
            (None, _) => Err(format!("case {id} holds no noout; Ceph is free to heal")),
        },
        Ask::Vendor { entry, .. } => recovery::vendor::note(turn, by, entry, out),
        Ask::Retry { guest, .. } => retry::retry(turn, by, *guest),
        Ask::Proceed { reason, emergency, .. } => dates::proceed(turn, by, reason, *emergency),
        Ask::Drain { .. }
        | Ask::Schedule { .. }
        | Ask::Pause { .. }
        | Ask::Resume
        | Ask::Round(_)
        | Ask::Recovery(_) => Ok(()),
    }
}

/// The node is out, so its OSDs may be down for long: where healing makes sense.
fn out_of_reach(phase: &Phase, view: &View, case: &Case) -> bool {
    let offline = view.cluster().is_ok_and(|cluster| !cluster.online(&case.node));
    match phase {
        Phase::HandedOver { .. } | Phase::Stranded { .. } => true,
        // A disk that never comes back must not keep noout for ever.
        Phase::Proving { .. } | Phase::GivingBack { .. } => offline || osds_down(view, case),
        Phase::Confirming { .. } | Phase::Preparing { .. } => offline,
        Phase::Draining { .. } | Phase::Closed { .. } => false,
    }
}

fn osds_down(view: &View, case: &Case) -> bool {
    let down = |host| view.ceph().is_ok_and(|ceph| ceph.osds_of(host).any(|(_, osd)| !osd.up));
    case.in_place.is_some() && matches!(view.host(&case.node), Ok(Some(host)) if down(host))
}

/// Before the hand-over everything goes straight back. After it, guests wait until the machine is left alone; and so they
/// do where a work order is out from before: a disk that was served when the whole node was wanted may still be in a hand.
/// Nothing is given back while a technician works on the node: it is off, and may be closed and started at any moment.
fn with_a_technician(case: &Case) -> Result<(), String> {
    let id = case.id;
    match &case.phase {
        _ if case.helper_work().is_some() => Ok(()),
        Phase::HandedOver { claim: None, cancelled: None, .. } if case.owed.work_order.is_some() => {
            Err(format!(
                "case {id} is with the technician; pitlane abort {id} --reason WHY, and pitlane done {id} --hands-off when nobody works on it"
            ))
        }
        Phase::HandedOver { claim: None, cancelled: Some(_), .. } => Err(format!(
            "case {id} is with the technician; pitlane done {id} --hands-off when nobody works on it"
        )),
        _ => Ok(()),
    }
}

/// Alarms that joined the case later and are not confirmed yet: no decision covers them. Each gets a case of its own
/// when this one is closed.
fn leave_the_undecided(turn: &mut Turn) -> Result<(), Wait> {
    if matches!(turn.case.phase, Phase::Confirming { .. }) {
        return Ok(());
    }
    let mut undecided = Vec::new();
    for fault in turn.view.faults()?.iter().filter(|fault| turn.case.faults.contains(&fault.key)) {
        let joined = fault.episodes.iter().all(|episode| episode.received_at > turn.case.opened_at);
        let policy = turn.view.rules.policy(&fault.policy);
        if joined && policy.is_some_and(|policy| believed(fault, policy, turn.view.now).is_none()) {
            undecided.push(fault.key.clone());
        }
    }
    turn.case.faults.retain(|key| !undecided.contains(key));
    Ok(())
}

pub(super) fn abort(turn: &mut Turn, cancel: Cancelled) -> Result<(), String> {
    let id = turn.case.id;
    // Where alarms cannot be seen, what is known of the case stays with it.
    let _ = leave_the_undecided(turn);
    // It is the date or the round that is called off. Faults get a case of their own.
    if turn.case.schedule.awaited().is_some() || turn.case.work.is_some() {
        turn.case.faults.clear();
    }
    let ending = Ending::Aborted { by: cancel.by.clone(), reason: cancel.reason.clone() };
    let (order_is_out, by_helper) = (turn.case.owed.work_order.is_some(), turn.case.helper_work().is_some());
    match &mut turn.case.phase {
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. } if order_is_out => {
            let (by, reason) = (cancel.by.clone(), cancel.reason.clone());
            turn.note(Noted::CalledOffHalfway { by, reason });
            turn.case.in_place = None;
            turn.case.phase = turn.handed_over(Handover::Halfway, Some(cancel));
            Ok(())
        }
        Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Draining { .. } => {
            turn.note(Noted::ReturnBegins { why: ending.clone() });
            turn.case.phase = turn.giving_back(ending, None);
            Ok(())
        }
        Phase::Proving { handover, cancelled, .. } if !handover.works_on() => {
            *cancelled = Some(cancel.clone());
            let Cancelled { by, reason, .. } = cancel;
            turn.note(Noted::CalledOffProving { by, reason });
            Ok(())
        }
        Phase::HandedOver { handover, cancelled, .. } | Phase::Proving { handover, cancelled, .. } => {
            *cancelled = Some(cancel.clone());
            let Cancelled { by, reason, .. } = cancel;
            let in_place = matches!(handover, Handover::InPlace { .. });
            turn.note(match in_place {
                true => Noted::CalledOffInPlace { by, reason },
                false if by_helper => Noted::WorkCalledOff { by, reason },
                false => Noted::Cancelled { by, reason },
            });
            Ok(())
        }
        Phase::Stranded { .. } => {
            Err(format!("the node of case {id} died; pitlane retire {id} --reason WHY, or bring it back"))
        }
        Phase::GivingBack { .. } | Phase::Closed { .. } => {
            Err(format!("case {id} is giving everything back already"))
        }
    }
}

/// A case as it begins.
pub(super) fn new_case(
    id: CaseId,
    node: &NodeName,
    policy: PolicyName,
    origin: Origin,
    phase: Phase,
    view: &View,
) -> Case {
    Case {
        id,
        node: node.clone(),
        policy,
        origin,
        opened_at: view.now,
        faults: Default::default(),
        phase,
        owed: Owed::default(),
        wait: None,
        overran: false,
        schedule: Default::default(),
        work: None,
        late: false,
        heal: false,
        in_place: None,
        took: None,
        parts: Default::default(),
        revision: 0,
    }
}

#[cfg(test)]
mod tests;
