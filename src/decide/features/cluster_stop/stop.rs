//! The way down: flags, then guests, then the proof that no node runs anything.

use std::time::Duration;

use pitlane_model::cluster_stop::{StopNode, StopPhase};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::StopEvent;
use pitlane_model::observed::HaDisarmament;
use pitlane_model::proof::EMPTY_APART_MIN;
use pitlane_model::request::REQUEST_VALID_FOR;
use pitlane_model::time::{Time, age_at, is_within_last};
use pitlane_model::wait::{StopWait, Wait};

use super::context::StopContext;
use super::flags::{keep_ha_disarmed, keep_noout_set};
use super::guest_stops::shut_guests_down;
use crate::rules::cluster_stop::{find_running_work, has_rebooted, running_guests_except_own};
use crate::view::Reading;

/// How often the time of the last turn is stored. The record of a large cluster is too big to write in every turn.
const ADVANCE_STORED_EVERY: Duration = Duration::from_secs(60);

/// An order does not outlast a power cycle or a long absence of pitlane. The power may be back and the guests in use.
pub(super) fn end_stop_if_outdated(context: &mut StopContext) {
    if !context.stop.is_going_down() {
        return;
    }
    let now = context.view.now;
    let nodes = context.answering_nodes().into_iter().map(|(node, _)| node);
    let mut rebooted = nodes.filter(|node| has_rebooted(node, context.stop, context.view) == Ok(true));
    let rebooted_node = rebooted.next();

    if rebooted_node.is_none() && is_within_last(now, context.stop.advanced_at, REQUEST_VALID_FOR.0) {
        if age_at(now, context.stop.advanced_at) >= ADVANCE_STORED_EVERY {
            context.stop.advanced_at = now;
        }
        return;
    }

    // pitlane's own node is the last to go off, so nothing is left that could note the end of a power-off.
    if matches!(context.stop.phase, StopPhase::PoweringOff { .. }) {
        context.enter_phase(StopPhase::Stopped);
        return;
    }
    context.record_event(StopEvent::ClusterStopInterrupted { rebooted_node: rebooted_node.clone() });
    context.enter_phase(StopPhase::Interrupted { rebooted_node });
}

pub(super) fn advance_stop(context: &mut StopContext, idle_since: Option<Time>) -> Result<(), Wait> {
    // It is set again below, if the nodes are still idle.
    context.stop.phase = StopPhase::Stopping { idle_since: None };
    add_nodes_that_have_joined(context);

    let flags = keep_ha_disarmed(context).and(keep_noout_set(context));
    if !context.is_past(|deadline| deadline.flags_set_by) {
        flags?;
    }

    match shut_guests_down(context).and_then(|()| confirm_nodes_are_idle(context, idle_since)) {
        Ok(()) => context.record_event(StopEvent::AllGuestsDown),
        // If unknown, or if guests still run, the nodes' own shutdown is better than an empty battery.
        Err(_) if context.is_past(|deadline| deadline.nodes_told_by) => {}
        Err(wait) => return Err(wait),
    }

    if !context.stop.powers_off {
        context.enter_phase(StopPhase::Stopped);
        return Ok(());
    }
    let is_all_at_once =
        !nodes_that_may_be_fenced(context).is_known_and("all go off at once", |nodes| nodes.is_empty());
    context.enter_phase(StopPhase::PoweringOff { is_all_at_once });
    super::power_off::switch_nodes_off(context, is_all_at_once)
}

/// A member that was offline at the order may boot during the stop, and start its guests.
fn add_nodes_that_have_joined(context: &mut StopContext) {
    let view = context.view;
    for node in view.seen.whole_cluster.nodes.keys() {
        if let Some(activity) = view.node_activity(node).if_known("a later turn adds it") {
            let joined = StopNode::new(activity.uptime_secs, view.now);
            context.stop.scope.nodes.entry(node.clone()).or_insert(joined);
        }
    }
}

/// Two readings are needed, because a guest that migrates is in no node's list for a moment.
fn confirm_nodes_are_idle(context: &mut StopContext, idle_since: Option<Time>) -> Result<(), Wait> {
    for (node, activity) in context.answering_nodes() {
        find_running_work(&node, activity).map_or(Ok(()), Err)?;
    }
    if context.stop.deadline.is_none() {
        let nodes = nodes_that_may_be_fenced(context)?;
        if !nodes.is_empty() {
            return Err(StopWait::WatchdogsActive { nodes }.into());
        }
    }

    let now = context.view.now;
    let since = idle_since.filter(|since| *since <= now).unwrap_or(now);
    if age_at(now, since) >= EMPTY_APART_MIN {
        return Ok(());
    }
    context.stop.phase = StopPhase::Stopping { idle_since: Some(since) };
    Err(StopWait::ConfirmingIdleNodes.into())
}

/// The nodes whose watchdog resets them when quorum goes.
fn nodes_that_may_be_fenced(context: &StopContext) -> Result<Vec<NodeName>, Wait> {
    let ha = context.view.ha_status()?;
    let cluster = context.view.cluster()?;
    if ha.disarmament == Some(HaDisarmament::Complete) {
        return Ok(Vec::new());
    }
    Ok(ha.watchdogs.iter().filter(|node| cluster.is_online(node)).cloned().collect())
}

/// Says why the nodes of a stopped cluster are not safe to switch off. A node that does not answer is taken to be off.
pub(super) fn ensure_cluster_stays_idle(context: &StopContext) -> Result<(), Wait> {
    let nodes = context.answering_nodes();
    for (node, _) in &nodes {
        if has_rebooted(node, context.stop, context.view)? {
            return Err(StopWait::NodeRebooted { node: node.clone() }.into());
        }
    }

    for (node, activity) in &nodes {
        find_running_work(node, activity).map_or(Ok(()), Err)?;
        let guests = running_guests_except_own(activity, context.stop);
        if !guests.is_empty() {
            return Err(StopWait::GuestsRunAgain { guests }.into());
        }
    }
    Ok(())
}
