//! Shared storage that may keep its copies on the members: DRBD, Gluster and the like. Proxmox does not tell whether the other
//! copies are complete, so pitlane can only say that it does not know.

use pitlane_model::observed::Store;
use pitlane_model::recovery::RecoveryRules;

use super::storage_servers::Host;

/// Types with one server that the configuration names, or that pitlane judges in another way. Shared LVM lies on a SAN.
const WITHOUT_OWN_COPIES: [&str; 9] =
    ["nfs", "cifs", "iscsi", "iscsidirect", "zfs", "lvm", "lvmthin", "rbd", "cephfs"];

/// A shared directory or a third party's plugin may be anything, so it counts until the configuration says who serves it.
pub fn may_be_on_members(name: &str, store: &Store, rules: &RecoveryRules) -> bool {
    let declared = rules.served_outside.contains(name)
        || rules.served_by.contains_key(name)
        || rules.served_by_node.contains_key(name);
    // Each member then mounts its own copy.
    let from_localhost = store.server.as_deref().is_some_and(|server| Host::parse(server).is_loopback());
    store.shared
        && store.holds_disks()
        && !declared
        && (from_localhost || !WITHOUT_OWN_COPIES.contains(&store.kind.as_str()))
}
