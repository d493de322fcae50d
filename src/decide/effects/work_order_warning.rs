//! A danger for the technician at the machine is written on the work order, too: the person on call may need minutes to
//! reach them, and the work order is at hand.
//!
//! Nothing waits for it: a ticket system that is down delays this comment alone.

use std::time::Duration;

use pitlane_model::note::Noted;
use pitlane_model::step::Action;
use pitlane_model::wait::Wait;

use crate::turn::Turn;

/// Warnings on one work order, at most. After so many the technician has been called.
const WARNED_MAX: u32 = 5;
/// A comment is written once.
const NEVER_AGAIN: Duration = Duration::MAX;

/// `danger`: what there is now, freshly seen; `None`: it is over.
pub fn warn_on_work_order(turn: &mut Turn, danger: Option<&Wait>) {
    if turn.done("work-order").is_none() {
        return;
    }
    let (node, id) = (turn.case.node.clone(), turn.case.id);
    let Some(order) = &mut turn.case.owed.work_order else { return };
    // Another danger gets a comment of its own.
    if order.warned < WARNED_MAX
        && let Some(what) = danger.map(Wait::to_string)
        && order.warning.as_ref() != Some(&what)
    {
        order.warned += 1;
        order.warning = Some(what.clone());
        turn.note(Noted::WorkOrderWarned { what });
    }
    let Some(order) = &turn.case.owed.work_order else { return };
    let Some(what) = order.warning.clone() else { return };
    let subject = format!("work-order/warned-{}", order.warned);
    if turn.done(&subject).is_none() {
        let text = format!(
            "STOP: {what}. This order is about {node} and no other machine: if you have just switched off or unplugged \
             another one, switch it on again and say so. Do not switch {node} off, and take nothing out of it, before \
             you have asked: pitlane show {id}"
        );
        turn.step(&subject, Action::Comment { text }, NEVER_AGAIN);
        return;
    }
    if danger.is_some() {
        return;
    }
    let over = format!("{subject}-over");
    if turn.done(&over).is_none() {
        let text = format!("Over: {what}. Before you switch {node} off, ask: pitlane show {id}");
        turn.step(&over, Action::Comment { text }, NEVER_AGAIN);
        return;
    }
    if let Some(order) = &mut turn.case.owed.work_order {
        order.warning = None;
    }
}
