//! The notice that a node or a disk is handed over. It names the ticket, so it waits briefly for the ticket system.

use std::time::Duration;

use pitlane_model::case::{Handover, Phase, Worker};
use pitlane_model::journal::{DiskEvent, JournalEvent, RepairEvent};
use pitlane_model::need::NoticeKind::Tell;
use pitlane_model::owed::undo_commands::describe_undo_without_own_node;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::age_at;

use crate::features::case_context::CaseContext;
use crate::features::notices::{NoticeText, format_line, notice_text};
use crate::rules::time_box::describe_work_deadline;

/// How long the notice waits for a ticket system that has neither answered nor failed.
const TICKET_WAIT_MAX: Duration = Duration::from_secs(60);

/// Notices reach chats and mailing lists, where anybody who saw the sheet's link could report the work as done.
const WHERE_THE_SHEET_IS: &str = "\nThe job sheet's link is secret; it is in the work order and on the case's page.";

/// The notice for a journal entry of a hand-over, unless it has to wait for the ticket.
pub(super) fn notice_for_handover(event: &JournalEvent, context: &CaseContext) -> Option<NoticeText> {
    let is_handover = matches!(
        event,
        JournalEvent::Repair(RepairEvent::HandedOver { .. }) | JournalEvent::Disk(DiskEvent::HandedOverInPlace { .. })
    );
    if !is_handover || (may_wait_for_ticket(context) && is_ticket_expected(context)) {
        return None;
    }
    Some(compose_handover_notice(context))
}

/// The notice that may have waited for the ticket. It is offered in every turn, and its id lets it go out only once.
pub(super) fn delayed_handover_notice(context: &CaseContext) -> Option<NoticeText> {
    (may_wait_for_ticket(context) && !is_ticket_expected(context)).then(|| compose_handover_notice(context))
}

/// If pitlane goes off with the node, there may be no later turn.
fn may_wait_for_ticket(context: &CaseContext) -> bool {
    let case = &context.case;
    let rules = context.view.rules;
    let is_work_due = matches!(
        case.phase,
        Phase::HandedOver { handover: Handover::Drained { .. } | Handover::InPlace { .. }, cancelled: None, .. }
    );
    let is_for_technician = matches!(case.worker(), Worker::Technician);
    is_work_due && is_for_technician && rules.work_orders.has_ticket_system && !case.may_take_pitlane_down(rules)
}

fn is_ticket_expected(context: &CaseContext) -> bool {
    let Some(order) = &context.case.owed.work_order else { return false };
    let has_failed = context.step_failure(&StepKey::OPEN_WORK_ORDER).is_some();
    order.ticket.is_none() && !has_failed && age_at(context.view.now, order.since) < TICKET_WAIT_MAX
}

fn compose_handover_notice(context: &CaseContext) -> NoticeText {
    let case = &context.case;
    let rules = context.view.rules;
    let id = case.id;
    let node = &case.node;
    let sheet = if rules.site_features().technicians { WHERE_THE_SHEET_IS } else { "" };

    let text = if case.keeps_server_running() {
        notice_text(
            Tell,
            "handed-over",
            format!("{node}: a disk is handed over for the work, the node stays in service"),
            "keeps noout set until the disk is back and the health checks pass.",
            format!("before pulling the disk, ask: pitlane show {id}. When done: pitlane done {id}{sheet}"),
        )
    } else if case.may_take_pitlane_down(rules) {
        notice_text(
            Tell,
            "handed-over",
            format!("{node} is handed over for the work, and pitlane goes off with it"),
            "watches neither the cluster nor the time limit while the node is off.",
            format!(
                "before switching it off, ask: pitlane show {id}. When it is back: pitlane done {id}{sheet}\n{}",
                describe_undo_without_own_node(node, &case.owed).trim_end()
            ),
        )
    } else {
        notice_text(
            Tell,
            "handed-over",
            format!("{node} is handed over for the work"),
            "keeps the node out until the work is done and the health checks pass.",
            format!("before switching it off, ask: pitlane show {id}. When done: pitlane done {id}{sheet}"),
        )
    };
    NoticeText { facts: describe_ticket_and_deadline(context), ..text }
}

fn describe_ticket_and_deadline(context: &CaseContext) -> Vec<String> {
    let deadline = format_line("Deadline", &describe_work_deadline(&context.case, context.view));
    if !context.view.rules.work_orders.has_ticket_system {
        return vec![deadline];
    }

    let ticket = context.case.owed.work_order.as_ref().and_then(|order| order.ticket.as_ref());
    vec![format_line("Ticket", ticket.map_or("not opened yet", |ticket| ticket.0.as_str())), deadline]
}
