//! Chooses the node and storage for a restore.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestKind, storage_name_of_volume};
use pitlane_model::recovery::{FailedAttempt, RecoveryNeeds};

use super::RestorePlanner;
use crate::features::recovery::plan::facts::node_can_use_storage;
use crate::features::recovery::plan::failed_attempts::full_storage;
use crate::rules::capacity::space_with_reserve;

/// The kinds of storage that can allocate a volume's blocks only when they are written.
const THIN_KINDS: [&str; 7] = ["lvmthin", "zfspool", "rbd", "btrfs", "dir", "nfs", "cifs"];
/// Where the amount of data is unknown, a storage with less than this fraction of the disks' size counts as full.
const OVERBOOKING_MAX: u64 = 10;

impl RestorePlanner<'_> {
    /// The node and storage to restore to. It prefers a node on which the guest starts, then one without a fault, then
    /// a storage that the guest used before, then the most free memory.
    pub(super) fn find_target_node_and_storage(
        &self,
        backup_storage: &str,
        backup: &RecoveryNeeds<'_>,
    ) -> Option<(&NodeName, &String)> {
        let needs = self.capacity.guest_needs_after_restore(self.recovery_info, backup);
        let nodes = self.capacity.other_nodes_by_free_memory(&self.loss.node).into_iter();
        let mut best = None;
        for node in nodes.filter(|node| self.can_reach_backup(node, backup_storage)) {
            if self.failed.contains(&FailedAttempt::FullNode(node.clone())) {
                continue;
            }
            let Some(storage) = self.best_restore_storage(node, backup.space) else { continue };
            let cannot_start = self.capacity.obstacle_after_restore(self.recovery_info, backup, &needs, node).is_some();
            let drawbacks = (cannot_start, self.capacity.has_fault(node), !self.has_disk_on(storage));
            if drawbacks == (false, false, false) {
                return Some((node, storage));
            }
            if best.is_none_or(|(fewest, _)| drawbacks < fewest) {
                best = Some((drawbacks, (node, storage)));
            }
        }
        best.map(|(_, place)| place)
    }

    /// The thin storage with the most free space, for disks that fit nowhere at their full size.
    pub(super) fn find_storage_to_overbook(
        &self,
        backup_storage: &str,
        backup: &RecoveryNeeds<'_>,
    ) -> Option<(&NodeName, &String, u64)> {
        let least_bytes = space_with_reserve(backup.data_bytes.unwrap_or(backup.space / OVERBOOKING_MAX));
        let nodes = self.capacity.other_nodes_by_free_memory(&self.loss.node).into_iter().rev();
        let places = nodes.filter(|node| self.can_reach_backup(node, backup_storage)).flat_map(|node| {
            self.list_restore_storages(node, least_bytes).map(move |(storage, free)| (node, storage, free))
        });
        let is_thin =
            |name: &String| self.facts.cluster.stores.get(name).is_some_and(|it| THIN_KINDS.contains(&&*it.kind));
        places.filter(|(_, storage, _)| is_thin(storage)).max_by_key(|(.., free)| *free)
    }

    pub(crate) fn can_reach_backup(&self, node: &NodeName, store: &str) -> bool {
        // With some API tokens, a backup storage appears only in the configuration and is missing from the nodes'
        // storage lists.
        let is_listed =
            self.facts.nodes.get(node).is_some_and(|row| row.storages.contains_key(storage_name_of_volume(store)));
        self.facts.cluster.stores.get(store).is_some_and(|source| source.is_available_on(node))
            && (!is_listed || node_can_use_storage(node, storage_name_of_volume(store), self.loss, self.facts))
    }

    /// The node's storage to restore to. It must have room for all of the backup's disks; one that the guest used
    /// before is preferred.
    pub(super) fn best_restore_storage(&self, node: &NodeName, bytes: u64) -> Option<&String> {
        let roomy = self.list_restore_storages(node, space_with_reserve(bytes));
        roomy.map(|(name, free)| (self.has_disk_on(name), free, name)).max().map(|(.., name)| name)
    }

    /// The node's storages that take the guest's disks and have at least that much space, with their free bytes.
    fn list_restore_storages(&self, node: &NodeName, bytes: u64) -> impl Iterator<Item = (&String, u64)> {
        let content = if self.recovery_info.kind == GuestKind::Lxc { "rootdir" } else { "images" };
        let names = self.facts.nodes.get(node).into_iter().flat_map(|row| row.storages.keys());
        names.filter_map(move |name| {
            let takes_disks = self.facts.cluster.stores.get(name)?.content.contains(content);
            let was_full = self.failed.contains(&full_storage(node, name, self.facts));
            let free = self.capacity.free_storage_bytes(node, name)?;
            (takes_disks && !self.loss.storages.contains(name) && !was_full && free >= bytes).then_some((name, free))
        })
    }

    fn has_disk_on(&self, storage: &str) -> bool {
        self.recovery_info.setup.disks.iter().any(|disk| disk.storage_name() == storage)
    }
}
