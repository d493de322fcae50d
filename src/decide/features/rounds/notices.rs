//! Notices about rounds. Rounds run at night, so they page a person only if a node goes down, or if the work is stuck
//! while a node is out of service.

use pitlane_model::console_page::ConsolePage;
use pitlane_model::journal::{JournalEvent, UpdateEvent};
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::notice::NoticeUrgency;
use pitlane_model::record::Record as _;
use pitlane_model::rounds::{Round, RoundEvent};
use pitlane_model::state::TurnDecision;
use pitlane_model::text::words::format_count;
use pitlane_model::time::{Time, format_timestamp};
use pitlane_model::wait::{PrecedentObstacle, RoundWait, RoundWaitReason, Wait};

use crate::features::notices::summarize_wait;
use crate::features::notices::{
    NoticeDraft, NoticeText, add_notice, format_line, format_warnings, notice_text, short_hash,
};
use crate::view::{DecisionView, Reading};

/// The notice for an entry of the round's own journal, if it has one.
pub(crate) fn round_notice(round: &Round, event: &JournalEvent, view: &DecisionView) -> Option<NoticeText> {
    match event {
        // Planned maintenance is expected, and sends its own notices if it goes wrong.
        JournalEvent::Update(UpdateEvent::RoundWaits {
            wait: Wait::Round(RoundWait::OtherCaseFirst { case, .. }),
            ..
        }) if view.state.cases.iter().any(|other| other.id == *case && other.planned_end(view.now).is_some()) => None,
        JournalEvent::Update(UpdateEvent::RoundHalted { round: name, .. }) if round.status.is_stopping() => {
            let todo = format!("pitlane update show {name} tells what it waits for before it stops");
            notice_for_round_event(event).map(|text| NoticeText { todo, ..text })
        }
        _ if is_about_harmed_node(event) => {
            let text = notice_for_round_event(event)?;
            let rollback = round.describe_kernel_rollback().map(|commands| format!("; {commands}"));
            Some(NoticeText { todo: format!("{}{}", text.todo, rollback.unwrap_or_default()), ..text })
        }
        // A plan changes with every new package. Operators are asked again only after somebody has decided something.
        JournalEvent::Update(UpdateEvent::RoundWaits {
            wait: Wait::Round(RoundWait::RoundApproval { .. }), ..
        }) => {
            let decided_at = round.last_decision.as_ref().map_or(0, |decision| decision.at.as_millisecond());
            notice_for_round_event(event).map(|text| NoticeText { subject: format!("approve-{decided_at}"), ..text })
        }
        _ => notice_for_round_event(event),
    }
}

fn notice_for_round_event(event: &JournalEvent) -> Option<NoticeText> {
    let (does, todo) = match event {
        JournalEvent::Update(UpdateEvent::RoundWaits { wait, .. }) if wait.needs_operator_action() => {
            ("takes no further node out.", wait.remedy().into())
        }
        JournalEvent::Update(UpdateEvent::RoundWaits {
            wait: Wait::Round(RoundWait::OtherCaseFirst { case, .. }),
            ..
        }) => ("goes on when that case is closed.", format!("see that it ends: pitlane show {case}")),
        JournalEvent::Update(UpdateEvent::RoundWaits {
            wait: Wait::Round(RoundWait::PlannedWorkFirst { round, node, .. }),
            ..
        }) => (
            "goes on by itself after that maintenance.",
            format!("nothing; to leave the node out: pitlane update skip {round} {node}"),
        ),
        JournalEvent::Update(UpdateEvent::RoundWaits {
            wait: Wait::Round(RoundWait::RoundWaiting { round, reason: RoundWaitReason::Precedent(wait) }),
            ..
        }) if !matches!(wait.obstacle, PrecedentObstacle::Running { .. }) => (
            "takes no further node out while this is so, and cannot tell how long that is.",
            format!("look at cluster {}; or give up: pitlane cancel {round}", wait.cluster),
        ),
        JournalEvent::Update(UpdateEvent::RoundHalted { round, .. }) => (
            "takes no further node out for this rolling update. A faulty node can still be drained.",
            format!("pitlane update show {round}; then pitlane resume {round}, or pitlane cancel {round}"),
        ),
        JournalEvent::Update(UpdateEvent::NodeDownAgain { round, node }) => (
            "halts the rolling update.",
            format!(
                "look at {node} and its guests; journalctl -b -1 there tells why it went down. Then pitlane resume \
                 {round}, or pitlane cancel {round}"
            ),
        ),
        JournalEvent::Update(UpdateEvent::NodeGotWorse { round, node, .. }) => (
            "halts the rolling update, and leaves that node and its guests as they are.",
            format!(
                "look at {node}. If the update is not the cause, pitlane resume {round}; otherwise pitlane cancel {round}"
            ),
        ),
        JournalEvent::Update(UpdateEvent::RoundRefused { round, .. }) => {
            ("has changed nothing.", format!("fix what pitlane update show {round} names, and start it again"))
        }
        JournalEvent::Update(UpdateEvent::RoundNoted { round, what }) => consequence_and_advice(round, what)?,
        JournalEvent::Update(UpdateEvent::RoundOver { round, .. }) => {
            ("has nothing left to undo.", format!("nothing; pitlane update report {round}"))
        }
        _ => return None,
    };

    let whole = event.to_string().trim_end_matches('.').to_owned();
    let (title, facts) = match summarize_event(event) {
        Some(title) => (title, vec![format_line("In full", &whole)]),
        None => (whole, Vec::new()),
    };
    let subject = notification_subject(event)?;
    let urgency = if is_about_harmed_node(event) { Page(PageCause::UpdateDisturbed) } else { Tell };
    Some(NoticeText { facts, ..notice_text(urgency, &short_hash(&subject), title, does, todo) })
}

/// A title for an event whose own words may have a plan's hash.
fn summarize_event(event: &JournalEvent) -> Option<String> {
    let JournalEvent::Update(event) = event else { return None };
    Some(match event {
        UpdateEvent::RoundWaits { wait: wait @ Wait::Round(RoundWait::RoundApproval { round, .. }), .. } => {
            format!("Rolling update {round}: {}", summarize_wait(wait))
        }
        UpdateEvent::RoundNoted { round, what: RoundEvent::ApprovedBySchedule { .. } } => {
            format!("Rolling update {round} is covered by the standing approval")
        }
        UpdateEvent::RoundNoted { round, what: RoundEvent::DateMissed { .. } } => {
            format!("Rolling update {round} has missed its date")
        }
        _ => return None,
    })
}

fn is_about_harmed_node(event: &JournalEvent) -> bool {
    matches!(event, JournalEvent::Update(UpdateEvent::NodeDownAgain { .. } | UpdateEvent::NodeGotWorse { .. }))
}

/// What pitlane does after this event, and what the reader can do; `None` if the event is not notified.
fn consequence_and_advice(round: &str, event: &RoundEvent) -> Option<(&'static str, String)> {
    Some(match event {
        RoundEvent::ApprovedBySchedule { .. } => (
            "carries out this plan without a further question.",
            format!("nothing; to read it: pitlane update show {round}; to call it off: pitlane cancel {round}"),
        ),
        RoundEvent::StillUnapproved { .. } => (
            "leaves this date out unless the plan is approved.",
            format!("read the plan and approve it: pitlane update show {round}"),
        ),
        RoundEvent::DateMissed { .. } => (
            "does not make it up.",
            "fix the cause; then wait for the next date, or start a rolling update by hand: pitlane update start FILE"
                .to_owned(),
        ),
        RoundEvent::Rescheduled { .. }
        | RoundEvent::ReplanRequested { .. }
        | RoundEvent::NothingToDo { .. }
        | RoundEvent::CheckPassed { .. }
        | RoundEvent::CheckWaived { .. }
        | RoundEvent::DueWhileObserving
        | RoundEvent::StandingApprovalEnded { .. } => return None,
    })
}

/// The text whose hash is part of a notification's id. Nobody reads it. Ids are stored and sent as idempotency keys, so
/// this text must not change when the title is reworded.
fn notification_subject(event: &JournalEvent) -> Option<String> {
    let sentence = match event {
        JournalEvent::Update(UpdateEvent::RoundWaits { wait, .. }) => return Some(wait.deduplication_key()),
        JournalEvent::Update(UpdateEvent::RoundNoted { what, .. }) => what.notification_subject(),
        JournalEvent::Update(UpdateEvent::RoundHalted { round, why }) => format!("Round {round} halts: {why}"),
        JournalEvent::Update(UpdateEvent::RoundRefused { round, why }) => format!("Round {round} is refused: {why}"),
        JournalEvent::Update(UpdateEvent::NodeDownAgain { round, node }) => {
            format!("{node} went down after its work in round {round}")
        }
        JournalEvent::Update(UpdateEvent::NodeGotWorse { round, node, .. }) => format!("{round}/{node}/worse"),
        JournalEvent::Update(UpdateEvent::RoundOver { round, done, nodes, .. }) => {
            format!("Round {round} is over: {done} of {} done", format_count(*nodes, "node"))
        }
        _ => return None,
    };
    Some(sentence.trim_end_matches('.').to_owned())
}

pub(crate) fn describe_round(round: &Round, expected_end: Option<Time>) -> Vec<String> {
    let nodes = format_count(round.nodes.len(), "node");
    let mut lines =
        vec![format_line("Reason", &format!("{} on {nodes}, asked by {}", round.file.describe_work(), round.by))];

    let is_shown = round.is_upcoming() || (round.plan.pending_offer().is_some() && !round.status.has_ended());
    if let Some(plan) = round.latest_plan().filter(|_| is_shown) {
        let date = match (round.date, &round.file.when) {
            (Some(date), _) => {
                let until = expected_end.map(|end| format!(" to about {}", format_timestamp(end)));
                format!("{}{}", format_timestamp(date.begins), until.unwrap_or_default())
            }
            (None, Some(calendar)) => format!("once it is approved, whenever calendar {calendar} is open"),
            (None, None) => "as soon as it is approved, node after node".to_owned(),
        };
        lines.push(format_line("Date", &date));
        lines.extend(round.describe_planned_packages().map(|packages| format_line("Installs", &packages)));
        lines.push(format_line("Effect", &plan.describe_downtime(&round.file)));
        lines.extend(format_warnings(&plan.warnings));
    }

    let harmed =
        round.status.harmed_nodes().next().and_then(|node| round.nodes.iter().find(|entry| &entry.node == node));
    let changes = harmed.and_then(|entry| round.describe_changes_of(&entry.result));
    lines.extend(changes.map(|changes| format_line("Updated with", &changes)));

    if round.status.has_ended() && round.plan.was_approved() {
        lines.extend(round.summarize_result().iter().map(|line| format_line(&line.label, &line.text)));
    }
    lines
}

/// Adds the notice for an entry of a round's journal, if the entry has one.
pub(crate) fn add_round_notice(round: &Round, event: &JournalEvent, view: &DecisionView, decision: &mut TurnDecision) {
    let Some(text) = round_notice(round, event, view) else { return };

    // The page about a stuck or harmed node stands for the halt that follows from it.
    let is_halt = matches!(event, JournalEvent::Update(UpdateEvent::RoundHalted { .. }));
    if is_halt && (has_paged_in_this_turn(round, decision) || is_further_halt_told_by_case(round, view, decision)) {
        return;
    }

    let calendar = view.rules.rounds.calendar_for(&round.file).for_display();
    let expected_end = calendar.and_then(|calendar| round.expected_end(calendar, &view.state.cases, view.now));
    let subject = format!("round/{}/{}", round.key(), text.subject);
    let facts = [text.facts, describe_round(round, expected_end)].concat();
    let text = NoticeText { subject, facts, ..text };
    let draft = NoticeDraft::new(text.linking_to(ConsolePage::Round(round.key())), view);

    // A round that is resumed can halt again for the same reason.
    let may_repeat = is_halt || is_about_harmed_node(event);
    add_notice(draft, may_repeat, view, decision);
}

fn has_paged_in_this_turn(round: &Round, decision: &TurnDecision) -> bool {
    // A case knows only its round's name, so its link has no key.
    let links = [round.name().to_owned(), round.key()].map(|name| Some(ConsolePage::Round(name)));
    decision.notices.iter().any(|notice| notice.urgency == NoticeUrgency::Page && links.contains(&notice.links_to))
}

/// Operators know that the round is halted, and the notice of its case tells what has happened since. A closing
/// notice would read as if all were well.
fn is_further_halt_told_by_case(round: &Round, view: &DecisionView, decision: &TurnDecision) -> bool {
    let was_halted = view.state.round.as_ref().is_some_and(|stored| stored.status.is_halted());
    let Some(case) = round.current_case(&view.state.cases) else { return false };
    was_halted && decision.notices.iter().any(|notice| notice.case == Some(case.id) && notice.ends.is_empty())
}

#[cfg(test)]
mod tests {
    use pitlane_model::time::{Period, Time};
    use pitlane_model::wait::PrecedentWait;

    use super::*;

    #[test]
    fn a_wait_for_another_cluster_is_notified_unless_its_end_is_known() {
        let is_notified = |obstacle| {
            let wait = PrecedentWait { cluster: "staging".into(), duration: Period::hours(24), obstacle };
            let wait = Wait::Round(RoundWait::RoundWaiting {
                round: "may".into(),
                reason: RoundWaitReason::Precedent(Box::new(wait)),
            });
            notice_for_round_event(&JournalEvent::Update(UpdateEvent::RoundWaits { round: "may".into(), wait }))
                .is_some()
        };
        assert!(is_notified(PrecedentObstacle::Halted { round: "april".into() }));
        assert!(is_notified(PrecedentObstacle::NotRunning { packages: Vec::new(), nodes: Vec::new() }));
        assert!(!is_notified(PrecedentObstacle::Running { packages: Vec::new(), until: Time::UNIX_EPOCH }));
    }

    #[test]
    fn the_id_of_a_notification_does_not_follow_its_title() {
        let halted =
            JournalEvent::Update(UpdateEvent::RoundHalted { round: "may".into(), why: "pve2 went down".into() });
        let text = notice_for_round_event(&halted).expect("a halt is notified");
        assert_eq!(text.title, "Rolling update may halts: pve2 went down");
        assert_eq!(text.subject, short_hash("Round may halts: pve2 went down"));
    }
}
