//! Watches a stop that has ended or was interrupted: whether the power may be cut, and whether people have undone it.

use std::collections::BTreeSet;

use pitlane_model::cluster_stop::{StartDebt, StopAction, StopPhase};
use pitlane_model::ids::NodeName;
use pitlane_model::journal::StopEvent;
use pitlane_model::wait::{StopWait, Wait};

use super::context::StopContext;
use super::flags::{are_flags_undone, is_ha_undone};
use super::guest_starts::pay_guests_started_by_others;
use super::power_off::prove_all_are_off;
use super::start::{ensure_cluster_lists_running_guests, finish_start, is_any_node_going_off};
use crate::rules::cluster_stop::{find_running_work, guests_to_shut_down, has_rebooted};

/// Says why the nodes of a stopped cluster are not safe to switch off.
pub(super) fn ensure_cluster_stays_idle(context: &StopContext) -> Result<(), Wait> {
    let nodes = context.answering_nodes();
    for (node, _) in &nodes {
        if has_rebooted(node, context.stop, context.view)? {
            return Err(StopWait::NodeRebooted { node: node.clone() }.into());
        }
    }

    for (node, activity) in &nodes {
        let guests = guests_to_shut_down(activity, context.stop);
        if !guests.is_empty() {
            return Err(StopWait::GuestsRunAgain { guests }.into());
        }
        find_running_work(node, activity, context.view).map_or(Ok(()), Err)?;
    }
    context.stop.prove_power_off().map_err(|nodes| StopWait::NodesUnconfirmed { nodes })?;
    if !context.stop.powers_off {
        return Ok(());
    }

    let nodes: Vec<NodeName> = nodes.into_iter().map(|(node, _)| node).collect();
    if !nodes.is_empty() {
        return Err(StopWait::NodesStayOn { nodes }.into());
    }
    prove_all_are_off(context).map(drop)
}

/// People may start the cluster without pitlane, and a boot may do it for them. pitlane then has to watch it again.
pub(super) fn end_stop_if_undone(context: &mut StopContext) {
    if !matches!(context.stop.phase, StopPhase::Stopped | StopPhase::Interrupted { .. }) {
        return;
    }
    let are_all_guests_back = pay_guests_started_by_others(context);

    // A cluster without guests and flags looks the same stopped as started.
    let had_guests = context.stop.scope.guests.values().any(|guest| guest.debt != StartDebt::None);
    let had_flags = context.stop.owes_arming_ha || !context.stop.owed_noout.is_empty();
    let has_booted = matches!(context.stop.wait, Some(Wait::Stop(StopWait::NodeRebooted { .. })));

    // After a deadline the nodes arm HA and start their guests, but clearing `noout` is left to pitlane.
    let is_only_noout_left = are_all_guests_back && is_ha_undone(context) && !are_flags_undone(context);
    let ends_with_boot = context.stop.disarming() == StopAction::DisarmHa { until_boot: true };
    if has_booted && ends_with_boot && is_only_noout_left {
        context.enter_phase(StopPhase::Starting { without: BTreeSet::new(), ceph_active_since: None });
        return;
    }

    let is_undone = (had_guests || had_flags || has_booted) && are_all_guests_back && are_flags_undone(context);
    if !is_undone || is_any_node_going_off(context) || ensure_cluster_lists_running_guests(context).is_err() {
        return;
    }

    context.stop.owed_noout.clear();
    context.stop.owes_arming_ha = false;
    context.record_event(StopEvent::ClusterStopUndone);
    finish_start(context);
}
