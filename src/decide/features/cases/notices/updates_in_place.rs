//! Notices about a case that updates its node in place. They do not use the usual texts, because the
//! reader of a rolling update's page expects an empty node.

use pitlane_model::case::rounds::NodeWork;
use pitlane_model::console_page::ConsolePage;
use pitlane_model::journal::{CaseEvent, JournalEvent, RepairEvent, WorkEvent};
use pitlane_model::notice::NoticeUrgency::{Page, Tell};
use pitlane_model::rounds::InPlaceUpdateEvent;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::wait::{CheckWait, Wait, WorkWait};

use super::updates::round_case_notice;
use crate::features::case_context::CaseContext;
use crate::features::notices::{NoticeText, notice_text};

/// The notice for a journal entry of a round's case, whether or not it drains its node.
/// `default_notice` is the one that any other case would send.
pub(crate) fn notice_for_round_case(
    event: &JournalEvent,
    context: &CaseContext,
    work: &NodeWork,
    default_notice: Option<NoticeText>,
) -> Option<NoticeText> {
    let case = &context.case;
    let node = &context.case.node;
    let round = &work.round;
    let title = |what: String| format!("rolling update {round}: {}", what.trim_end_matches('.'));
    let text = match event {
        _ if work.in_place.is_none() => return round_case_notice(event, context, work, default_notice),
        JournalEvent::Case(CaseEvent::Waits {
            wait: wait @ Wait::Work(WorkWait::UpdateInPlaceFailed { .. } | WorkWait::WorkHangs { .. }),
        }) => {
            let output: String =
                work.result.lines.iter().map(|line| format!("\n> {}", join_into_one_line(line))).collect();
            let does = format!(
                "updates no other node. {node} was not drained: its guests are still on it, so do not switch it off \
                 or reboot it.{output}"
            );
            notice_text(Page, wait.name(), title(wait.to_string()), &does, wait.remedy_for_case(case.id).into())
        }
        JournalEvent::Case(CaseEvent::Waits { wait: wait @ Wait::Check(CheckWait::UpdateInPlaceBlocked { .. }) }) => {
            notice_text(
                Tell,
                wait.name(),
                format!("rolling update {round} waits: {node} cannot be updated now"),
                &format!("waits: {wait}."),
                wait.remedy_for_case(case.id).into(),
            )
        }
        JournalEvent::Work(WorkEvent::InPlaceUpdate {
            step: InPlaceUpdateEvent::GuestStopped { guest, runs_again, .. },
            ..
        }) => notice_text(
            if *runs_again { Tell } else { Page },
            &format!("guest-stopped/{guest}"),
            title(event.to_string()),
            "leaves the guest as it is, because its owner may have done that.",
            format!("see why in the task log and the journal of {node}, and start the guest if it should run"),
        ),
        JournalEvent::Work(WorkEvent::InPlaceUpdate { step: InPlaceUpdateEvent::NodeDown, .. }) => notice_text(
            Page,
            "node-down",
            title(event.to_string()),
            "halts the rolling update, and treats the node like any other that fails.",
            format!("pitlane recovery {node} shows its guests; when it is back, run dpkg --configure -a on it"),
        ),
        // The failed update is reported in the next poll, with the last lines of the installation.
        JournalEvent::Repair(RepairEvent::ProofBroken { .. }) => return None,
        _ => return round_case_notice(event, context, work, default_notice),
    };
    Some(text.linking_to(ConsolePage::Round(round.clone())))
}
