//! Notices about a case that belongs to a rolling update.

use pitlane_model::case::rounds::NodeWork;
use pitlane_model::console_page::ConsolePage;
use pitlane_model::journal::{CaseEvent, DrainEvent, JournalEvent, RepairEvent};
use pitlane_model::notice::NoticeId;
use pitlane_model::notice::NoticeUrgency::Page;
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::wait::{CheckWait, ClusterWait, DrainWait, RoundWait, Wait, WorkWait};

use crate::features::case_context::CaseContext;
use crate::features::notices::{NoticeText, notice_text};

/// The notice for a case that belongs to a round. `default_notice` is the one that any other case would send.
pub(crate) fn round_case_notice(
    event: &JournalEvent,
    context: &CaseContext,
    work: &NodeWork,
    default_notice: Option<NoticeText>,
) -> Option<NoticeText> {
    let case = &context.case;
    let id = case.id;
    let node = &case.node;
    let wait = match event {
        // Whoever was told of trouble on this node must learn that it is over.
        JournalEvent::Case(CaseEvent::Closed { stay: 0, .. }) if !has_sent_notice(context) => return None,
        // These are routine for every node of a rolling update.
        JournalEvent::Drain(DrainEvent::DrainBegins { .. }) | JournalEvent::Repair(RepairEvent::Proved { .. }) => {
            return None;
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
    let output: String = work.result.lines.iter().map(|line| format!("\n> {}", join_into_one_line(line))).collect();
    let does = format!(
        "keeps {node} out of service. Its guests stay where they are, and the rolling update drains no other \
         node.{output}"
    );
    // The round's page has the helper's output, and the buttons that approve, repeat and skip.
    let text = notice_text(Page, wait.name(), format!("rolling update {}: {wait}", work.round), &does, todo);
    Some(text.linking_to(ConsolePage::Round(work.round.clone())))
}

fn has_sent_notice(context: &CaseContext) -> bool {
    let prefix = NoticeId::for_case(context.case.id, "");
    context.view.state.told.range(prefix.clone()..).next().is_some_and(|id| id.0.starts_with(&prefix.0))
}
