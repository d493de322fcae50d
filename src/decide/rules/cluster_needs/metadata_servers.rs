//! An active CephFS metadata server on the node needs a standby elsewhere that may replace it.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::MetadataServer;
use pitlane_model::wait::{CephWait, Wait};

use crate::view::{DecisionView, unknown_daemon_host_wait};

pub(crate) struct MetadataFailover {
    pub active_on_node: usize,
    pub standbys_elsewhere: usize,
    pub obstacle: Option<Wait>,
}

pub(super) fn obstacle_to_power_off(node: &NodeName, view: &DecisionView) -> Result<Option<Wait>, Wait> {
    if !view.has_ceph() {
        return Ok(None);
    }
    Ok(forecast_metadata_failover(node, view)?.obstacle)
}

/// A metadata server whose machine is unknown is assumed to be on this node.
pub(crate) fn forecast_metadata_failover(node: &NodeName, view: &DecisionView) -> Result<MetadataFailover, Wait> {
    let ceph = view.ceph_status()?;
    let mut here = Vec::new();
    let mut standbys = Vec::new();
    let mut unknown = Vec::new();
    for mds in &ceph.mds {
        let leaves = view.would_daemon_stop_with_node(&format!("mds.{}", mds.name), node)?;
        if leaves.is_none() {
            unknown.push(&mds.name);
        }
        match (&mds.serves, leaves) {
            (Some(_), Some(true) | None) => here.push(mds),
            (None, Some(false)) => standbys.push(mds),
            _ => {}
        }
    }

    let standbys_elsewhere = standbys.len();
    let filesystems = filesystems_without_replacement(&here, standbys);
    let obstacle = match unknown.as_slice() {
        _ if filesystems.is_empty() => None,
        [] => Some(Wait::Ceph(CephWait::NoStandbyMds { filesystems })),
        some => Some(unknown_daemon_host_wait("metadata server", some)),
    };
    Ok(MetadataFailover { active_on_node: here.len(), standbys_elsewhere, obstacle })
}

/// Each standby replaces one server. Like Ceph, this first takes one in standby-replay, then one that is limited to some
/// filesystems.
fn filesystems_without_replacement(
    stopping: &[&MetadataServer],
    mut standbys: Vec<&MetadataServer>,
) -> BTreeSet<String> {
    standbys.sort_by_key(|mds| (mds.rank.is_none(), mds.only_for.is_none()));
    let mut filesystems = BTreeSet::new();
    for active in stopping {
        match standbys.iter().position(|standby| standby.may_replace(active)) {
            Some(index) => {
                standbys.remove(index);
            }
            None => filesystems.extend(active.serves.clone()),
        }
    }
    filesystems
}
