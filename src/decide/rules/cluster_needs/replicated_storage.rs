//! Shared storage that may keep its copies on the members: DRBD, Gluster and the like. Proxmox does not tell whether the other
//! copies are complete. pitlane asks DRBD itself (`drbd.rs`), and of the others it can only say that it does not know.

use pitlane_model::observed::{STORAGE_TYPES_WITHOUT_OWN_COPIES, StorageDefinition};
use pitlane_model::rules::recovery::RecoveryRules;

use super::storage_servers::ServerHost;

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
        && (from_localhost || !STORAGE_TYPES_WITHOUT_OWN_COPIES.contains(&store.kind.as_str()))
}
