//! Checks that every storage that the guest uses is active on the node. Proxmox only checks that it is configured
//! there. Otherwise a virtual machine fails to migrate, and a container is stopped and moved and then does not start.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{ClusterSnapshot, GuestDetail, NodeStatus};

use super::UnmetRequirement;
use super::needs::{ArrivalMethod, GuestNeeds, NodeOffer};

pub(super) fn find_unusable_storage(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    // Such a node's storages are listed as unknown, which proves nothing about them.
    if !is_node_reporting(node.row) {
        return None;
    }

    let name = node.name;
    let unusable = guest.storages.iter().find_map(|storage| {
        if !node.row.storages.contains_key(*storage) {
            let remedy = format!("enable storage {storage} on {name}, or move what guest {} has there", guest.id);
            return Some(UnmetRequirement::new_certain(format!("has no storage {storage}"), remedy));
        }
        is_storage_down(node, storage).then(|| {
            let remedy = format!("bring storage {storage} back on {name} (pvesm status shows it)");
            UnmetRequirement::new_certain(format!("has lost storage {storage}"), remedy)
        })
    });

    let hangs = !guest.storages.is_empty() && node.machine.is_some_and(|machine| machine.storages_hang);
    unusable.or_else(|| {
        hangs.then(|| UnmetRequirement {
            reason: "does not say in time whether its storages are active".to_owned(),
            remedy: format!(
                "see whether pvesm status hangs on {name}, and repair or disable the storage that makes it"
            ),
            is_certain: is_harmed_by_hanging_storage(guest),
            risk: None,
        })
    })
}

fn is_harmed_by_hanging_storage(guest: &GuestNeeds) -> bool {
    match guest.arrival {
        // If the migration fails, the guest keeps running where it is.
        ArrivalMethod::LiveMigration => false,
        // On a node that is out, nobody can start the guest either. Where it waits for its return, its owner can.
        ArrivalMethod::OfflineMigration => guest.is_going_home,
        ArrivalMethod::RestartMigration | ArrivalMethod::StartByHand | ArrivalMethod::StartByHa => true,
    }
}

/// Whether the node has this storage but cannot use it. The cluster's list shows that only after five minutes; the node
/// itself reports it at once.
pub(crate) fn is_storage_down(node: &NodeOffer, storage: &str) -> bool {
    let by_the_node = || node.machine.is_some_and(|machine| machine.storages_down.contains(storage));
    node.row.storages.get(storage).is_some_and(|listed| listed.inactive || by_the_node())
}

/// A volume that a migration copies and for which Proxmox lists no size, such as an unused disk.
pub(crate) fn find_volume_of_unknown_size(detail: &GuestDetail) -> Option<&String> {
    detail.volumes_to_copy_with_bytes().find(|(_, bytes)| *bytes == 0).map(|(volume, _)| volume)
}

/// The storages that the cluster's list shows as usable on this node.
pub(crate) fn active_storages(node_status: &NodeStatus) -> BTreeSet<&str> {
    node_status.storages.iter().filter(|(_, storage)| !storage.inactive).map(|(name, _)| name.as_str()).collect()
}

/// Whether the node reports its status to the cluster. If it is offline or its status daemon hangs, the cluster's list
/// shows all its storages as unknown.
pub(crate) fn is_node_reporting(node_status: &NodeStatus) -> bool {
    node_status.online && node_status.capacity.is_some()
}

/// The storages that are inactive on the node. Empty for a node that does not report: if its status daemon hangs, the
/// state of its storages is unknown.
pub(crate) fn inactive_storages(node: &NodeName, cluster: &ClusterSnapshot) -> BTreeSet<String> {
    let reporting = cluster.nodes.get(node).filter(|listed| is_node_reporting(listed));
    reporting
        .iter()
        .flat_map(|listed| &listed.storages)
        .filter(|(_, storage)| storage.inactive)
        .map(|(name, _)| name.clone())
        .collect()
}
