//! What the cluster needs from a node, with one file for each need. Each need is checked in two situations:
//!
//! - *The node leaves*: in the verdict (and so in a round's plan), again before guests move, and until the node is
//!   switched off.
//! - *The node fails*: in the recovery cards and the recovery plan, in `decide/features/recovery/plan/node_loss.rs`.

pub(super) mod ceph;
mod dead_daemons;
mod design;
mod drbd;
mod exit_nodes;
mod metadata_servers;
pub(super) mod quorum;
pub(super) mod quorum_device;
pub(super) mod replicated_storage;
pub(super) mod served_storage;
pub(super) mod spare_nodes;
pub(super) mod storage_servers;
mod undeclared_ceph;

pub(crate) use ceph::{
    CephStoppage, CopyMargin, copies_left_without_host, count_pool_osds, ensure_no_other_copy_is_missing,
    ensure_pools_keep_min_size, max_copies_on_host, max_copies_on_other_hosts, stoppages_by_failed_node,
};
pub(crate) use dead_daemons::{DeadDaemons, find_excused_daemons};
pub use design::ClusterDesign;
pub(crate) use drbd::{drbd_volumes, ensure_drbd_is_read, find_drbd_obstacle, is_unread_drbd_warning};
pub(crate) use exit_nodes::find_lost_exits;
pub(crate) use metadata_servers::forecast_metadata_failover;
use pitlane_model::ids::NodeName;
use pitlane_model::wait::Wait;
pub(crate) use quorum::{VoteCount, find_quorum_server_on, votes_left_without_node};
pub(crate) use quorum_device::{QuorumServer, find_qdevice_problems};
pub(crate) use replicated_storage::may_store_data_on_members;
pub use served_storage::{READING_AGE_MAX, needs_member_addresses, running_guests, serves_storage_to_guests};
pub(crate) use served_storage::{
    ServedStorage, StorageUse, check_drain_keeps_storages, find_use_of_storages_served_by_guest, storage_layout,
    storage_names_served_by_node, storages_served_by_node_or_guests,
};
pub(crate) use spare_nodes::is_off_on_purpose;
pub(crate) use storage_servers::{ServerCandidate, ServerFinder, ServerHost, StorageServer};
pub(crate) use undeclared_ceph::ensure_no_undeclared_ceph;

use crate::view::DecisionView;

/// Why the node must stay on; `None` if it is already off. Hours may pass between the verdict and switching off, in
/// which a monitor or the quorum device may fail, or a guest may start on a storage that the node serves.
///
/// # Errors
/// The facts needed are not observed.
pub(crate) fn obstacle_to_power_off(node: &NodeName, view: &DecisionView) -> Result<Option<Wait>, Wait> {
    if !view.cluster()?.is_online(node) {
        return Ok(None);
    }
    ensure_no_undeclared_ceph(node, view)?;
    let needs = [
        ceph::obstacle_to_power_off,
        quorum::obstacle_to_power_off,
        served_storage::obstacle_to_power_off,
        metadata_servers::obstacle_to_power_off,
    ];
    let obstacle = needs.into_iter().find_map(|need| need(node, view).transpose()).transpose()?;
    Ok(obstacle.or_else(|| find_drbd_obstacle(node, view)))
}
