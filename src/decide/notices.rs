//! Notices to people, and how urgent each is: one table. Written for a person who is woken at three: which node, what
//! happened, what pitlane does, what to do.
//!
//! One notice for each event. An event that happens again in a case is sent again, [`SAME_MAX`] times in all.

mod planned;
pub(super) mod recovery;
mod rounds;
mod table;

use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::fault::FaultKey;
use pitlane_model::ids::{CaseId, NodeName};
use pitlane_model::note::{Note, Noted};
use pitlane_model::notice::Urgency::{Page, Tell};
use pitlane_model::notice::{ChannelName, Notice, NoticeId, Recipients};
use pitlane_model::observed::BackupFails;
use pitlane_model::record::Record as _;
use pitlane_model::round::{Round, WorkStage};
use pitlane_model::rules::{Mode, Response};
use pitlane_model::state::Decision;
use pitlane_model::step::{Outcome, StepId};
use pitlane_model::time::{Period, age};
use pitlane_model::wait::Wait;
use pitlane_model::words::list;
use table::{NoticeText, notice_text, of_note};

use super::correlate::{Storm, spell};
use super::faults::believed;
use super::turn::Turn;
use super::view::View;

/// Notices of the same kind in one case, at most.
const SAME_MAX: usize = 5;
/// An effect that failed so often has been tried for ten minutes.
const EFFECT_TRIES: u32 = 8;
/// noout that cannot be given back for so long.
const NOOUT_HELD_MAX: Duration = Duration::from_secs(3600);
/// Not seeing the cluster for so long is an incident by itself.
const BLIND_MAX: Duration = Duration::from_secs(600);
/// The class of the shipped policy.
const NODE_DOWN: &str = "node-down";
/// A label may be 5,000 characters long; a subject line may not.
const TITLE_MAX: usize = 160;

/// The notices of one case.
pub(super) fn of_case(turn: &Turn, out: &mut Decision) {
    let case = &turn.case;
    for note in &turn.notes {
        // One notice for all failed tries; giving up has its own.
        let tries = turn.view.rules.limits.migration_tries_max;
        if matches!(&note.what, Noted::Waits { wait: Wait::MoveFails { tries: n, .. } } if *n > tries) {
            continue;
        }
        let usual = planned::of_note(&note.what, case).or_else(|| of_note(&note.what, case));
        let text = match &case.work {
            Some(work) => rounds::of_case(&note.what, case, work, usual),
            None => usual,
        };
        if let Some(text) = text {
            // A verdict has a new first reason every other minute; one notice says that the node may not leave.
            let again = !matches!(
                note.what,
                Noted::Waits {
                    wait: Wait::Verdict { .. }
                        | Wait::NotInPlaceNow { .. }
                        | Wait::Approval { .. }
                        | Wait::SecondPerson { .. }
                }
            );
            let mut draft = case_notice(turn, text);
            draft.over = matches!(note.what, Noted::Closed { .. });
            add(draft, again, turn.view, out);
        }
    }
    for text in planned::of_the_date(turn) {
        add(case_notice(turn, text), false, turn.view, out);
    }
    // Not from the journal: that an effect failed is noted at once, that it fails for long is known only now.
    let own = format!("{}/", StepId::new(case.id, "").0.trim_end_matches('/'));
    for (step, attempt) in turn.view.state.ledger.range(StepId(own.clone())..) {
        let Some(subject) = step.0.strip_prefix(&own) else { break };
        let Outcome::Failed { trouble } = &attempt.outcome else { continue };
        if attempt.tries >= EFFECT_TRIES && case.open() {
            let text = notice_text(
                Page,
                &format!("effect/{subject}"),
                format!("{}: {subject} fails again and again", case.node),
                &format!("tries on every five minutes. The last answer: {trouble}."),
                format!(
                    "mend the cause; pitlane owed prints the commands that do it by hand. pitlane show {}",
                    case.id
                ),
            );
            add(case_notice(turn, text), false, turn.view, out);
        }
    }
    if let (Phase::GivingBack { since, .. }, Some((host, _))) = (&case.phase, &case.owed.noout)
        && age(turn.view.now, *since) >= NOOUT_HELD_MAX
    {
        let text = notice_text(
            Page,
            "noout-held",
            format!("{}: noout on {host} cannot be given back", case.node),
            "keeps noout, because OSDs are down or placement groups are not clean.",
            format!("look at ceph health detail; pitlane heal {} lets Ceph copy without this host", case.id),
        );
        add(case_notice(turn, text), false, turn.view, out);
    }
}

/// The notice for an entry of a round's story, if it has one.
pub(super) fn of_round(round: &Round, what: &Noted, view: &View, out: &mut Decision) {
    let Some(text) = rounds::of_round(what) else { return };
    let (id, own) = (NoticeId(format!("round/{}/{}", round.key(), text.subject)), Recipients::default());
    let again = matches!(what, Noted::RoundHalted { .. });
    add(
        Draft { id, text, node: None, case: None, own, mode: view.rules.mode, over: false },
        again,
        view,
        out,
    );
}

/// That it is down wakes nobody. If it stays away, its case calls a person.
fn reboots_in_a_round(node: &NodeName, view: &View) -> bool {
    let mut works =
        view.state.cases.iter().filter(|case| &case.node == node).filter_map(|case| case.work.as_ref());
    // The alarm ends some minutes after the node is back.
    let online = view.cluster().is_ok_and(|cluster| cluster.online(node));
    works.any(|work| {
        // While pitlane is paused, the case calls nobody.
        let watched = view.paused().is_none() || age(view.now, work.since) < work.back_within.0;
        (matches!(work.stage, WorkStage::Rebooting { .. }) && watched)
            || (online && work.result.back_after.is_some())
    })
}

/// The node was handed over to be switched off, so that it is down pages nobody. The time box calls a person if it stays away.
fn is_with_the_technician(node: &NodeName, view: &View) -> bool {
    use pitlane_model::case::Phase::{HandedOver, Proving};
    let mut cases = view.state.cases.iter().filter(|case| &case.node == node && case.work.is_none());
    cases.any(|case| matches!(&case.phase, HandedOver { handover, .. } | Proving { handover, .. } if !handover.works_on()))
}

/// A notice before it is addressed.
struct Draft {
    id: NoticeId,
    text: NoticeText,
    node: Option<NodeName>,
    case: Option<CaseId>,
    own: Recipients,
    mode: Mode,
    /// Its case is closed, or its outage is over.
    over: bool,
}

/// Everything that people were told about the same case or outage: the ids differ only in their last part.
fn of_the_same_matter(id: &NoticeId, view: &View, out: &Decision) -> Vec<NoticeId> {
    let all = NoticeId(id.0.trim_end_matches(|c| c != '/').to_owned());
    let told = view.state.told.range(all.clone()..).take_while(|id| id.0.starts_with(&all.0));
    told.chain(out.notices.iter().map(|notice| &notice.id).filter(|id| id.0.starts_with(&all.0)))
        .cloned()
        .collect()
}

fn case_notice(turn: &Turn, text: NoticeText) -> Draft {
    let policy = turn.view.policy(&turn.case).ok();
    let mode = policy.map_or(turn.view.rules.mode, |policy| turn.view.rules.mode_of(policy));
    // The mode may have become `observe` while the case is open; what pitlane holds already still endangers people.
    let mode = if turn.case.owed.nothing() { mode } else { mode.max(Mode::Approve) };
    Draft {
        id: NoticeId::of_case(turn.case.id, &text.subject),
        text,
        node: Some(turn.case.node.clone()),
        case: Some(turn.case.id),
        own: policy.map(|policy| policy.notify.clone()).unwrap_or_default(),
        mode,
        over: false,
    }
}

/// Faults that are no case: paged or recorded, once a spell.
pub(super) fn of_faults(view: &View, out: &mut Decision) {
    // A person is called for the known faults, also while Ceph is dead and some alerts cannot be placed.
    let faults = view.derived.faults.as_slice();
    for storm in view.storms.iter().filter(|storm| storm.believed) {
        of_storm(storm, view, out);
    }
    for fault in faults {
        let Some(policy) = view.rules.policy(&fault.policy) else { continue };
        let node = &fault.key.node;
        if policy.class == NODE_DOWN && (reboots_in_a_round(node, view) || is_with_the_technician(node, view))
        {
            continue;
        }
        let action = policy.respond.action;
        if action.opens_a_case() || believed(fault, policy, view.now).is_none() {
            continue;
        }
        if action == Response::Page && view.storms.iter().any(|storm| storm.faults.contains(&fault.key)) {
            continue;
        }
        let FaultKey { node, class, component } = &fault.key;
        let since = spell(fault, policy, view.now);
        let text = notice_text(
            if action == Response::Page { Page } else { Tell },
            "",
            format!("{node}: {class} {component}").trim_end().to_owned(),
            "moves nothing: the policy calls a person for this.",
            format!("look at {node}; it fires since {since}"),
        );
        let id = NoticeId(format!("fault/{node}/{class}/{component}/{since}"));
        let own = match action {
            // Recorded without recipients: the id keeps it from being recorded again.
            Response::Record => Recipients { page: Some(Vec::new()), tell: Some(Vec::new()) },
            _ => policy.notify.clone(),
        };
        let mode = view.rules.mode_of(policy);
        let draft = Draft { id, text, node: Some(node.clone()), case: None, own, mode, over: false };
        let fault = fault.key.clone();
        match add(draft, false, view, out) {
            Added::SentBefore | Added::Observed => {}
            _ if action == Response::Record => note(view, out, Noted::Recorded { fault }),
            added => note(view, out, Noted::Paged { fault, nobody: added == Added::NoRecipient }),
        }
    }
}

fn of_storm(storm: &Storm, view: &View, out: &mut Decision) {
    let Storm { class, domain, nodes, since, .. } = storm;
    let policy = view.rules.policy(&storm.policy);
    let place = domain.as_deref().unwrap_or("the cluster");
    let text = notice_text(
        Page,
        "",
        format!("{class} on {} nodes of {place} at once: {}", nodes.len(), list(nodes)),
        "drains none of them: this looks like a room or a feed. What is out already is still given back.",
        "look at the room, the feed and the alert rule; pitlane drain NODE takes one out all the same"
            .to_owned(),
    );
    let draft = Draft {
        id: NoticeId(format!("storm/{class}/{place}/{since}")),
        text,
        node: None,
        case: None,
        own: policy.map(|policy| policy.notify.clone()).unwrap_or_default(),
        mode: policy.map_or(view.rules.mode, |policy| view.rules.mode_of(policy)),
        over: false,
    };
    let added = add(draft, false, view, out);
    if matches!(added, Added::Sent | Added::NoRecipient) {
        let (class, nodes) = (class.clone(), nodes.clone());
        note(view, out, Noted::Storm { class, nodes, nobody: added == Added::NoRecipient });
    }
}

/// About pitlane itself: it cannot see the cluster, or cannot send notices.
pub(super) fn of_pitlane(view: &View, out: &mut Decision) {
    let draft = |id: String, text: NoticeText, own: Recipients| Draft {
        id: NoticeId(id),
        text,
        node: None,
        case: None,
        own,
        mode: view.rules.mode,
        over: false,
    };
    if let Some(since) = view.seen.blind_since
        && age(view.now, since) >= BLIND_MAX
    {
        let span = Period(BLIND_MAX);
        let text = notice_text(
            Page,
            "",
            format!("pitlane has not seen the cluster for {span}"),
            "touches nothing that it cannot see.",
            "check that the members answer and that the token is valid; pitlane status says more".to_owned(),
        );
        let added = add(draft(format!("blind/{since}"), text, Recipients::default()), false, view, out);
        if matches!(added, Added::Sent | Added::NoRecipient) {
            note(view, out, Noted::Blind { span, nobody: added == Added::NoRecipient });
        }
    }
    if let Some(secs) = view.seen.jumped {
        let by = Period::secs(secs.unsigned_abs());
        note(view, out, Noted::ClockJumped { secs });
        let text = notice_text(
            Tell,
            "",
            format!("pitlane's own clock jumped {} by {by}", if secs < 0 { "back" } else { "forward" }),
            "watches everything anew that it was watching; spans that are told may be wrong by as much.",
            "see that the machine's clock is kept in step (timedatectl, chronyc tracking)".to_owned(),
        );
        add(draft(format!("clock/{}/{secs}", view.now), text, Recipients::default()), false, view, out);
    }
    match (view.seen.machine_clock_changed, view.seen.clock.machine_ahead) {
        (false, _) => {}
        (true, 0) => note(view, out, Noted::MachineClockRight),
        (true, secs) => {
            note(view, out, Noted::MachineClockWrong { secs });
            let text = notice_text(
                Tell,
                "",
                format!("the clock of pitlane's machine is {}", pitlane_model::note::clock_error(secs)),
                "keeps the members' time. Work that has a date or a calendar does not begin until the clocks agree.",
                "set the clock, here or on the members (timedatectl, chronyc tracking)".to_owned(),
            );
            add(draft(format!("clock/{}/{secs}", view.now), text, Recipients::default()), false, view, out);
        }
    }
    if let Some(BackupFails { since, why }) = &view.seen.backup_fails {
        let text = notice_text(
            Tell,
            "",
            "pitlane's own store is not backed up".to_owned(),
            &format!("goes on, and tries again every ten minutes. The last answer: {why}."),
            "see that store.backup.dir can be written and has room; pitlane store backup FILE copies it by hand"
                .to_owned(),
        );
        let added = add(draft(format!("backup/{since}"), text, Recipients::default()), false, view, out);
        if added != Added::SentBefore {
            note(view, out, Noted::BackupFails { error: why.clone() });
        }
    }
    for (channel, silent) in &view.state.silent {
        let others: Vec<ChannelName> =
            view.rules.notify.page.iter().filter(|name| *name != channel).cloned().collect();
        let text = notice_text(
            Page,
            "",
            format!("notices do not reach {channel}"),
            &format!("tries on every five minutes. The last answer: {}.", silent.trouble),
            "mend the channel; pitlane config check --send tries it".to_owned(),
        );
        let own = Recipients { page: Some(others), tell: None };
        let added = add(draft(format!("channel/{channel}/{}", silent.first), text, own), false, view, out);
        if added != Added::SentBefore {
            let error = silent.trouble.to_string();
            note(view, out, Noted::ChannelSilent { channel: channel.clone(), error });
        }
    }
}

fn note(view: &View, out: &mut Decision, what: Noted) {
    out.notes.push(Note { at: view.now, case: None, what });
}

/// Adds recipients and puts the notice into the decision, unless it was sent. `again`: an event that happens again is sent
/// again, with a number in its id.
fn add(draft: Draft, again: bool, view: &View, out: &mut Decision) -> Added {
    let Draft { id, text, node, case, own, mode, over } = draft;
    let mut ends = if over { of_the_same_matter(&id, view, out) } else { Vec::new() };
    let is_sent = |id: &NoticeId| view.state.told.contains(id) || out.notices.iter().any(|n| &n.id == id);
    let numbered = (2..=SAME_MAX).map(|n| NoticeId(format!("{id}/{n}")));
    let Some(id) = std::iter::once(id.clone()).chain(numbered.filter(|_| again)).find(|id| !is_sent(id))
    else {
        return Added::SentBefore;
    };
    let title: String =
        text.title.chars().map(|c| if c.is_control() { ' ' } else { c }).take(TITLE_MAX).collect();
    let mut to = view.rules.notify.to(text.urgency, Some(&own));
    if over {
        // With this one, which would open an incident, too.
        ends.push(id.clone());
        // A page opened an incident there: it learns the end, although it learns nothing else that can wait.
        let pages = view.rules.notify.to(Page, Some(&own));
        let open = pages.into_iter().filter(|name| view.rules.notify.incidents.contains(name));
        to.extend(open.filter(|name| !to.contains(name)).collect::<Vec<_>>());
    }
    let mut added = if to.is_empty() { Added::NoRecipient } else { Added::Sent };
    if mode == Mode::Observe && added == Added::Sent {
        added = Added::Observed;
        to.clear();
        let urgency = text.urgency;
        out.notes.push(Note {
            at: view.now,
            case,
            what: Noted::WouldNotify { urgency, title: title.clone() },
        });
    }
    let body = format!("{title}\n\nWhat pitlane does: {}\n\nWhat to do: {}\n", text.does, text.todo);
    out.notices.push(Notice { id, at: view.now, urgency: text.urgency, title, body, node, case, to, ends });
    added
}

/// What [`add`] did with a draft.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Added {
    /// Nothing: it was sent before.
    SentBefore,
    Sent,
    /// Remembered; no channel is configured for it.
    NoRecipient,
    /// Remembered; mode observe sends nothing, and the journal says so.
    Observed,
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::Ending;
    use pitlane_model::state::State;

    use super::*;
    use crate::fixture::{at, case, rules, world};

    #[test]
    fn a_channel_whose_incident_is_open_learns_that_the_case_is_closed() {
        let (mut rules, seen) = (rules(), world());
        rules.notify.page = vec!["pager".into(), "phone".into()];
        rules.notify.tell = vec!["chat".into()];
        rules.notify.incidents = ["pager".into()].into();
        let told = ["case-1/died", "case-1/overrun", "case-10/died", "case-2/died"];
        let told = told.map(|id| NoticeId(id.to_owned())).into();
        let state = State { told, ..State::default() };
        let view = View::new(&state, &seen, &rules);
        let mut turn = Turn::new(&view, case(Phase::Stranded { since: at(0), cancelled: None }));
        turn.note(Noted::Closed { ending: Ending::Returned, took: Period::mins(5), stay: 0 });
        let mut out = Decision::default();
        of_case(&turn, &mut out);
        let [closed] = out.notices.as_slice() else { panic!("{:?}", out.notices) };
        assert_eq!(closed.to, ["chat".into(), "pager".into()]);
        assert_eq!(
            closed.ends.iter().map(|id| id.0.as_str()).collect::<Vec<_>>(),
            ["case-1/died", "case-1/overrun", "case-1/closed"]
        );
    }
}
