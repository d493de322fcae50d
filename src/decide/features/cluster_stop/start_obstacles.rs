//! What a guest needs for its start, and how long the others wait with it.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::cluster_stop::{StartDebt, StopGuest};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::time::{age_at, is_within_last};
use pitlane_model::wait::{StopWait, Wait};

use super::DISK_START_TIME;
use super::context::StopContext;
use crate::rules::placement::storages::{inactive_storages, is_node_reporting};
use crate::view::{DecisionView, Reading};

/// How long the start order counts for more than the guests that could run already.
const START_PATIENCE: Duration = Duration::from_secs(300);

/// Whether quorum is younger than [`START_PATIENCE`]. The uptimes tell that, also if pitlane's host has booted last.
pub(super) fn is_cluster_still_booting(view: &DecisionView) -> bool {
    let Some(cluster) = view.cluster().if_known("the start waits") else { return true };
    let online = cluster.nodes.keys().filter(|node| cluster.is_online(node));
    let activities = online.filter_map(|node| view.node_activity(node).if_known("the other nodes decide"));
    let (old, young): (Vec<_>, Vec<_>) = activities.partition(|node| node.uptime_secs >= START_PATIENCE.as_secs());

    let has_old_majority = old.len() * 2 > cluster.nodes.len();
    !has_old_majority && (old.is_empty() || !young.is_empty())
}

pub(super) fn is_start_recent(context: &StopContext) -> bool {
    age_at(context.view.now, context.stop.phase_since) < START_PATIENCE
}

/// Whether the later ranks wait with this guest.
pub(super) fn is_obstacle_worth_waiting_for(context: &StopContext, guest: &StopGuest, obstacle: &Wait) -> bool {
    let ends_soon = obstacle.needs_detailed_read() || matches!(obstacle, Wait::Stop(StopWait::ConfirmingCeph));
    ends_soon || is_cluster_still_booting(context.view) || is_server_booting(context, guest)
}

pub(super) fn ensure_storages_are_active(context: &StopContext, id: GuestId, guest: &StopGuest) -> Result<(), Wait> {
    let node = &guest.node;
    let inactive = match find_inactive_storages(node, context.view) {
        Ok(inactive) => inactive,
        Err(unread) if unread.needs_detailed_read() => return Err(unread),
        // If unknown, the start is tried. It fails without harm if a storage is missing.
        Err(_) => return Ok(()),
    };

    let has_just_booted = context.view.node_activity(node)?.uptime_secs < DISK_START_TIME.as_secs();
    let mut missing = guest.storages.intersection(&inactive);
    match missing.find(|storage| has_just_booted || !is_active_on_any_node(storage, context.view)) {
        Some(storage) => {
            Err(StopWait::StorageMissing { storage: storage.clone(), node: node.clone(), guest: id }.into())
        }
        None => Ok(()),
    }
}

/// Whether failed starts may be due to a storage that is late, and are no reason to give the guest up.
pub(super) fn may_storage_yet_come(context: &StopContext, guest: &StopGuest) -> bool {
    is_server_booting(context, guest) || find_inactive_storages(&guest.node, context.view).is_err()
}

/// Whether the guest's node lacks one of its storages, and no server is about to bring it.
pub(super) fn has_dead_storage(context: &StopContext, guest: &StopGuest) -> bool {
    let inactive = find_inactive_storages(&guest.node, context.view);
    !is_server_booting(context, guest)
        && inactive.is_known_and("the later ranks wait", |inactive| !guest.storages.is_disjoint(&inactive))
}

fn is_server_booting(context: &StopContext, client: &StopGuest) -> bool {
    let mut servers = context.stop.scope.guests.values().filter(|server| client.is_client_of(server));
    servers.any(
        |server| matches!(server.debt, StartDebt::Paid { at } if is_within_last(context.view.now, at, DISK_START_TIME)),
    )
}

/// The node's own list hangs on any dead share, used or not. The cluster's list does not, but it lags.
fn find_inactive_storages(node: &NodeName, view: &DecisionView) -> Result<BTreeSet<String>, Wait> {
    let cluster = view.cluster()?;
    let is_reporting = cluster.nodes.get(node).is_some_and(is_node_reporting);

    match view.inactive_storages(node) {
        Err(unread) if is_reporting && !unread.needs_detailed_read() => Ok(inactive_storages(node, cluster)),
        own_list => own_list.cloned(),
    }
}

/// If so, it has no server that is yet to come. The fault is one node's, and must not keep the start from ending.
fn is_active_on_any_node(storage: &str, view: &DecisionView) -> bool {
    let Some(cluster) = view.cluster().if_known("the storage is waited for") else { return false };

    let mut configured = cluster.nodes.iter().filter(|(_, row)| row.storages.contains_key(storage));
    configured.any(|(node, _)| {
        find_inactive_storages(node, view)
            .is_known_and("the storage is waited for", |inactive| !inactive.contains(storage))
    })
}
