//! Notices for warnings that no approver has read: the drain needed no approval, or the warning came after it.

use pitlane_model::case::{Phase, Worker};
use pitlane_model::journal::{CaseEvent, JournalEvent, PlanEvent};
use pitlane_model::need::NoticeKind::Tell;
use pitlane_model::proof::DrainClearance;
use pitlane_model::wait::{TargetWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::notices::{NoticeText, format_warnings, notice_text};

/// A doubt that puts no guest at risk does not stop an unattended drain. Otherwise one new setting of Proxmox would keep guests on a failing node.
pub(super) fn unchecked_needs_notice(context: &CaseContext) -> Option<NoticeText> {
    let case = &context.case;
    let Phase::Draining { clearance, .. } = &case.phase else { return None };
    let warnings = clearance.plan().warnings.iter();
    let doubts: Vec<String> = warnings
        .filter(|wait| matches!(wait, Wait::Target(TargetWait::TargetInDoubt { .. })))
        .map(|wait| format!("{wait}; {}", wait.remedy()))
        .collect();
    if doubts.is_empty() || !is_unattended(context, clearance) {
        return None;
    }
    Some(notice_text(
        Tell,
        "unchecked-needs",
        format!("{} is being drained, and some guests may not work on their targets", case.node),
        &format!("moves them despite these warnings.\n{}", format_warnings(&doubts).join("\n")),
        format!("check that these guests work after their move. pitlane show {}", case.id),
    ))
}

fn is_unattended(context: &CaseContext, clearance: &DrainClearance) -> bool {
    let view = context.view;
    match context.case.worker() {
        Worker::Helper(_) => view.state.round.as_ref().is_some_and(|round| round.schedule.is_some()),
        Worker::Technician => !clearance.is_approved(),
    }
}

/// Reports staged network changes when a technician gets the node, or when they hold up a reboot.
pub(super) fn staged_network_notice(event: &JournalEvent, context: &CaseContext) -> Option<NoticeText> {
    if !matches!(context.case.phase, Phase::HandedOver { .. }) {
        return None;
    }
    let (wait, action) = match (event, context.case.worker()) {
        (JournalEvent::Plan(PlanEvent::Warned { wait }), Worker::Technician) => (wait, "hands the node over as it is."),
        (JournalEvent::Case(CaseEvent::Waits { wait }), Worker::Helper(_)) => (wait, "postpones the node's reboot."),
        _ => return None,
    };
    matches!(wait, Wait::Target(TargetWait::NetworkChangesStaged { .. }))
        .then(|| notice_text(Tell, wait.name(), wait.to_string(), action, wait.remedy().into()))
}
