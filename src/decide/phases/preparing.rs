//! It is true. May the node leave, and does a person agree? An approval is bound to the plan's hash and dies when
//! the world changes what the plan says.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::case::{Approval, Case, Origin, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::note::Noted;
use pitlane_model::plan::Plan;
use pitlane_model::proof::Clearance;
use pitlane_model::returned::Returned;
use pitlane_model::rules::{Mode, Policy};
use pitlane_model::seen::Blind;
use pitlane_model::verdict::Verdict;
use pitlane_model::wait::{Source, Wait};

use super::confirming::false_alarm;
use super::presence::died;
use crate::customers;
use crate::effects::all_at_home;
use crate::inventory;
use crate::memory::returned;
use crate::plan::Planned;
use crate::preflight::{Hour, hour, judge, judge_in_place, only_the_hour};
use crate::queue;
use crate::resolve::unknown_domain;
use crate::rounds;
use crate::schedule;
use crate::second_person;
use crate::time_box;
use crate::turn::Turn;
use crate::view::View;

pub(super) fn turn(turn: &mut Turn) -> Result<Phase, Wait> {
    if matches!(turn.case.origin, Origin::Alarm { .. })
        && turn.case.owed.nothing()
        && let Ok(Some(phase)) = false_alarm(turn)
    {
        return Ok(phase);
    }
    // What is held from before is held on a node that may die now: no other phase watches it.
    if !turn.case.owed.nothing()
        && let Ok(Some(died)) = died(turn)
    {
        return Ok(died);
    }
    schedule::still_valid(turn)?;
    // With a date it is planned all the same: its letters need the plan.
    turn.held_back.clone().filter(|_| turn.case.schedule.date.is_none()).map_or(Ok(()), Err)?;
    all_at_home(turn)?;
    inventory::record_baseline(turn);
    alone(&turn.case, turn.view)?;
    queue::its_turn(turn)?;
    let policy = turn.view.policy(&turn.case)?;
    let (verdict, plan) = match turn.case.in_place {
        Some(_) => served_in_place(turn)?,
        None => {
            let (verdict, planned) = judge(&turn.case.node, Some(&turn.case), policy, &turn.with_moves());
            let plan = planned.as_ref().ok().map(|planned| planned.plan.clone());
            turn.judged = Some((verdict.clone(), plan));
            look_for_room(turn, &planned)?;
            if !verdict.clear() && !may_be_agreed(turn, policy, &verdict) {
                schedule::despite(Wait::Verdict { reasons: verdict.reasons() }, &planned, turn)?;
            }
            (verdict, planned?.plan)
        }
    };
    time_box::long_enough(&turn.case, &plan, turn.view)?;
    schedule::carry_approval(turn, &plan);
    let approval = approval(turn, &plan);
    show(turn, &plan);

    let mode = turn.view.rules.mode_of(policy);
    let alone = mode == Mode::Act && matches!(turn.case.origin, Origin::Alarm { .. });
    // The configuration refuses the two together; a plan that two have to see never goes unseen.
    let by_itself =
        alone && !policy.respond.second_person && !unknown_domain::needs_approval(&turn.case, turn.view);
    if mode == Mode::Observe {
        return Err(Wait::ObserveOnly);
    }
    if !by_itself {
        second_person::enough(policy, &turn.case, approval.as_ref(), &plan)?;
    }
    turn.approved = true;
    schedule::remember_approval(turn, &plan, approval.as_ref());
    customers::agree(turn, &plan)?;
    schedule::due(&turn.case, turn.view)?;
    turn.held_back.clone().map_or(Ok(()), Err)?;
    if !verdict.clear() {
        let reasons = verdict.reasons();
        return Err(match turn.case.in_place {
            Some(_) => Wait::NotInPlaceNow { reasons },
            None => Wait::Verdict { reasons },
        });
    }
    begin(turn, &verdict, plan, approval)
}

/// A case that holds nothing yet does not begin while its fault is one of many.
///
/// # Errors
/// It is.
fn alone(case: &Case, view: &View) -> Result<(), Wait> {
    // A person who asks for this node knows more than the alarms do.
    if !case.owed.nothing() || matches!(case.origin, Origin::Person { .. }) {
        return Ok(());
    }
    if let Some(storm) = view.storms.iter().find(|storm| !storm.faults.is_disjoint(&case.faults)) {
        return Err(Wait::Correlated { class: storm.class.clone(), nodes: storm.nodes.clone() });
    }
    // The last one of a storm that is over is alone only because the others were found to be well first. It begins
    // only if it fires still; else it is about to be a false alarm itself.
    let held_up = matches!(case.wait, Some(Wait::Correlated { .. } | Wait::Paused { .. }));
    let correlates = view.policy(case)?.correlate.is_some();
    let mut fires = false;
    for key in &case.faults {
        fires |= view.fault(key)?.is_some_and(Fault::fires);
    }
    match case.faults.first() {
        Some(fault) if held_up && correlates && !fires => {
            Err(Wait::Correlated { class: fault.class.clone(), nodes: [case.node.clone()].into() })
        }
        _ => Ok(()),
    }
}

/// While only the hour is wrong, people can read and approve the plan: it begins when the window opens, if it is the same plan
/// then. In mode `observe` the journal says what would happen when it would happen.
fn may_be_agreed(turn: &Turn, policy: &Policy, verdict: &Verdict) -> bool {
    turn.view.rules.mode_of(policy) != Mode::Observe && only_the_hour(&verdict.reasons())
}

/// A guest would be left behind: others might make room, and were not read yet.
fn look_for_room(turn: &mut Turn, planned: &Result<Planned, Wait>) -> Result<(), Wait> {
    let (Ok(planned), Phase::Preparing { room, .. }) = (planned, &mut turn.case.phase) else { return Ok(()) };
    let before = room.len();
    room.extend(planned.ask_about.iter().copied());
    if room.len() == before {
        return Ok(());
    }
    Err(Wait::CannotSee { source: Source::Guest, why: Blind::NotAsked })
}

/// The same for disks alone. Which they are is remembered: the next look asks Ceph about exactly these.
fn served_in_place(turn: &mut Turn) -> Result<(Verdict, Plan), Wait> {
    let (verdict, planned) = judge_in_place(&turn.case, turn.view);
    turn.judged = Some((verdict.clone(), planned.as_ref().ok().map(|(plan, _)| plan.clone())));
    if let Ok((_, disks)) = &planned {
        turn.case.in_place = Some(disks.clone());
    }
    if !verdict.clear() && !may_be_agreed(turn, turn.view.policy(&turn.case)?, &verdict) {
        return Err(Wait::NotInPlaceNow { reasons: verdict.reasons() });
    }
    Ok((verdict, planned?.0))
}

/// Journals the plan when it is a new one.
fn show(turn: &mut Turn, plan: &Plan) {
    let hash = plan.hash();
    let Phase::Preparing { shown, .. } = &mut turn.case.phase else { return };
    if shown.as_ref() == Some(&hash) {
        return;
    }
    let first = shown.replace(hash.clone()).is_none();
    if first {
        note_returns(turn);
    }
    let (moves, ha) = (plan.moves.len(), plan.ha.len());
    let osds: Vec<_> = plan.in_place.iter().copied().collect();
    turn.note(match osds.is_empty() {
        true => {
            let (stays, stops) = (plan.stays.len(), Some(plan.stops.len()));
            Noted::Planned { moves, ha, stays, stops, hash }
        }
        false => Noted::PlannedInPlace { node: plan.node.clone(), osds: osds.clone(), hash },
    });
    for wait in &plan.warnings {
        turn.note(Noted::Warned { wait: wait.clone() });
    }
    let observe =
        turn.view.policy(&turn.case).is_ok_and(|policy| turn.view.rules.mode_of(policy) == Mode::Observe);
    if observe {
        turn.note(match osds.is_empty() {
            true => Noted::WouldDrain { moves, ha },
            false => Noted::WouldServe { osds },
        });
    }
}

/// Journals the history of a part that was served before.
fn note_returns(turn: &mut Turn) {
    for Returned { fault, times, within, cases, enough } in returned(&turn.case, turn.view) {
        turn.note(Noted::CameAgain { fault, times, within, cases, enough });
    }
}

/// The approval of this very plan. One of another plan is void, and the journal says so.
fn approval(turn: &mut Turn, plan: &Plan) -> Option<Approval> {
    let now = turn.view.now;
    let Phase::Preparing { approval, .. } = &mut turn.case.phase else { return None };
    let given = approval.clone();
    if let Some(given) = given {
        if given.hash == plan.hash() {
            return Some(given);
        }
        *approval = None;
        turn.note(Noted::ApprovalVoid { hash: given.hash });
    }
    second_person::agreed_beforehand(&turn.case, now, &plan.hash())
        .or_else(|| rounds::approval(&turn.case, plan, turn.view))
}

/// Which OSDs have to be there when it is back. A second beginning of the same case keeps the first list.
fn keep_osds(turn: &mut Turn) -> Result<(), Wait> {
    if !turn.view.has_ceph() || !(turn.case.owed.nothing() || turn.case.parts.osds.is_empty()) {
        return Ok(());
    }
    let ceph = turn.view.ceph()?;
    if let Some(host) = turn.view.host(&turn.case.node)? {
        turn.case.parts.osds = ceph.osds_of(host).map(|(id, _)| *id).collect();
    }
    turn.case.parts.osds_out = ceph.osds.iter().filter(|(_, osd)| !osd.r#in).map(|(id, _)| *id).collect();
    Ok(())
}

/// Journals whose calendar lets a case begin before that of its own policy opens.
fn note_hour(turn: &mut Turn, needs: Duration) {
    let Ok(own) = turn.view.policy(&turn.case) else { return };
    if let Ok(Hour { policy, .. }) = hour(Some(&turn.case), own, needs, turn.view)
        && policy != own.name
    {
        turn.note(Noted::BeginsSooner { policy });
    }
}

fn begin(turn: &mut Turn, verdict: &Verdict, plan: Plan, approval: Option<Approval>) -> Result<Phase, Wait> {
    if let Some(first) = turn.ahead.clone() {
        return Err(Wait::OneByOne { first });
    }
    inventory::read_once(turn)?;
    inventory::note_baseline(turn);
    keep_osds(turn)?;
    super::storages_back::record_active_storages(turn)?;
    let hash = plan.hash();
    let needs = Duration::from_secs(plan.forecast.map_or(0, |forecast| forecast.secs));
    let osds: Vec<_> = plan.in_place.iter().copied().collect();
    let clearance = Clearance::of(verdict, plan, approval).ok_or(Wait::Approval { hash })?;
    schedule::begins(turn, clearance.plan());
    note_hour(turn, needs);
    let node = turn.case.node.clone();
    turn.note(match osds.is_empty() {
        true => Noted::DrainBegins { node },
        false => Noted::ServiceBegins { node, osds },
    });
    let (course, failed_at) = (Vec::new(), BTreeMap::new());
    Ok(Phase::Draining { since: turn.view.now, clearance, empty: None, course, failed_at })
}
