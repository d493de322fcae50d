//! The way down: flags, then guests, then the proof that no node runs anything.

use std::time::Duration;

use pitlane_model::call::CallAction;
use pitlane_model::cluster_stop::{ClusterStop, StopAction, StopNode, StopPhase};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::StopEvent;
use pitlane_model::observed::{HaDisarmament, NodeActivity};
use pitlane_model::proof::{EMPTY_APART_MIN, NodeAnswer};
use pitlane_model::time::{Time, age_at, is_within_last};
use pitlane_model::wait::{StopWait, Wait};

use super::context::StopContext;
use super::deadline::{end_backups, shut_down_in_time};
use super::evidence::{ensure_no_node_installs, ensure_no_node_is_unseen};
use super::flags::{keep_ha_disarmed, keep_noout_set};
use super::guest_stops::{record_running_guests, shut_down_rank_by_rank};
use super::power_off::{count_kept_guests, is_any_node_due, switch_nodes_off};
use super::stopped::ensure_cluster_stays_idle;
use crate::rules::cluster_stop::{find_running_work, guests_to_shut_down, has_rebooted};
use crate::view::{Reading, is_stop_unattended};

/// How often the time of the last turn is stored. The record of a large cluster is too big to write in every turn.
const ADVANCE_STORED_EVERY: Duration = Duration::from_secs(60);

/// An order does not outlast its deadline, a power cycle or a long absence of pitlane. The power may be back and the
/// guests in use.
pub(super) fn end_stop_if_outdated(context: &mut StopContext) {
    if !context.stop.is_going_down() {
        return;
    }
    take_in_nodes_that_have_booted(context);

    let now = context.view.now;
    let nodes = context.answering_nodes().into_iter().map(|(node, _)| node);
    let mut rebooted = nodes.filter(|node| has_rebooted(node, context.stop, context.view) == Ok(true));
    let rebooted_node = rebooted.next();

    let was_worked_on = !is_stop_unattended(context.stop, now);
    if rebooted_node.is_none() && was_worked_on && !has_missed_deadline(context.stop, now) {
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

/// Whether the deadline has passed before any node was told, because pitlane was paused or off.
pub(super) fn has_missed_deadline(stop: &ClusterStop, now: Time) -> bool {
    matches!(stop.phase, StopPhase::Stopping { .. })
        && stop.deadline.is_some_and(|deadline| now >= deadline.nodes_off_by)
}

/// A member that was off at the order, or was just rebooting, may come up during the stop and start its guests.
fn take_in_nodes_that_have_booted(context: &mut StopContext) {
    let view = context.view;
    // After a gap, this may be the first node of a cluster whose power has returned.
    let is_watched = is_within_last(view.now, context.stop.advanced_at, ADVANCE_STORED_EVERY * 2);
    let is_before_deadline = !context.is_past(|deadline| deadline.nodes_off_by);
    let has_any_kept_power =
        context.stop.scope.nodes.keys().any(|node| has_rebooted(node, context.stop, view) == Ok(false));

    for name in view.seen.whole_cluster.nodes.keys() {
        let Some(activity) = view.node_activity(name).if_known("a later turn takes it in") else { continue };
        let is_taken_in = match context.stop.scope.nodes.get(name).map(|node| node.evidence) {
            None => true,
            Some(evidence) if evidence.was_told || !is_watched || !is_before_deadline => false,
            Some(evidence) if matches!(evidence.last_answer, NodeAnswer::Absent | NodeAnswer::Unread) => true,
            Some(_) => context.stop.deadline.is_some() && has_any_kept_power,
        };

        if is_taken_in && has_rebooted(name, context.stop, view) == Ok(true) {
            take_node_in(context, name, activity);
        }
    }
}

fn take_node_in(context: &mut StopContext, name: &NodeName, activity: &NodeActivity) {
    let scope = &mut context.stop.scope;
    let mut node = StopNode::new(activity.uptime_secs, context.view.now);
    if let Some(earlier) = scope.nodes.remove(name) {
        node.is_needed_by_others = earlier.is_needed_by_others;
        node.serves = earlier.serves;
    }
    scope.nodes.insert(name.clone(), node);

    for guest in scope.guests.values_mut().filter(|guest| &guest.node == name) {
        guest.forget_shutdown();
    }
    context.stop.attempts.remove(&StopAction::NodeOff { node: name.clone() }.key());
    context.record_event(StopEvent::NodeJoinedStop { node: name.clone() });
}

pub(super) fn advance_stop(context: &mut StopContext, idle_since: Option<Time>) -> Result<(), Wait> {
    // It is set again below, if the nodes are still idle.
    context.stop.phase = StopPhase::Stopping { idle_since: None };
    end_backups(context);
    let flags = set_flags_while_there_is_time(context);
    let guests = shut_guests_down(context, flags.is_ok());
    flags?;

    match guests.and_then(|()| confirm_nodes_are_idle(context, idle_since)) {
        Ok(()) if are_all_guests_down(context) => context.record_event(StopEvent::AllGuestsDown),
        Ok(()) => {}
        // If unknown, or if guests still run, the nodes' own shutdown is better than an empty battery.
        Err(_) if is_any_node_due(context) => {}
        Err(wait) => return Err(wait),
    }

    if !context.stop.powers_off {
        context.enter_phase(StopPhase::Stopped);
        return ensure_cluster_stays_idle(context);
    }
    let is_all_at_once =
        !nodes_that_may_be_fenced(context).is_known_and("all go off at once", |nodes| nodes.is_empty());
    context.enter_phase(StopPhase::PoweringOff { is_all_at_once });
    switch_nodes_off(context, is_all_at_once)
}

/// Guests may still run, or run again, while the nodes go off.
pub(super) fn advance_power_off(context: &mut StopContext, is_all_at_once: bool) -> Result<(), Wait> {
    end_backups(context);
    let guests = shut_guests_down(context, true);
    if !is_any_node_due(context) {
        guests?;
    }
    switch_nodes_off(context, is_all_at_once)
}

fn shut_guests_down(context: &mut StopContext, are_flags_set: bool) -> Result<(), Wait> {
    let running = record_running_guests(context);
    match context.stop.deadline {
        Some(deadline) => shut_down_in_time(context, &deadline, &running, are_flags_set),
        None if are_flags_set => shut_down_rank_by_rank(context, &running),
        None => Ok(()),
    }
}

fn set_flags_while_there_is_time(context: &mut StopContext) -> Result<(), Wait> {
    let cluster = context.view.cluster_even_without_quorum();
    let lacks_quorum = cluster.is_known_and("the flags are waited for", |cluster| !cluster.quorate);
    if lacks_quorum && context.stop.deadline.is_some() {
        return Ok(());
    }

    let flags = keep_ha_disarmed(context).and(keep_noout_set(context));
    if context.is_past(|deadline| deadline.flags_set_by) { Ok(()) } else { flags }
}

/// Whether every node has said that it runs no guest but pitlane's own.
fn are_all_guests_down(context: &StopContext) -> bool {
    let is_idle = |node: &StopNode| !node.is_left_to_itself && !node.evidence.last_answer.may_be_at_work();
    count_kept_guests(context) == 0 && context.stop.scope.nodes.values().all(is_idle)
}

/// Two readings are needed, because a guest that migrates is in no node's list for a moment.
fn confirm_nodes_are_idle(context: &mut StopContext, idle_since: Option<Time>) -> Result<(), Wait> {
    // Such a node never becomes idle. The others are read again and again while it shuts down.
    if context.stop.scope.nodes.values().any(|node| node.is_left_to_itself) {
        return Ok(());
    }

    ensure_no_node_is_unseen(context)?;
    ensure_no_node_installs(context)?;
    for (node, activity) in context.answering_nodes() {
        find_running_work(&node, activity, context.view).map_or(Ok(()), Err)?;
        let guests = guests_to_shut_down(activity, context.stop);
        if !guests.is_empty() {
            return Err(StopWait::GuestsShuttingDown { guests }.into());
        }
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
