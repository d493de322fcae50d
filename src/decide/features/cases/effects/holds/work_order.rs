//! The technician's work order: opened once, reopened when the proof fails, closed at the end. Every call carries the
//! step's id, so that a repeated call changes nothing.

use std::time::Duration;

use pitlane_model::case::{Phase, SheetLink};
use pitlane_model::journal::RepairEvent;
use pitlane_model::observed::WorkOrderStatus;
use pitlane_model::owed::WorkOrderDebt;
use pitlane_model::part_place::UnnamedPoolMember;
use pitlane_model::seen::{Seen, UnseenReason};
use pitlane_model::step::{StepAction, StepOutcome};
use pitlane_model::step_key::{StepKey, WorkOrderStep};
use pitlane_model::text::sanitize::join_into_one_line;
use pitlane_model::time::{Time, age_at};
use pitlane_model::wait::{AccessWait, ReadingSource, RepairWait, Wait};

use super::work_order_text::{compose_work_order, describe_safety_check};
use crate::features::case_context::CaseContext;
use crate::rules::part_places::find_pool_reading;

/// The settle time (the wait before a step is repeated) for steps that must never be repeated after a success.
const NEVER_AGAIN: Duration = Duration::MAX;

/// How long pitlane tries to close a ticket before it leaves that to a person. The case must not stay open for long,
/// because new alarms of its node would join it instead of opening a new case.
const CLOSING_TIMEOUT: Duration = Duration::from_secs(3 * 3600);
const CLOSING_TRIES: u32 = 5;

/// Opens the work order, or reopens it for another repair attempt.
pub(crate) fn open_work_order(context: &mut CaseContext) -> Result<(), Wait> {
    if context.completed_outcome(&StepKey::OPEN_WORK_ORDER).is_none() {
        context.ensure_not_observe_only()?;
    }

    if context.case.owed.work_order.is_none() {
        context.case.owed.work_order = Some(WorkOrderDebt {
            since: context.view.now,
            round: 1,
            ticket: None,
            why: String::new(),
            warning: None,
            warned: 0,
            has_repair_failed: false,
            mentioned_faults: context.case.faults.clone(),
        });
        context.case.conversation.link.get_or_insert(SheetLink { renewals: 0, since: context.view.now });
        let title = compose_work_order(context)?.title;
        context.record_event(RepairEvent::WorkOrderAsked { title });
    }

    if context.completed_outcome(&StepKey::OPEN_WORK_ORDER).is_none() {
        let order = compose_work_order(context)?;
        context.plan_step_if_due(&StepKey::OPEN_WORK_ORDER, StepAction::OpenWorkOrder { order }, NEVER_AGAIN);
        return Err(context.step_failure(&StepKey::OPEN_WORK_ORDER).unwrap_or(RepairWait::WorkOrderPending.into()));
    }

    let opened = context.completed_outcome(&StepKey::OPEN_WORK_ORDER).cloned();
    if let (Some(debt), Some(StepOutcome::Done { ticket: Some(ticket) })) = (&mut context.case.owed.work_order, opened)
        && debt.ticket.is_none()
    {
        debt.ticket = Some(ticket.clone());
        context.record_event(RepairEvent::WorkOrderWritten { ticket });
    }

    if !is_work_order_open_for_attempt(context) {
        context.ensure_not_observe_only()?;
        let (key, round) = reopen_step_key_and_attempt_number(context);
        let why = context.case.owed.work_order.as_ref().map_or_else(String::new, |debt| debt.why.clone());
        if !context.was_tried_in_phase(&key) {
            context.record_event(RepairEvent::WorkOrderReopened { round, why: why.clone() });
        }
        let text = format!("Not done yet: {why}.");
        context.plan_step_if_due(&key, StepAction::ReopenWorkOrder { round, text }, NEVER_AGAIN);
        return Err(context.step_failure(&key).unwrap_or(RepairWait::WorkOrderPending.into()));
    }

    note_moved_parts_on_work_order(context);
    note_new_faults_on_work_order(context)
}

/// A work order for a repair in place mentions only the part, so it is reopened at the hand-over after the drain.
pub(crate) fn reopen_work_order_for_whole_server(context: &mut CaseContext) {
    let check = describe_safety_check(context);
    if let Some(order) = &mut context.case.owed.work_order {
        order.record_reopening(&format!("the job now covers the whole server. Before you switch it off, {check}"));
    }
}

/// Corrects the bay on the ticket. The comments are sent one by one, so that the last has the current bay.
fn note_moved_parts_on_work_order(context: &mut CaseContext) {
    let keys = (1..).map(|number| StepKey::WorkOrder(WorkOrderStep::PartMoved(number)));
    let unsent =
        keys.zip(&context.case.parts.moved_since_work_order).find(|(key, _)| context.completed_outcome(key).is_none());
    let Some((key, (fault, place))) = unsent else { return };
    let change = if place.unnamed_member == Some(UnnamedPoolMember::Resilvering) {
        "Leave all disks of the pool in place, because one may hold the last complete copy"
    } else if place.bay.is_none() && place.serial.is_none() {
        "Do not go by a disk named before. Find the faulty one with zpool status"
    } else if find_pool_reading(fault, context.view.seen).is_some() {
        "Leave the pool's other disks in place. The one to replace is now"
    } else {
        "The faulty part has changed bays"
    };
    let text = format!(
        "{change}: {}. Before you take it out, {}.",
        fault.describe_with_place(place),
        describe_safety_check(context)
    );
    context.plan_step_if_due(&key, StepAction::Comment { text }, NEVER_AGAIN);
}

/// Adds a comment for each fault that joined the case after the work order was written, so that the technician fixes it
/// in the same visit.
fn note_new_faults_on_work_order(context: &mut CaseContext) -> Result<(), Wait> {
    let Some(debt) = &context.case.owed.work_order else { return Ok(()) };
    let Some(fault) = context.case.faults.difference(&debt.mentioned_faults).next().cloned() else { return Ok(()) };
    let key = StepKey::WorkOrder(WorkOrderStep::FaultJoined {
        class: fault.class.clone(),
        component: fault.component.clone(),
    });
    if context.completed_outcome(&key).is_some() {
        if let Some(debt) = &mut context.case.owed.work_order {
            debt.mentioned_faults.insert(fault.clone());
        }
        context.record_event(RepairEvent::WorkOrderExtended { fault });
        return note_new_faults_on_work_order(context);
    }
    context.ensure_not_observe_only()?;
    let text = format!("Also: {}.", fault.describe_with_place(&context.case.parts.place_of(&fault)));
    context.plan_step_if_due(&key, StepAction::Comment { text }, NEVER_AGAIN);
    Err(context.step_failure(&key).unwrap_or(RepairWait::WorkOrderPending.into()))
}

/// Comments on the ticket that the work was cancelled, and how to say that it has stopped. Some
/// technicians read nothing but the ticket.
pub(crate) fn note_cancellation_on_work_order(context: &mut CaseContext) -> Result<(), Wait> {
    let key = StepKey::WorkOrder(WorkOrderStep::Cancelled);
    let Phase::HandedOver { cancelled: Some(cancelled), .. } = &context.case.phase else { return Ok(()) };
    if context.completed_outcome(&StepKey::OPEN_WORK_ORDER).is_none() || context.completed_outcome(&key).is_some() {
        return Ok(());
    }
    let reason = join_into_one_line(&cancelled.reason);
    let reason = if reason.is_empty() { reason } else { format!(" ({reason})") };
    let report = if context.view.rules.work_orders.has_sheet_link {
        "say so on the job sheet".to_owned()
    } else {
        format!("tell the operator (the operator runs pitlane cancel {} --hands-off)", context.case.id)
    };
    let text = format!("STOP: the work is cancelled{reason}. Leave the server as it is, and {report}.");
    context.plan_step_if_due(&key, StepAction::Comment { text }, NEVER_AGAIN);
    Err(context.step_failure(&key).unwrap_or(RepairWait::WorkOrderPending.into()))
}

/// The ticket's status for the current repair attempt. `None` if the ticket is not opened or reopened yet, or if the
/// last reading is older than that and could show an earlier attempt's "done".
///
/// # Errors
/// The ticket cannot be read, so a technician's "done" there would go unnoticed.
pub(crate) fn work_order_status(context: &CaseContext) -> Result<Option<WorkOrderStatus>, Wait> {
    let (reopen, round) = reopen_step_key_and_attempt_number(context);
    let key = if round <= 1 { StepKey::OPEN_WORK_ORDER } else { reopen };
    let Some(began) = context.completed_outcome(&key).and_then(|_| context.last_attempt(&key)).map(|step| step.at)
    else {
        return Ok(None);
    };
    match context.view.seen.work_orders.get(&context.case.id) {
        Some(Seen::Known { value, at }) => Ok((*at >= began).then_some(value.status)),
        Some(Seen::Unknown { why }) => Err(Wait::Access(AccessWait::CannotSee {
            source: ReadingSource::WorkOrder,
            why: UnseenReason::Unknown(why.clone()),
        })),
        Some(Seen::NotAsked) | None => Ok(None),
    }
}

/// Whether a reading later than `since` shows the ticket as open or in progress.
pub(crate) fn is_ticket_open_again(context: &CaseContext, since: Time) -> bool {
    matches!(
        context.view.seen.work_orders.get(&context.case.id),
        Some(Seen::Known { value, at })
            if *at > since && matches!(value.status, WorkOrderStatus::Open | WorkOrderStatus::InProgress)
    )
}

/// A work order's `round` counts the repair attempts from 1. It has nothing to do with rolling updates.
fn reopen_step_key_and_attempt_number(context: &CaseContext) -> (StepKey, u32) {
    let round = context.case.owed.work_order.as_ref().map_or(1, |debt| debt.round);
    (StepKey::WorkOrder(WorkOrderStep::Reopen { repair_attempt: round }), round)
}

fn is_work_order_open_for_attempt(context: &CaseContext) -> bool {
    let (key, round) = reopen_step_key_and_attempt_number(context);
    round <= 1 || context.completed_outcome(&key).is_some()
}

/// Closes the work order, and drops the debt once the ticket system has confirmed that.
pub(crate) fn close_work_order(context: &mut CaseContext, text: &str) -> Result<(), Wait> {
    if context.case.owed.work_order.is_none() {
        return Ok(());
    }

    // A reopened ticket has to be closed again, so each repair attempt has its own step.
    let round = context.case.owed.work_order.as_ref().map_or(1, |debt| debt.round);
    let key = StepKey::WorkOrder(WorkOrderStep::Close { repair_attempt: round });
    if context.completed_outcome(&key).is_some() {
        context.case.owed.work_order = None;
        context.record_event(RepairEvent::WorkOrderClosed);
        return Ok(());
    }

    if context.failed_attempt_count(&key) >= CLOSING_TRIES
        && age_at(context.view.now, context.case.phase.since()) >= CLOSING_TIMEOUT
    {
        let why = context.step_failure(&key).map_or_else(String::new, |wait| wait.to_string());
        let ticket = context.case.owed.work_order.take().and_then(|debt| debt.ticket);
        context.record_event(RepairEvent::WorkOrderLeftOpen { ticket, why });
        return Ok(());
    }

    context.plan_step_if_due(&key, StepAction::CloseWorkOrder { text: join_into_one_line(text) }, NEVER_AGAIN);
    Err(context.step_failure(&key).unwrap_or(RepairWait::WorkOrderPending.into()))
}

#[cfg(test)]
mod tests {
    use pitlane_model::case::Handover;
    use pitlane_model::fault::FaultKey;
    use pitlane_model::observed::{HardwarePart, NodeInventories, PartInventory, PartKey, PartKind};
    use pitlane_model::part_place::PartPlace;
    use pitlane_model::state::StoredState;
    use pitlane_model::step::{StepAttempt, StepId};

    use super::*;
    use crate::fixture::{NOW, case_in_phase, observed_cluster, secs_after_noon, test_rules};
    use crate::rules::part_places::record_part_places;
    use crate::view::DecisionView;

    #[test]
    fn each_change_of_bay_gets_one_comment_even_without_the_monitor() {
        let at = secs_after_noon(NOW);
        let fault = FaultKey { node: "pve2".into(), class: "disk".into(), component: "S7".into() };
        let mut case =
            case_in_phase(Phase::HandedOver { since: at, handover: Handover::Halfway, claim: None, cancelled: None });
        case.faults = [fault.clone()].into();
        case.parts
            .places
            .insert(fault, PartPlace { bay: Some("bay 1".into()), serial: Some("S7".into()), ..PartPlace::default() });
        case.owed.work_order = Some(WorkOrderDebt {
            since: at,
            round: 1,
            ticket: None,
            why: String::new(),
            warning: None,
            warned: 0,
            has_repair_failed: false,
            mentioned_faults: case.faults.clone(),
        });
        let done = || StepAttempt { tries: 1, at, outcome: StepOutcome::Done { ticket: None } };
        let mut state = StoredState::default();
        state.ledger.insert(StepId::new(case.id, &StepKey::OPEN_WORK_ORDER), done());
        let rules = test_rules();
        for (bay, comments) in [("bay 1", 0), ("bay 2", 1), ("bay 2", 0), ("bay 1", 1)] {
            let mut disk = HardwarePart { serial: Some("S7".into()), ..HardwarePart::default() };
            disk.identity.bay = Some(bay.to_owned());
            let parts = [(PartKey::new(PartKind::Disk, "SSD"), disk)].into();
            let bmc = Seen::known(PartInventory { parts, ..PartInventory::default() }, at);
            let mut seen = observed_cluster();
            seen.inventory.insert("pve2".into(), NodeInventories { asked_at: at, proxmox: Seen::NotAsked, bmc });
            record_part_places(&mut case, &seen);
            let steps = {
                let view = DecisionView::new(&state, &seen, &rules);
                let mut context = CaseContext::new(&view, case.clone());
                assert_eq!(open_work_order(&mut context), Ok(()));
                context.steps
            };
            assert_eq!(steps.len(), comments, "{bay}");
            for step in steps {
                assert!(matches!(&step.action, StepAction::Comment { text } if text.contains(bay)));
                state.ledger.insert(step.id.clone(), done());
            }
        }
    }
}
