//! Switches the nodes off: first those that have to shut their own guests down, then those that no other needs, then the
//! monitors and storage servers, and last those that pitlane needs.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::cluster_stop::{
    NODE_OFF_TIME, SHUTDOWN_TIME_DEFAULT, StartRank, StopAction, StopDeadline, StopGuest, StopPhase,
};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::StopEvent;
use pitlane_model::proof::{NodeAnswer, PowerOffProof};
use pitlane_model::step::StepOutcome;
use pitlane_model::time::{age_at, is_within_last, time_before};
use pitlane_model::wait::{StopWait, Wait};

use super::context::StopContext;
use super::deadline::FORCE_TAKES;
use super::evidence::{ensure_no_node_installs, unseen_nodes};
use crate::rules::cluster_stop::may_go_off_with_guests;
use crate::view::Reading;

/// A node's API answers for up to 20 s of its shutdown. One that answers after this time is told again.
pub(super) const STOPS_ANSWERING_WITHIN: Duration = Duration::from_secs(60);
/// What a node does after its API has gone, such as unmounting its file systems, cannot be seen.
const OFF_AFTER_LAST_ANSWER: Duration = Duration::from_secs(30);
/// After this many orders, an idle node that stays on no longer holds up the others.
const ORDERS_MAX: u32 = 3;
/// How long a stop without a deadline waits for a silent node, before it ends and names that node.
const SILENT_NODES_WAIT: Duration = Duration::from_secs(180);

pub(super) fn switch_nodes_off(context: &mut StopContext, is_all_at_once: bool) -> Result<(), Wait> {
    if !is_late(context) {
        ensure_no_node_installs(context)?;
    }

    match prove_all_are_off(context) {
        Ok(proof) => {
            finish_power_off(context, proof);
            Ok(())
        }
        Err(wait) => {
            if let Some(failure) = find_failure(context, &wait) {
                context.enter_phase(StopPhase::Stopped);
                return Err(failure);
            }
            tell_nodes_to_shut_down(context, is_all_at_once);
            Err(describe_progress(context, wait))
        }
    }
}

/// Whether a node has to be told although guests still run.
pub(super) fn is_any_node_due(context: &StopContext) -> bool {
    is_late(context) || is_any_left_node_due(context)
}

/// Whether a node whose guests pitlane cannot ask needs all the remaining time to shut them down by itself.
fn is_any_left_node_due(context: &StopContext) -> bool {
    let Some(deadline) = context.stop.deadline else { return false };
    let time_left = age_at(deadline.nodes_off_by, context.view.now);

    let mut left =
        context.stop.scope.nodes.iter().filter(|(_, node)| node.is_left_to_itself && !node.evidence.was_told);
    left.any(|(name, _)| time_for_unasked_guests(context, name).is_some_and(|time| time + NODE_OFF_TIME >= time_left))
}

/// How long the node's own shutdown may wait for them. It does nothing for a guest that is paused or has a stale lock.
fn time_for_unasked_guests(context: &StopContext, node: &NodeName) -> Option<Duration> {
    let activity = context.view.node_activity(node).if_known("all its guests are taken to run");
    if activity.is_some_and(|activity| !activity.is_running_backup()) {
        return None;
    }
    let may_run = |id: GuestId| activity.is_none_or(|activity| activity.running_guests().any(|(other, _)| other == id));

    let mut longest_by_rank: BTreeMap<StartRank, Duration> = BTreeMap::new();
    for (id, guest) in context.stop.scope.owed_guests() {
        if &guest.node == node && guest.asked_at.is_none() && may_run(id) {
            let longest = longest_by_rank.entry(guest.proxmox_rank()).or_default();
            *longest = (*longest).max(guest.shutdown_time.0);
        }
    }
    longest_by_rank.into_values().reduce(|sum, time| sum + time)
}

fn finish_power_off(context: &mut StopContext, _: PowerOffProof) {
    context.record_event(StopEvent::AllNodesOff);
    context.enter_phase(StopPhase::Stopped);
}

pub(super) fn prove_all_are_off(context: &StopContext) -> Result<PowerOffProof, Wait> {
    let all = context.stop.scope.nodes.keys();
    let nodes: Vec<NodeName> =
        all.filter(|node| is_answering(context, node) || may_still_be_shutting_down(context, node)).cloned().collect();
    if !nodes.is_empty() {
        return Err(StopWait::NodesShuttingDown { nodes }.into());
    }

    context.stop.prove_power_off().map_err(|nodes| StopWait::NodesUnconfirmed { nodes }.into())
}

/// Why the stop ends without success. It must not go on past its deadline: the caller needs time for its fallback, and
/// the power may be back when a node answers again.
fn find_failure(context: &StopContext, wait: &Wait) -> Option<Wait> {
    let phase_age = age_at(context.view.now, context.stop.phase_since);
    if matches!(wait, Wait::Stop(StopWait::NodesUnconfirmed { .. })) {
        let is_over = match context.stop.deadline {
            Some(_) => is_late(context) && unseen_nodes(context).iter().all(|node| was_tried(context, node)),
            None => phase_age >= SILENT_NODES_WAIT,
        };
        return is_over.then(|| wait.clone());
    }

    if !context.is_past(|deadline| deadline.nodes_off_by) || phase_age < NODE_OFF_TIME {
        return None;
    }
    let nodes: Vec<NodeName> = context.answering_nodes().into_iter().map(|(node, _)| node).collect();
    let have_all_had_time = nodes.iter().all(|node| was_tried(context, node));
    (!nodes.is_empty() && have_all_had_time).then(|| StopWait::NodesStayOn { nodes }.into())
}

fn describe_progress(context: &StopContext, wait: Wait) -> Wait {
    let nodes = &context.stop.scope.nodes;
    let stubborn: Vec<NodeName> = nodes.keys().filter(|node| is_stubborn(context, node)).cloned().collect();
    let mut untold = unseen_nodes(context);
    untold.retain(|node| !nodes[node].evidence.was_told);

    if !stubborn.is_empty() {
        StopWait::NodesStayOn { nodes: stubborn }.into()
    } else if !untold.is_empty() {
        StopWait::NodesSilent { nodes: untold }.into()
    } else {
        wait
    }
}

fn tell_nodes_to_shut_down(context: &mut StopContext, is_all_at_once: bool) {
    let has_kept_guests = count_kept_guests(context) > 0;
    let scope = &mut context.stop.scope;
    let last_nodes = scope.last_nodes();
    // Such a node cannot go first, and its guests must not wait until their storages are gone.
    let has_last_node_guests =
        scope.nodes.iter().any(|(name, node)| node.is_left_to_itself && last_nodes.contains(name));
    // Kept guests must not lose their time to an order of nodes that serves nothing.
    let is_order_needless = !scope.nodes.values().any(|node| node.is_needed_by_others || node.is_left_to_itself);
    let is_all_at_once = is_all_at_once || has_last_node_guests || (has_kept_guests && is_order_needless);

    let groups = scope.node_groups();
    if is_all_at_once && scope.nodes.values().any(|node| node.is_left_to_itself) {
        scope.nodes.values_mut().for_each(|node| node.is_left_to_itself = true);
    }

    let unseen = unseen_nodes(context);
    let mut others = context.stop.scope.nodes.keys().filter(|node| !last_nodes.contains(*node));
    let are_last_nodes_due = others.all(|node| !awaits_order(context, node, &unseen));

    for group in groups {
        let due = group.iter().filter(|node| are_last_nodes_due || !last_nodes.contains(*node));
        let mut nodes: Vec<NodeName> = due.filter(|node| may_be_told(context, node, &unseen)).cloned().collect();
        nodes.retain(|node| context.plan_call_if_due(order_for(node), STOPS_ANSWERING_WITHIN));
        if !nodes.is_empty() {
            context.record_event(StopEvent::NodesAskedToShutDown { nodes });
        }

        if !is_late(context) && !is_all_at_once && !group.iter().all(|node| is_out_of_the_way(context, node, &unseen)) {
            break;
        }
    }
}

/// A node that is too slow to be read may well take the order.
fn may_be_told(context: &StopContext, name: &NodeName, unseen: &[NodeName]) -> bool {
    let node = &context.stop.scope.nodes[name];
    let may_run_guests = may_go_off_with_guests(name, context.stop, context.view);

    if is_needed_for_shutdown(context, name) {
        false
    } else if is_answering(context, name) {
        may_run_guests || !node.evidence.last_answer.may_be_at_work()
    } else {
        may_run_guests && unseen.contains(name) && !node.evidence.was_told
    }
}

/// A guest that is shutting down keeps its node and its storages. But a guest that goes down with the last node needs the
/// remaining time itself.
fn is_needed_for_shutdown(context: &StopContext, name: &NodeName) -> bool {
    let has_last_guests = count_kept_guests(context) > 0 || context.stop.scope.own_guest.is_some();
    if context.is_past(StopDeadline::last_order_at) || (has_last_guests && is_late(context)) {
        return false;
    }

    let lately = Some(time_before(context.view.now, FORCE_TAKES));
    let is_in_time = |guest: &&StopGuest| guest.force_at.max(guest.share.map(|share| share.from)) > lately;
    let mut guests = context.stop.scope.guests.values().filter(is_in_time);
    if context.stop.scope.nodes[name].is_left_to_itself && is_any_left_node_due(context) {
        // The tasks of a silent node cannot be cancelled, so it would not wait for their guests.
        return !is_answering(context, name) && guests.any(|guest| &guest.node == name);
    }
    guests.any(|guest| &guest.node == name || !guest.is_independent)
}

/// Only the deadline lets the last nodes go while another has not taken its order.
fn awaits_order(context: &StopContext, node: &NodeName, unseen: &[NodeName]) -> bool {
    let may_be_on = is_answering(context, node) || unseen.contains(node);
    let is_given_up = is_late(context) && was_tried(context, node);
    may_be_on && !is_given_up && context.accepted_count(&order_for(node)) == 0
}

/// Whether the next group may follow.
fn is_out_of_the_way(context: &StopContext, node: &NodeName, unseen: &[NodeName]) -> bool {
    if is_answering(context, node) {
        return is_stubborn(context, node);
    }
    !unseen.contains(node) && !may_still_be_shutting_down(context, node)
}

fn is_stubborn(context: &StopContext, node: &NodeName) -> bool {
    let is_idle = context.stop.scope.nodes[node].evidence.last_answer == NodeAnswer::Idle;
    is_answering(context, node) && is_idle && context.accepted_count(&order_for(node)) >= ORDERS_MAX
}

fn may_still_be_shutting_down(context: &StopContext, silent_node: &NodeName) -> bool {
    let node = &context.stop.scope.nodes[silent_node];
    if !node.evidence.was_told {
        return false;
    }

    // A router that goes down with its node silences all nodes, while other kept guests still shut down. If there is no
    // other, the silence most likely is its end, and must not make the stop miss its deadline.
    let may_run_guests = node.evidence.last_answer == NodeAnswer::LastGuests && !node.evidence.has_left;
    let is_waited_for = may_run_guests && (count_kept_guests(context) > 1 || !is_late(context));
    let guests_time = if is_waited_for { longest_shutdown_on(context, silent_node) } else { Duration::ZERO };

    let has_just_answered =
        node.still_answered_at.is_some_and(|at| is_within_last(context.view.now, at, OFF_AFTER_LAST_ANSWER));
    has_just_answered || context.was_tried_within(&order_for(silent_node), NODE_OFF_TIME.max(guests_time))
}

/// How long Proxmox waits for the guests that were kept running on the node.
fn longest_shutdown_on(context: &StopContext, node: &NodeName) -> Duration {
    let kept =
        context.stop.scope.owed_guests().filter(|(id, guest)| &guest.node == node && context.stop.is_kept_running(*id));
    kept.map(|(_, guest)| guest.shutdown_time.0).max().unwrap_or(SHUTDOWN_TIME_DEFAULT.0)
}

pub(super) fn count_kept_guests(context: &StopContext) -> usize {
    context.stop.scope.owed_guests().filter(|(id, _)| context.stop.is_kept_running(*id)).count()
}

fn was_tried(context: &StopContext, node: &NodeName) -> bool {
    context.stop.last_attempt(&order_for(node)).is_some_and(|attempt| attempt.outcome != StepOutcome::Owed)
}

fn is_answering(context: &StopContext, node: &NodeName) -> bool {
    context.view.node_activity(node).is_ok()
}

fn is_late(context: &StopContext) -> bool {
    context.is_past(|deadline| deadline.nodes_told_by)
}

fn order_for(node: &NodeName) -> StopAction {
    StopAction::NodeOff { node: node.clone() }
}
