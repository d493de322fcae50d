//! Notices about a case that belongs to a rolling update.

use pitlane_model::case::Case;
use pitlane_model::case::rounds::NodeWork;
use pitlane_model::case::{CaseEnding, Phase};
use pitlane_model::console_page::ConsolePage;
use pitlane_model::journal::{CaseEvent, JournalEvent, RepairEvent, WorkEvent};
use pitlane_model::need::NoticeKind::{Page, Tell};
use pitlane_model::need::PageCause;
use pitlane_model::notice::NoticeId;
use pitlane_model::rounds::InPlaceUpdateEvent;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::wait::{CheckWait, ClusterWait, DrainWait, RoundWait, Wait, WorkWait};

use crate::features::case_context::CaseContext;
use crate::features::notices::summarize_wait;
use crate::features::notices::{NoticeText, notice_text};

/// The notice for a journal entry of a round's case, whether or not it drains its node.
/// `default_notice` is the one that any other case would send.
pub(super) fn notice_for_round_case(
    event: &JournalEvent,
    context: &CaseContext,
    work: &NodeWork,
    default_notice: Option<NoticeText>,
) -> Option<NoticeText> {
    let case = &context.case;
    let id = case.id;
    let node = &case.node;
    let is_in_place = work.in_place_update.is_some();
    if is_in_place && let Some(text) = notice_for_update_in_place(event, case, work) {
        return Some(text);
    }

    let is_back = !matches!(case.phase, Phase::Closed { ending: CaseEnding::Retired { .. }, .. });
    let wait = match event {
        // The failed update is reported in the next poll, with the last lines of the installation.
        JournalEvent::Repair(RepairEvent::ProofBroken { .. }) if is_in_place => return None,
        // Whoever was told of trouble on this node must learn that it is over.
        JournalEvent::Case(CaseEvent::Closed { stay, .. })
            if *stay == case.guest_choices.left_containers().count() && !has_sent_notice(context) =>
        {
            return None;
        }
        JournalEvent::Case(CaseEvent::Closed { .. }) if is_back && is_round_halted(&work.round, context) => {
            let round = &work.round;
            return default_notice.map(|text| NoticeText {
                title: format!("{node} is in service, but the rolling update is halted"),
                todo: format!("read why with pitlane update show {round}; then pitlane resume {round}, or cancel it"),
                ..text
            });
        }
        JournalEvent::Repair(RepairEvent::TimeBoxOverrun { .. } | RepairEvent::LastSafeAbort { .. }) => {
            return default_notice.map(|text| NoticeText {
                todo: format!("pitlane update show {} tells what it waits for", work.round),
                ..text
            });
        }
        JournalEvent::Case(CaseEvent::Waits { wait }) => wait,
        _ => return default_notice,
    };
    let todo = match wait {
        Wait::Check(CheckWait::Verdict { .. }) => {
            return default_notice.map(|text| NoticeText {
                title: format!("rolling update {} waits: {node} cannot be drained now", work.round),
                ..text
            });
        }
        Wait::Drain(DrainWait::GuestsStartedOnNode { .. }) if case.active_helper_work().is_some() => {
            "move them away; then the work goes on".to_owned()
        }
        Wait::Round(RoundWait::RoundApproval { .. } | RoundWait::NodeUnfit { .. }) if case.is_holding_node() => {
            wait.remedy().into()
        }
        Wait::Work(
            WorkWait::WorkFailed { .. }
            | WorkWait::WorkHangs { .. }
            | WorkWait::NotBackAfterReboot { .. }
            | WorkWait::WentDownInWork { .. }
            | WorkWait::RebootIgnored { .. }
            | WorkWait::HaFailbackToOlder { .. },
        )
        | Wait::Cluster(ClusterWait::NodeNotBack) => wait.remedy_for_case(id).into(),
        _ => return default_notice,
    };
    let does = format!(
        "keeps {node} out of service. Its guests stay where they are, and the rolling update drains no other node."
    );
    Some(page_for_stuck_update(wait, case, work, &does, &todo))
}

/// An update in place has texts of its own, because the reader of a rolling update's page expects an empty node.
fn notice_for_update_in_place(event: &JournalEvent, case: &Case, work: &NodeWork) -> Option<NoticeText> {
    let node = &case.node;
    let round = &work.round;
    let title = |what: String| format!("rolling update {round}: {}", what.trim_end_matches('.'));
    let text = match event {
        JournalEvent::Case(CaseEvent::Waits {
            wait: wait @ Wait::Work(WorkWait::UpdateInPlaceFailed { .. } | WorkWait::WorkHangs { .. }),
        }) => {
            let does = format!(
                "updates no other node. {node} was not drained: its guests are still on it, so do not switch it off \
                 or reboot it."
            );
            page_for_stuck_update(wait, case, work, &does, &wait.remedy_for_case(case.id))
        }
        JournalEvent::Case(CaseEvent::Waits { wait: wait @ Wait::Check(CheckWait::UpdateInPlaceBlocked { .. }) }) => {
            notice_text(
                Tell,
                wait.name(),
                format!("rolling update {round} waits: {node} cannot be updated now"),
                &format!("waits, because {wait}."),
                wait.remedy_for_case(case.id).into(),
            )
        }
        JournalEvent::Work(WorkEvent::InPlaceUpdate {
            step: InPlaceUpdateEvent::GuestStopped { guest, runs_again, .. },
            ..
        }) => notice_text(
            if *runs_again { Tell } else { Page(PageCause::UpdateDisturbed) },
            &format!("guest-stopped/{guest}"),
            title(event.to_string()),
            "leaves the guest as it is, because its owner may have done that.",
            format!(
                "see why in the task log and the journal of {node}, start the guest if it should run, and see pitlane update show {round}"
            ),
        ),
        JournalEvent::Work(WorkEvent::InPlaceUpdate { step: InPlaceUpdateEvent::NodeDown, .. }) => notice_text(
            Page(PageCause::UpdateDisturbed),
            "node-down",
            title(event.to_string()),
            "halts the rolling update, and treats the node like any other that fails.",
            format!("pitlane recovery {node} shows its guests; when it is back, run dpkg --configure -a on it"),
        ),
        _ => return None,
    };
    Some(text.linking_to(ConsolePage::Round(round.clone())))
}

/// It stands for the notice that the round halts, too.
fn page_for_stuck_update(wait: &Wait, case: &Case, work: &NodeWork, does: &str, todo: &str) -> NoticeText {
    let round = &work.round;
    let has_failed = matches!(wait, Wait::Work(WorkWait::WorkFailed { .. } | WorkWait::UpdateInPlaceFailed { .. }));
    let cause = if has_failed { case.describe_stuck_update().to_string() } else { summarize_wait(wait) };
    let title = format!("rolling update {round}: {cause}");
    let output: String = work.result.lines.iter().map(|line| format!("\n> {}", join_into_one_line(line))).collect();
    // Without the output of a job, only the wait has the whole reason.
    let is_summarized = has_failed || matches!(wait, Wait::Round(RoundWait::RoundApproval { .. }));
    let output = if is_summarized && output.is_empty() { format!("\n> {wait}") } else { output };
    let todo = format!("{todo}. Afterwards, pitlane update show {round} says whether it has to be resumed");

    // The round's page has the helper's output, and the buttons that approve, repeat and skip.
    notice_text(Page(PageCause::WorkStuck), wait.name(), title, &format!("{does}{output}"), todo)
        .linking_to(ConsolePage::Round(round.clone()))
}

fn is_round_halted(name: &str, context: &CaseContext) -> bool {
    context.view.state.unfinished_rounds().any(|round| round.name() == name && round.status.is_halted())
}

fn has_sent_notice(context: &CaseContext) -> bool {
    let prefix = NoticeId::for_case(context.case.id, "");
    context.view.state.issued_notices.range(prefix.clone()..).next().is_some_and(|id| id.0.starts_with(&prefix.0))
}
