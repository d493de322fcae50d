//! What the cluster needs from a node, one file for each need. Two questions are asked of them:
//!
//! - *It leaves*: by the verdict and so by the plan of a round, again before guests move, and until the node is switched off.
//! - *It dies*: by the recovery cards and the recovery plan, in `decide/recovery/node_loss.rs`.

pub(super) mod ceph;
pub(super) mod quorum;
pub(super) mod replicated_storage;
pub(super) mod served_storage;
pub(super) mod spare_nodes;
pub(super) mod storage_servers;

use pitlane_model::ids::NodeName;
use pitlane_model::wait::Wait;
pub use served_storage::{READING_AGE_MAX, has_storage_server, running_guests, serves_guests};

use super::view::View;

/// Why the node must stay on; nothing once it is off. Hours may lie between the verdict and the switch, in which a monitor or the
/// quorum device may fail, or a guest may be started on a storage of the node.
///
/// # Errors
/// It cannot be seen.
pub(super) fn obstacle_to_power_off(node: &NodeName, view: &View) -> Result<Option<Wait>, Wait> {
    if !view.cluster()?.online(node) {
        return Ok(None);
    }
    let needs =
        [ceph::obstacle_to_power_off, quorum::obstacle_to_power_off, served_storage::obstacle_to_power_off];
    needs.into_iter().find_map(|need| need(node, view).transpose()).transpose()
}
