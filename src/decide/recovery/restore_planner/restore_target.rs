//! Chooses the node and storage for a restore, and lists what the guest loses by it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDisk, GuestKind, storage_of};
use pitlane_model::recovery::{DataState, RestorePlan};
use pitlane_model::text::words::{format_list, format_size};

use super::RestorePlanner;
use crate::recovery::adjustments::has_storage;

impl RestorePlanner<'_> {
    /// Prefers a node on which the guest starts, then a storage that it used before, then the most free memory.
    pub(super) fn find_restore_target(&self, store: &str) -> Option<(&NodeName, &String)> {
        let needs = self.capacity.guest_needs_after_restore(self.will);
        let nodes = self.capacity.other_nodes_by_free_memory(&self.loss.node).into_iter();
        let mut best = None;
        for node in nodes.filter(|node| self.can_reach_backup(node, store)) {
            let Some(storage) = self.best_restore_storage(node) else { continue };
            let cannot_start = self.capacity.start_obstacle(self.will, &needs, node).is_some();
            let drawbacks = (cannot_start, !self.has_disk_on(storage));
            if drawbacks == (false, false) {
                return Some((node, storage));
            }
            if best.is_none_or(|(fewest, _)| drawbacks < fewest) {
                best = Some((drawbacks, (node, storage)));
            }
        }
        best.map(|(_, place)| place)
    }

    pub(super) fn can_reach_backup(&self, node: &NodeName, store: &str) -> bool {
        // Some tokens see a backup storage only in the configuration, and not in the nodes' lists.
        let is_listed = self.facts.nodes.get(node).is_some_and(|row| row.storages.contains_key(storage_of(store)));
        self.facts.cluster.stores.get(store).is_some_and(|source| source.is_available_on(node))
            && (!is_listed || has_storage(node, storage_of(store), self.loss, self.facts))
    }

    /// A storage must have room for the total size of the disks. One that the guest used before is preferred.
    pub(super) fn best_restore_storage(&self, node: &NodeName) -> Option<&String> {
        let (stores, bytes) = (&self.facts.cluster.stores, self.will.restore_bytes());
        let content = if self.will.kind == GuestKind::Lxc { "rootdir" } else { "images" };
        let takes_disks = |name: &&String| {
            stores.get(*name).is_some_and(|one| one.content.contains(content)) && !self.loss.storages.contains(*name)
        };
        let roomy = self.facts.nodes.get(node)?.storages.keys().filter(takes_disks).filter_map(|name| {
            let free = self.capacity.free_space(node, name).filter(|free| *free >= bytes)?;
            Some((self.has_disk_on(name), free, name))
        });
        roomy.max().map(|(.., name)| name)
    }

    fn has_disk_on(&self, storage: &str) -> bool {
        self.will.setup.disks.iter().any(|disk| disk.storage_name() == storage)
    }

    /// `to` is the storage that receives the restored disks.
    pub(super) fn add_restore_losses(&self, way: &mut RestorePlan, node: &NodeName, to: &str) {
        let (setup, mut lost) = (&self.will.setup, self.facts.lost_disks(self.will, self.loss));
        let data = way.data;
        let is_out_of_reach = |disk: &&GuestDisk| {
            !self.will.is_in_backup(disk, data)
                && !lost.contains(disk)
                && !has_storage(node, disk.storage_name(), self.loss, self.facts)
        };
        let out_of_reach: Vec<_> = setup.disks.iter().filter(is_out_of_reach).collect();
        lost.extend(out_of_reach);
        way.without =
            lost.iter().filter(|disk| !self.will.is_in_backup(disk, data)).map(|disk| disk.key.clone()).collect();
        way.notes.extend(
            setup.disks.iter().filter_map(|disk| self.describe_restored_disk(disk, lost.contains(&disk), data)),
        );
        if !setup.unused.is_empty() {
            way.notes.push(format!("no backup has its unused volumes: {}", format_list(&setup.unused)));
        }
        if setup.has_snapshots {
            way.notes.push("it comes back without its snapshots".to_owned());
        }
        let in_the_way = |volume: &str| storage_of(volume) == to && self.facts.cluster.is_shared(to);
        if let Some((_, volume)) = setup.cloudinit.as_ref().filter(|(_, volume)| in_the_way(volume)) {
            way.notes.push(format!("its block frees {volume}, which the restore generates again"));
        }
        way.notes.push(
            "its settings, tags, notes and firewall rules go back to those of the backup; its block shows what differs in its configuration"
                .to_owned(),
        );
    }

    fn describe_restored_disk(&self, disk: &GuestDisk, is_lost: bool, data: DataState) -> Option<String> {
        let GuestDisk { key, volume, bytes, .. } = disk;
        if disk.backed_up && !self.will.is_in_backup(disk, data) {
            return Some(if is_lost {
                format!("it comes back without {key}, which is newer than the backup")
            } else {
                format!("its {key} is newer than the backup, but whole: its block attaches {volume} again")
            });
        }
        let is_container = self.will.kind == GuestKind::Lxc;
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
                "its {key} is in no backup, but whole: its block attaches {volume} again, and the empty volume of the restore stays unused"
            ),
            (false, false) => {
                format!("its {key} is in no backup, but whole: its block attaches {volume} again")
            }
        })
    }
}
