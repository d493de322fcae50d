//! Chooses the node and storage for a restore, and lists what the guest loses by it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDisk, GuestKind, storage_name_of_volume};
use pitlane_model::recovery::{DataState, RecoveryNeeds, RestorePlan};
use pitlane_model::text::words::{format_list, format_size};

use super::RestorePlanner;
use crate::recovery::adjustments::node_can_use_storage;
use crate::recovery::failed_attempts::{full_node_id, full_storage_id};

impl RestorePlanner<'_> {
    /// The node and storage to restore to. It prefers a node on which the guest starts, then a storage that the guest
    /// used before, then the most free memory.
    pub(super) fn find_target_node_and_storage(
        &self,
        backup_storage: &str,
        backup: &RecoveryNeeds<'_>,
    ) -> Option<(&NodeName, &String)> {
        let needs = self.capacity.guest_needs_after_restore(self.recovery_info, backup);
        let nodes = self.capacity.other_nodes_by_free_memory(&self.loss.node).into_iter();
        let mut best = None;
        for node in nodes.filter(|node| self.can_reach_backup(node, backup_storage)) {
            if self.failed.iter().any(|id| *id == full_node_id(node)) {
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
        let stores = &self.facts.cluster.stores;
        let content = if self.recovery_info.kind == GuestKind::Lxc { "rootdir" } else { "images" };
        let takes_disks = |name: &&String| {
            stores.get(*name).is_some_and(|one| one.content.contains(content)) && !self.loss.storages.contains(*name)
        };
        let roomy = self.facts.nodes.get(node)?.storages.keys().filter(takes_disks).filter_map(|name| {
            let free = self.capacity.free_storage_bytes(node, name).filter(|free| *free >= bytes)?;
            let was_full = self.failed.iter().any(|id| *id == full_storage_id(node, name, self.facts));
            (!was_full).then(|| (self.has_disk_on(name), free, name))
        });
        roomy.max().map(|(.., name)| name)
    }

    fn has_disk_on(&self, storage: &str) -> bool {
        self.recovery_info.setup.disks.iter().any(|disk| disk.storage_name() == storage)
    }

    /// Adds to the plan what the guest loses by a restore to `target_storage`.
    pub(super) fn add_restore_losses(&self, plan: &mut RestorePlan, node: &NodeName, target_storage: &str) {
        let setup = &self.recovery_info.setup;
        let mut lost = self.facts.lost_disks(self.recovery_info, self.loss);
        let data = plan.data;
        let is_out_of_reach = |disk: &&GuestDisk| {
            !self.recovery_info.is_disk_in_backup(disk, data)
                && !lost.contains(disk)
                && !node_can_use_storage(node, disk.storage_name(), self.loss, self.facts)
        };
        let out_of_reach: Vec<_> = setup.disks.iter().filter(is_out_of_reach).collect();
        lost.extend(out_of_reach);
        plan.without = lost
            .iter()
            .filter(|disk| !self.recovery_info.is_disk_in_backup(disk, data))
            .map(|disk| disk.key.clone())
            .collect();
        plan.notes.extend(
            setup.disks.iter().filter_map(|disk| self.describe_restored_disk(disk, lost.contains(&disk), data)),
        );
        if !setup.unused.is_empty() {
            plan.notes.push(format!("no backup has its unused volumes: {}", format_list(&setup.unused)));
        }
        if setup.has_snapshots {
            plan.notes.push("it comes back without its snapshots".to_owned());
        }
        let in_the_way = |volume: &str| {
            storage_name_of_volume(volume) == target_storage && self.facts.cluster.is_storage_shared(target_storage)
        };
        if let Some((_, volume)) = setup.cloudinit.as_ref().filter(|(_, volume)| in_the_way(volume)) {
            plan.notes.push(format!("its block frees {volume}, which the restore generates again"));
        }
        let note = if self.facts.rules.has_restore_key {
            "its settings, tags and notes go back to those of the backup; the job's log shows what differs"
        } else {
            "its settings, tags, notes and firewall rules go back to those of the backup; its block shows what differs in its configuration"
        };
        plan.notes.push(note.to_owned());
    }

    fn describe_restored_disk(&self, disk: &GuestDisk, is_lost: bool, data: DataState) -> Option<String> {
        let GuestDisk { key, volume, bytes, .. } = disk;
        let actor = if self.facts.rules.has_restore_key { "its recovery" } else { "its block" };
        if disk.backed_up && !self.recovery_info.is_disk_in_backup(disk, data) {
            return Some(if is_lost {
                format!("it comes back without {key}, which is newer than the backup")
            } else {
                format!("its {key} is newer than the backup, but intact: {actor} attaches {volume} again")
            });
        }
        let is_container = self.recovery_info.kind == GuestKind::Lxc;
        Some(match (is_lost, disk.backed_up) {
            (true, true) => return None,
            (true, false) if is_container => {
                format!("its {key} is in no backup: it comes back empty, and takes {}", format_size(*bytes))
            }
            (true, false) => format!("it comes back without {key}, which is in no backup"),
            (false, true) => {
                format!("the newest data of {key} is still in {volume}, which the restored guest does not use")
            }
            (false, false) if is_container => format!(
                "its {key} is in no backup, but intact: {actor} attaches {volume} again, and the empty volume of \
                 the restore stays unused"
            ),
            (false, false) => {
                format!("its {key} is in no backup, but intact: {actor} attaches {volume} again")
            }
        })
    }
}
