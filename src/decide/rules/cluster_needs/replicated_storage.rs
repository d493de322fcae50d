//! Shared storage that may keep its copies on the members: DRBD, Gluster and the like. Proxmox does not tell whether the other
//! copies are complete. pitlane asks DRBD itself (`drbd.rs`), and of the others it can only say that it does not know.

use pitlane_model::observed::{DRBD_STORAGE_TYPE, StorageDefinition};
use pitlane_model::rules::recovery::RecoveryRules;

use super::storage_servers::ServerHost;

/// Storage types that are not suspected of keeping copies on the members. Each either has one server named in the
/// configuration, or is checked by pitlane in another way. Shared LVM is included because its data is on a SAN.
const WITHOUT_OWN_COPIES: [&str; 10] =
    ["nfs", "cifs", "iscsi", "iscsidirect", "nvmeof", "zfs", "lvm", "lvmthin", "rbd", "cephfs"];

/// Whether the storage may keep its copies on the members. A shared directory or a third-party plugin could be
/// anything. pitlane assumes that it keeps copies there, unless the configuration declares its server.
pub(crate) fn may_store_data_on_members(storage_name: &str, store: &StorageDefinition, rules: &RecoveryRules) -> bool {
    let declared = rules.served_outside.contains(storage_name)
        || rules.served_by.contains_key(storage_name)
        || rules.served_by_node.contains_key(storage_name);
    // If the server is localhost, each member mounts its own replica of the storage.
    let from_localhost =
        store.server.as_deref().is_some_and(|server| server.split(',').any(|one| ServerHost::parse(one).is_loopback()));
    store.shared
        && store.may_hold_disks()
        && !declared
        && (from_localhost || !WITHOUT_OWN_COPIES.contains(&store.kind.as_str()))
}

/// Whether a storage of this type that may store data on the members certainly does. A type without own copies is
/// suspected only if each member mounts it from itself.
pub(crate) fn is_known_to_be_on_members(kind: &str) -> bool {
    [DRBD_STORAGE_TYPE, "glusterfs"].contains(&kind) || WITHOUT_OWN_COPIES.contains(&kind)
}
