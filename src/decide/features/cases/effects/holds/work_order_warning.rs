//! Warns the technician of a danger through a comment on the work order. The person on call may need minutes to reach
//! the technician, who has the work order at hand.
//!
//! Nothing waits for the warning: if the ticket system is down, only this comment is delayed.

use std::time::Duration;

use pitlane_model::journal::RepairEvent;
use pitlane_model::step::StepAction;
use pitlane_model::step_key::{StepKey, WorkOrderStep};
use pitlane_model::wait::Wait;

use super::work_order_text::describe_safety_check;
use crate::features::case_context::CaseContext;

/// The most warnings on one work order. By then somebody will have called the technician.
const WARNINGS_MAX: u32 = 5;
/// The settle time (the wait before a step is repeated) for a comment that must be written only once.
const NEVER_AGAIN: Duration = Duration::MAX;

/// Comments on the work order when a danger appears and when it is over. `danger` is the currently observed danger, or
/// `None` if there is none.
pub(crate) fn warn_on_work_order(context: &mut CaseContext, danger: Option<&Wait>) {
    if context.completed_outcome(&StepKey::OPEN_WORK_ORDER).is_none() {
        return;
    }

    let node = context.case.node.clone();
    let Some(order) = &mut context.case.owed.work_order else { return };
    // A different danger gets its own comment.
    if order.warned < WARNINGS_MAX
        && let Some(what) = danger.map(Wait::to_string)
        && order.warning.as_ref() != Some(&what)
    {
        order.warned += 1;
        order.warning = Some(what.clone());
        context.record_event(RepairEvent::WorkOrderWarned { what });
    }

    let Some(order) = &context.case.owed.work_order else { return };
    let Some(what) = order.warning.clone() else { return };
    let number = order.warned;
    let key = StepKey::WorkOrder(WorkOrderStep::Warning(number));
    if context.completed_outcome(&key).is_none() {
        let text = format!(
            "STOP: {what}. This order is about {node} and no other server: if you have just switched off or \
             unplugged another one, switch it on again and say so. Do not switch {node} off, and take nothing out of \
             it. Before you continue, {}.",
            describe_safety_check(context)
        );
        context.plan_step_if_due(&key, StepAction::Comment { text }, NEVER_AGAIN);
        return;
    }

    if danger.is_some() {
        return;
    }
    let over = StepKey::WorkOrder(WorkOrderStep::WarningOver(number));
    if context.completed_outcome(&over).is_none() {
        let next = if context.case.keeps_server_running() { "go on".to_owned() } else { format!("switch {node} off") };
        let text = format!("This danger is over: {what}. Before you {next}, {}.", describe_safety_check(context));
        context.plan_step_if_due(&over, StepAction::Comment { text }, NEVER_AGAIN);
        return;
    }
    if let Some(order) = &mut context.case.owed.work_order {
        order.warning = None;
    }
}
