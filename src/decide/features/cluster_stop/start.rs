//! The way up: nodes, Ceph, guests, `noout`, and HA last. What stays away holds up only what needs it.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::cluster_stop::{SHUTDOWN_TIME_DEFAULT, StartDebt, StopAction, StopPhase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::StopEvent;
use pitlane_model::observed::PowerState;
use pitlane_model::proof::NodeAnswer;
use pitlane_model::time::age_at;
use pitlane_model::wait::{ClusterWait, StopWait, Wait};

use super::context::StopContext;
use super::evidence::is_unreadable;
use super::flags::{are_flags_undone, arm_ha, clear_noout};
use super::guest_starts::{WaitingGuest, start_guests};
use super::power_off::STOPS_ANSWERING_WITHIN;
use super::start_obstacles::{has_dead_storage, is_cluster_still_booting};
use crate::rules::cluster_stop::{ensure_pgs_are_active, has_rebooted};
use crate::view::Reading;

/// After a cold start, the monitors repeat the last report of the old manager, until they miss it after 30 s.
const OLD_CEPH_REPORT_LASTS: Duration = Duration::from_secs(40);

pub(super) fn advance_start(context: &mut StopContext, without: &BTreeSet<NodeName>) -> Result<(), Wait> {
    let ceph = confirm_ceph_is_active(context);
    let missing = find_missing_nodes(context, without);
    if are_worth_waiting_for(context, &missing) {
        return Err(StopWait::NodesMissing { nodes: missing }.into());
    }
    context.view.cluster()?;
    context.view.ensure_guests_visible()?;

    let waiting = start_guests(context, &missing, &ceph)?;
    if is_cluster_still_booting(context.view) && !context.stop.owed_noout.is_empty() {
        ceph?;
    }
    clear_noout(context)?;

    if !are_flags_undone(context) {
        ensure_ha_may_be_armed(context, missing, &waiting)?;
    }
    arm_ha(context)?;

    if let Some(guest) = waiting.into_iter().next() {
        return Err(guest.wait);
    }
    let guests: Vec<GuestId> = context.stop.scope.owed_guests().map(|(id, _)| id).collect();
    if !guests.is_empty() {
        return Err(StopWait::GuestsStarting { guests }.into());
    }
    ensure_cluster_lists_running_guests(context)?;
    finish_start(context);
    Ok(())
}

fn find_missing_nodes(context: &StopContext, without: &BTreeSet<NodeName>) -> Vec<NodeName> {
    let is_removed = |node: &NodeName| {
        context.view.cluster().is_known_and("it is waited for", |cluster| !cluster.nodes.contains_key(node))
    };
    let absent = context.stop.scope.nodes.keys().filter(|node| !is_back(context, node));
    absent.filter(|node| !without.contains(*node) && !is_removed(node)).cloned().collect()
}

/// The start order spans all nodes, so no guest starts while the missing ones are likely to come soon. Nor does one start
/// while nodes go off, because quorum and Ceph may go with them.
fn are_worth_waiting_for(context: &StopContext, missing: &[NodeName]) -> bool {
    if missing.is_empty() {
        return false;
    }
    let Some(cluster) = context.view.cluster().if_known("nothing starts") else { return true };

    let has_only_missed_reading =
        |node: &NodeName| cluster.is_online(node) && !is_unreadable(&context.stop.scope.nodes[node], context.view.now);
    is_cluster_still_booting(context.view)
        || is_any_node_going_off(context)
        || missing.iter().any(has_only_missed_reading)
}

fn ensure_ha_may_be_armed(context: &StopContext, missing: Vec<NodeName>, waiting: &[WaitingGuest]) -> Result<(), Wait> {
    if !missing.is_empty() {
        return Err(StopWait::NodesMissing { nodes: missing }.into());
    }

    // HA would try to start such a guest, and leave it in the state error. Only guests that need HA to start outweigh that.
    let scope = &context.stop.scope;
    let is_ha_needed = scope.guests.values().any(|guest| match guest.debt {
        StartDebt::Owed => guest.was_stopped_through_ha,
        // HA tries another node.
        StartDebt::GivenUp { .. } => guest.is_ha_resource && has_dead_storage(context, guest),
        StartDebt::None | StartDebt::Paid { .. } => false,
    });
    let blocked = waiting.iter().find(|guest| guest.is_off && scope.guests[&guest.id].is_ha_resource);
    if let Some(guest) = blocked.filter(|_| !is_ha_needed) {
        return Err(guest.wait.clone());
    }

    let cluster = context.view.cluster()?;
    // Its watchdog is released, so it would go on running guests that HA recovers elsewhere.
    for (node, activity) in context.answering_nodes() {
        if !cluster.is_online(&node) && activity.running_guests().next().is_some() {
            return Err(ClusterWait::NodeAnswers { node, address: "its API".to_owned() }.into());
        }
    }
    Ok(())
}

/// Whether the node answers, is not shutting down, and is not known to be outside the cluster.
fn is_back(context: &StopContext, node: &NodeName) -> bool {
    let is_outside = context.view.cluster().is_known_and("quorum is checked next", |cluster| !cluster.is_online(node));
    context.view.node_activity(node).is_ok() && !is_outside && !may_be_going_off(context, node)
}

pub(super) fn is_any_node_going_off(context: &StopContext) -> bool {
    context.stop.scope.nodes.keys().any(|node| may_be_going_off(context, node))
}

fn may_be_going_off(context: &StopContext, node: &NodeName) -> bool {
    let order = StopAction::NodeOff { node: node.clone() };
    if context.stop.last_attempt(&order).is_none() || has_rebooted(node, context.stop, context.view) == Ok(true) {
        return false;
    }

    // Only a node that was told with guests on it takes longer.
    let evidence = context.stop.scope.nodes[node].evidence;
    let had_guests = evidence.was_told && !evidence.has_left && evidence.last_answer != NodeAnswer::Idle;
    let guests_time = if had_guests { SHUTDOWN_TIME_DEFAULT.0 } else { Duration::ZERO };
    let is_stopping_guests = context.view.node_activity(node).is_known_and("the time decides", |activity| {
        activity.tasks.iter().any(|task| task.is_running() && task.kind == "stopall")
    });
    is_stopping_guests || context.was_tried_within(&order, STOPS_ANSWERING_WITHIN + guests_time)
}

/// Call it in every turn, because it keeps the time since which Ceph has been active.
fn confirm_ceph_is_active(context: &mut StopContext) -> Result<(), Wait> {
    let view = context.view;
    let mut nodes = context.stop.scope.nodes.keys();
    let is_cold_start = nodes.any(|node| has_rebooted(node, context.stop, view) != Ok(false));
    let StopPhase::Starting { ceph_active_since, .. } = &mut context.stop.phase else { return Ok(()) };

    let earlier = ceph_active_since.take().filter(|since| view.is_cluster_watched_continuously_since(*since));
    ensure_pgs_are_active(view)?;
    if !view.has_ceph() || !is_cold_start {
        return Ok(());
    }

    let since = *ceph_active_since.insert(earlier.unwrap_or(view.now));
    if age_at(view.now, since) < OLD_CEPH_REPORT_LASTS { Err(StopWait::ConfirmingCeph.into()) } else { Ok(()) }
}

/// The cluster's list lags by some seconds. The turns after the start would take its guests for victims of a reboot.
pub(super) fn ensure_cluster_lists_running_guests(context: &StopContext) -> Result<(), Wait> {
    let cluster = context.view.cluster()?;
    let mut guests: Vec<GuestId> = Vec::new();

    for (_, activity) in context.answering_nodes() {
        let running = activity.guests.iter().filter(|(_, guest)| guest.power == PowerState::Running);
        let is_listed_as_off =
            |id: &&GuestId| cluster.guests.get(id).is_some_and(|row| row.power == PowerState::Stopped);
        guests.extend(running.map(|(id, _)| id).filter(is_listed_as_off));
    }
    if guests.is_empty() { Ok(()) } else { Err(StopWait::GuestsStarting { guests }.into()) }
}

/// Keeps only the result, because the record is read in every turn from now on.
pub(super) fn finish_start(context: &mut StopContext) {
    context.stop.attempts.clear();
    context.stop.scope.guests.retain(|_, guest| matches!(guest.debt, StartDebt::GivenUp { .. }));

    let left_off = context.stop.guests_left_off().map(|(id, _)| id).collect();
    context.record_event(StopEvent::ClusterStarted { left_off });
    context.enter_phase(StopPhase::Started);
}
