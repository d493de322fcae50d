//! Every storage under the guest is active on the node. Proxmox only checks that it is configured there: a virtual machine then
//! fails to migrate, and a container is stopped, moved, and does not start.

use std::collections::BTreeSet;

use pitlane_model::observed::NodeRow;

use super::{Arrival, GuestNeeds, NodeOffer, Unmet};

pub(super) fn check(guest: &GuestNeeds, node: &NodeOffer) -> Option<Unmet> {
    if !is_reporting(node.row) {
        return None;
    }
    let name = node.name;
    let unusable = guest.storages.iter().find_map(|storage| {
        if !node.row.storages.contains_key(*storage) {
            let remedy =
                format!("enable storage {storage} on {name}, or move what guest {} has there", guest.id);
            return Some(Unmet::certain(format!("has no storage {storage}"), remedy));
        }
        is_down(node, storage).then(|| {
            let remedy = format!("bring storage {storage} back on {name} (pvesm status shows it)");
            Unmet::certain(format!("has lost storage {storage}"), remedy)
        })
    });
    let hangs = !guest.storages.is_empty() && node.machine.is_some_and(|machine| machine.storages_hang);
    unusable.or_else(|| {
        hangs.then(|| Unmet {
            reason: "does not say in time whether its storages are active".to_owned(),
            remedy: format!(
                "see whether pvesm status hangs on {name}, and repair or disable the storage that makes it"
            ),
            // A live migration that fails leaves the guest running where it is.
            is_certain: guest.arrival != Arrival::LiveMigration,
        })
    })
}

/// The node has this storage and cannot use it. The cluster's list says so only after five minutes; the node itself says so at once.
pub fn is_down(node: &NodeOffer, storage: &str) -> bool {
    let by_the_node = || node.machine.is_some_and(|machine| machine.storages_down.contains(storage));
    node.row.storages.get(storage).is_some_and(|listed| listed.inactive || by_the_node())
}

/// The storages that the cluster's list shows as usable on this node.
pub fn active_on(row: &NodeRow) -> BTreeSet<&str> {
    row.storages.iter().filter(|(_, storage)| !storage.inactive).map(|(name, _)| name.as_str()).collect()
}

/// Of a node that is off, or whose status daemon hangs, all rows are unknown, and that says nothing about a storage.
pub fn is_reporting(row: &NodeRow) -> bool {
    row.online && row.capacity.is_some()
}
