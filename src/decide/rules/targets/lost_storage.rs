//! The storages that an operator has declared lost, and the guests that depend on them.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDetail, storage_name_of_volume};
use pitlane_model::recovery::{GuestRestore, Outage, RestoreMethod};

use super::obstacle::MigrationObstacle;

/// The node on which an operator has given up the storage that `node` has under this name. A shared storage is lost for
/// all nodes.
pub(crate) fn find_node_with_declared_loss<'o>(
    storage: &str,
    node: &NodeName,
    is_shared: bool,
    outages: &'o [Outage],
) -> Option<&'o NodeName> {
    let declaring = outages.iter().filter(|outage| outage.storages_declared_lost.contains(storage));
    declaring.map(|outage| &outage.node).find(|lost_on| is_shared || *lost_on == node)
}

pub(crate) fn storages_used_after_recovery(restore: &GuestRestore) -> BTreeSet<String> {
    let plan = &restore.restore_plan;
    if let RestoreMethod::Restore { to, .. } = &plan.way {
        return BTreeSet::from([to.clone()]);
    }
    // The guest keeps its storages, except for the disks that the plan leaves out.
    restore.recovery_info.without_disks(&plan.unrecovered_disks).setup.disk_storages()
}

/// Finds a storage of the guest's disks that was declared lost on `node`, the source or target of a migration.
pub(crate) fn find_lost_storage_of_guest(
    node: &NodeName,
    detail: &GuestDetail,
    outages: &[Outage],
) -> Option<MigrationObstacle> {
    let holds_disk = |storage: &str| {
        detail.storages.contains(storage)
            || detail.local_disks.keys().any(|volume| storage_name_of_volume(volume) == storage)
    };
    let mut declared =
        outages.iter().filter(|outage| &outage.node == node).flat_map(|outage| &outage.storages_declared_lost);
    declared.find(|storage| holds_disk(storage.as_str())).map(|storage| describe_lost_storage(storage, node))
}

pub(crate) fn describe_lost_storage(storage: &str, node: &NodeName) -> MigrationObstacle {
    MigrationObstacle::new(
        format!("storage {storage} on {node} was declared lost"),
        format!("follow pitlane recovery {node}; if the storage works again: pitlane recovery close {node}"),
    )
}
