//! Switches the nodes off: first those that no other needs, then the monitors and storage servers, and pitlane's own last.

use std::time::Duration;

use pitlane_model::cluster_stop::{CallAttempt, NODE_OFF_TIME, StopAction, StopPhase};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::StopEvent;
use pitlane_model::step::StepOutcome;
use pitlane_model::time::{age_at, is_within_last};
use pitlane_model::wait::{StopWait, Wait};

use super::context::StopContext;
use super::guest_stops::shut_guests_down;
use crate::rules::cluster_stop::running_guests_except_own;

/// A node's API answers for up to 20 s of its shutdown. One that answers after this time is told again.
pub(super) const STOPS_ANSWERING_WITHIN: Duration = Duration::from_secs(60);
/// What a node does after its API has gone, such as unmounting its file systems, cannot be seen.
const OFF_AFTER_LAST_ANSWER: Duration = Duration::from_secs(30);
/// After this many orders, a node that stays on no longer holds up the others.
const ORDERS_MAX: u32 = 3;
/// How long a node that was never told may be silent before it counts as switched off by hand.
const SILENT_MEANS_OFF_AFTER: Duration = Duration::from_secs(120);

pub(super) fn switch_nodes_off(context: &mut StopContext, is_all_at_once: bool) -> Result<(), Wait> {
    let is_late = context.is_past(|deadline| deadline.nodes_told_by);
    let answering = context.answering_nodes();
    if answering.iter().any(|(_, activity)| !running_guests_except_own(activity, context.stop).is_empty()) {
        let result = shut_guests_down(context);
        if !is_late {
            return result;
        }
    }

    let answering: Vec<NodeName> = answering.into_iter().map(|(node, _)| node).collect();
    note_nodes_that_still_answer(context, &answering);

    for group in context.stop.scope.node_groups() {
        tell_group_to_shut_down(context, &group, &answering, is_late);
        if !is_late && !is_all_at_once && !group.iter().all(|node| is_out_of_the_way(context, node, &answering)) {
            break;
        }
    }

    ensure_all_are_off(context, answering)?;
    context.record_event(StopEvent::AllNodesOff);
    context.enter_phase(StopPhase::Stopped);
    Ok(())
}

fn note_nodes_that_still_answer(context: &mut StopContext, answering: &[NodeName]) {
    for name in answering {
        let was_told = context.stop.last_attempt(&order_for(name)).is_some_and(CallAttempt::may_have_worked);
        if was_told && let Some(node) = context.stop.scope.nodes.get_mut(name) {
            node.still_answered_at = Some(context.view.now);
        }
    }
}

fn tell_group_to_shut_down(context: &mut StopContext, group: &[NodeName], answering: &[NodeName], is_late: bool) {
    let is_own_node_due = have_all_others_been_told(context, answering, is_late);

    let mut nodes = Vec::new();
    for node in group.iter().filter(|node| answering.contains(node)) {
        if context.stop.scope.own_node.as_ref() == Some(node) && !is_own_node_due {
            continue;
        }
        if context.plan_call_if_due(order_for(node), STOPS_ANSWERING_WITHIN) {
            nodes.push(node.clone());
        }
    }
    if !nodes.is_empty() {
        context.record_event(StopEvent::NodesAskedToShutDown { nodes });
    }
}

/// pitlane ends with its own node. Only the deadline lets it go while another node refuses the order.
fn have_all_others_been_told(context: &StopContext, answering: &[NodeName], is_late: bool) -> bool {
    let mut others = answering.iter().filter(|node| context.stop.scope.own_node.as_ref() != Some(node));
    others.all(|node| {
        let attempt = context.stop.last_attempt(&order_for(node));
        attempt.is_some_and(|attempt| attempt.accepted_count > 0 || (is_late && attempt.outcome != StepOutcome::Owed))
    })
}

/// Whether the next group may follow.
fn is_out_of_the_way(context: &StopContext, node: &NodeName, answering: &[NodeName]) -> bool {
    if answering.contains(node) {
        return context.accepted_count(&order_for(node)) >= ORDERS_MAX;
    }
    !may_still_be_shutting_down(context, node)
}

fn may_still_be_shutting_down(context: &StopContext, silent_node: &NodeName) -> bool {
    let answered_at = context.stop.scope.nodes[silent_node].still_answered_at;
    let has_just_answered = answered_at.is_some_and(|at| is_within_last(context.view.now, at, OFF_AFTER_LAST_ANSWER));
    has_just_answered || context.was_tried_within(&order_for(silent_node), NODE_OFF_TIME)
}

fn ensure_all_are_off(context: &StopContext, answering: Vec<NodeName>) -> Result<(), Wait> {
    let stubborn = answering.iter().filter(|node| context.accepted_count(&order_for(node)) >= ORDERS_MAX);
    let stubborn: Vec<NodeName> = stubborn.cloned().collect();
    if !stubborn.is_empty() {
        return Err(StopWait::NodesStayOn { nodes: stubborn }.into());
    }

    let (told, untold): (Vec<NodeName>, Vec<NodeName>) =
        context.silent_nodes().into_iter().partition(|node| context.stop.last_attempt(&order_for(node)).is_some());
    let mut nodes = answering;
    nodes.extend(told.into_iter().filter(|node| may_still_be_shutting_down(context, node)));
    if !nodes.is_empty() {
        nodes.sort();
        return Err(StopWait::NodesShuttingDown { nodes }.into());
    }

    if !untold.is_empty() && age_at(context.view.now, context.stop.phase_since) < SILENT_MEANS_OFF_AFTER {
        return Err(StopWait::NodesSilent { nodes: untold }.into());
    }
    Ok(())
}

fn order_for(node: &NodeName) -> StopAction {
    StopAction::NodeOff { node: node.clone() }
}
