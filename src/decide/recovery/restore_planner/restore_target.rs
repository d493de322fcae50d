//! Chooses the node and storage for a restore, and lists what the guest loses by it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDisk, GuestKind, storage_of};
use pitlane_model::recovery::{DataState, RestorePlan};
use pitlane_model::words::{format_list, format_size};

use super::RestorePlanner;
use crate::recovery::adjustments::has_storage;

impl RestorePlanner<'_> {
    /// A storage must have room for the total size of the disks. One that the guest used before is preferred.
    pub(super) fn find_restore_target(&self, store: &str) -> Option<(&NodeName, &String)> {
        let stores = &self.facts.cluster.stores;
        let (source, before, bytes) = (stores.get(store)?, self.will.setup.disk_storages(), self.will.restore_bytes());
        let content = if self.will.kind == GuestKind::Lxc { "rootdir" } else { "images" };
        let takes_disks = |name: &&String| {
            stores.get(*name).is_some_and(|one| one.content.contains(content)) && !self.loss.storages.contains(*name)
        };
        // Some tokens see a backup storage only in the configuration, and not in the nodes' lists.
        let reaches_backup = |node: &&NodeName| {
            let is_listed = self.facts.nodes.get(*node).is_some_and(|row| row.storages.contains_key(storage_of(store)));
            source.is_available_on(node) && (!is_listed || has_storage(node, storage_of(store), self.loss, self.facts))
        };
        let places =
            self.capacity.other_nodes_by_free_memory(&self.loss.node).into_iter().filter(reaches_backup).filter_map(
                |node| {
                    let names = self.facts.nodes.get(node)?.storages.keys().filter(takes_disks);
                    let roomy = names.filter_map(|name| {
                        Some((
                            before.contains(name),
                            self.capacity.free_space(node, name).filter(|free| *free >= bytes)?,
                            name,
                        ))
                    });
                    roomy.max().map(|(.., name)| (node, name))
                },
            );
        places.min_by_key(|(node, name)| {
            (self.capacity.obstacle_after_restore(self.will, node).is_some(), !before.contains(*name))
        })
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
