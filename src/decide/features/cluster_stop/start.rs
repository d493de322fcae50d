//! The way up: nodes, Ceph, guests, `noout`, and HA last.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::cluster_stop::{StartDebt, StopAction, StopPhase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::StopEvent;
use pitlane_model::observed::PowerState;
use pitlane_model::time::age_at;
use pitlane_model::wait::{ClusterWait, StopWait, Wait};

use super::context::StopContext;
use super::flags::{arm_ha, clear_noout};
use super::guest_starts::start_guests;
use super::power_off::STOPS_ANSWERING_WITHIN;
use crate::rules::cluster_stop::{ensure_pgs_are_active, has_rebooted};
use crate::view::Reading;

/// After a cold start, the monitors repeat the last report of the old manager, until they miss it after 30 s.
const OLD_CEPH_REPORT_LASTS: Duration = Duration::from_secs(40);

pub(super) fn advance_start(context: &mut StopContext, without: &BTreeSet<NodeName>) -> Result<(), Wait> {
    let ceph = confirm_ceph_is_active(context);
    ensure_nodes_are_back(context, without)?;

    start_guests(context, ceph)?;
    clear_noout(context)?;
    arm_ha(context)?;

    ensure_cluster_lists_started_guests(context)?;
    finish_start(context);
    Ok(())
}

fn ensure_nodes_are_back(context: &StopContext, without: &BTreeSet<NodeName>) -> Result<(), Wait> {
    let mut nodes = Vec::new();
    for node in context.stop.scope.nodes.keys().filter(|node| !is_back(context, node)) {
        // A node that was removed from the cluster is not waited for.
        let is_removed = context.view.cluster().is_known_and("it is waited for", |it| !it.nodes.contains_key(node));
        if !without.contains(node) && !is_removed {
            nodes.push(node.clone());
        }
    }
    if !nodes.is_empty() {
        return Err(StopWait::NodesMissing { nodes }.into());
    }
    let cluster = context.view.cluster()?;
    context.view.ensure_guests_visible()?;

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
    let Some(has_booted) = has_rebooted(node, context.stop, context.view).if_known("it is waited for") else {
        return false;
    };
    let may_be_going_off =
        context.was_tried_within(&StopAction::NodeOff { node: node.clone() }, STOPS_ANSWERING_WITHIN);
    let is_outside = context.view.cluster().is_known_and("quorum is checked next", |cluster| !cluster.is_online(node));

    !is_outside && (has_booted || !may_be_going_off)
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
fn ensure_cluster_lists_started_guests(context: &StopContext) -> Result<(), Wait> {
    let cluster = context.view.cluster()?;
    let mut guests: Vec<GuestId> = context.stop.scope.owed_guests().map(|(id, _)| id).collect();

    for (_, activity) in context.answering_nodes() {
        let running = activity.guests.iter().filter(|(_, guest)| guest.power == PowerState::Running);
        let is_listed_as_off =
            |id: &&GuestId| cluster.guests.get(id).is_some_and(|row| row.power == PowerState::Stopped);
        guests.extend(running.map(|(id, _)| id).filter(is_listed_as_off));
    }
    if guests.is_empty() { Ok(()) } else { Err(StopWait::GuestsStarting { guests }.into()) }
}

/// Keeps only the result, because the record is read in every turn from now on.
fn finish_start(context: &mut StopContext) {
    context.stop.attempts.clear();
    context.stop.scope.guests.retain(|_, guest| matches!(guest.debt, StartDebt::GivenUp { .. }));

    let left_off = context.stop.guests_left_off().map(|(id, _)| id).collect();
    context.record_event(StopEvent::ClusterStarted { left_off });
    context.enter_phase(StopPhase::Started);
}
