//! Says in a plan what becomes of a guest's volumes and settings in a restore.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDisk, GuestKind, storage_name_of_volume};
use pitlane_model::recovery::{BackupContent, BackupMatch, DataState, RestorePlan, VolumeFate};
use pitlane_model::text::words::{format_list, format_size};

use super::RestorePlanner;
use crate::features::recovery::plan::facts::can_node_reach_volume;

impl RestorePlanner<'_> {
    /// Adds to the plan what the guest loses by a restore to `target_storage`.
    pub(super) fn add_restore_losses(&self, plan: &mut RestorePlan, node: &NodeName, target_storage: &str) {
        let setup = &self.recovery_info.setup;
        let Some(backup) = self.recovery_info.content_of_planned_backup(plan) else { return };
        let is_reachable = |disk: &GuestDisk| can_node_reach_volume(node, &disk.volume, self.loss, self.facts);
        let destroyed = self.facts.lost_disks(self.recovery_info, self.loss);

        for (disk, fate) in self.recovery_info.volume_fates(plan, is_reachable) {
            if fate == VolumeFate::Lost {
                plan.unrecovered_disks.push(disk.key.clone());
                plan.unattached_disks.extend(is_reachable(disk).then(|| disk.key.clone()));
            }
            plan.notes.extend(self.describe_fate(disk, fate, &backup, plan.data));
            if fate != VolumeFate::Intact && !destroyed.contains(&disk) {
                plan.notes.push(format!(
                    "the newest data of {} is still in {}, which the restored guest does not use",
                    disk.key, disk.volume
                ));
            }
        }

        plan.notes.extend(self.describe_detached_volumes(&backup, plan.data));
        plan.notes.extend(self.describe_shared_paths(&backup));
        if setup.devices.is_empty() && !backup.setup.devices.is_empty() {
            plan.notes.push(format!(
                "only its backup has {}; its block removes that, and you can then start it",
                format_list(&backup.setup.devices)
            ));
        }
        plan.notes.extend(self.describe_changed_memory(&backup));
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

    fn describe_fate(
        &self,
        disk: &GuestDisk,
        fate: VolumeFate,
        backup: &BackupContent<'_>,
        data: DataState,
    ) -> Option<String> {
        let GuestDisk { key, volume, .. } = disk;
        let held = self.recovery_info.find_disk_in_backup(disk, backup, data).map(|(held, _)| held);
        let reason = match (held, disk.backed_up) {
            (None, true) if backup.has_left_out(disk) => "was left out of the backup",
            (None, true) => "is not in the backup",
            (Some(_), true) => "may be newer than the backup",
            (_, false) => "is excluded from backups",
        };

        // The restore of a container also creates the mount points whose data it lacks.
        let creates_empty = backup.kind == GuestKind::Lxc && !(backup.is_guess && disk.backed_up);
        let created = backup.setup.disks.iter().find(|other| &other.key == key && (other.backed_up || creates_empty));

        match fate {
            VolumeFate::Restored(BackupMatch::Changed) => {
                let state = held.filter(|held| &held.key != key).map_or("it was then", |held| held.key.as_str());
                Some(format!(
                    "its {key} was moved, enlarged or replaced after the backup, and comes back as {state}; if it was \
                     replaced, all data of {volume} is missing"
                ))
            }
            VolumeFate::Restored(_) | VolumeFate::Replicated => None,
            VolumeFate::Intact => {
                let actor = if self.facts.rules.has_restore_key { "its recovery" } else { "its block" };
                let displaced = match created {
                    Some(other) if other.backed_up => ", and the volume of the restore stays unused",
                    Some(_) => ", and the empty volume of the restore stays unused",
                    None => "",
                };
                Some(format!("its {key} {reason}, but intact: {actor} attaches {volume} again{displaced}"))
            }
            VolumeFate::Lost => Some(match created {
                Some(other) if other.backed_up => format!(
                    "it comes back without the data of {key} ({volume}): the backup has an earlier disk of {} in its \
                     place",
                    format_size(other.bytes)
                ),
                Some(other) => {
                    format!("its {key} {reason}: it comes back empty, and takes {}", format_size(other.bytes))
                }
                None => format!("it comes back without {key}, which {reason}"),
            }),
        }
    }

    fn describe_shared_paths(&self, backup: &BackupContent<'_>) -> Vec<String> {
        let mut notes = Vec::new();
        for (key, shared) in &self.recovery_info.setup.shared_paths {
            let source = &shared.source;
            if backup.held_disks().any(|held| &held.volume == source) {
                notes.push(format!("its {key} comes back as a copy from the backup; the newest data is in {source}"));
            } else if backup.kind == GuestKind::Qemu || !backup.setup.shared_paths.contains_key(key) {
                notes.push(format!("its {key} ({source}) is attached again if its place is free"));
            }
        }
        notes
    }

    fn describe_changed_memory(&self, backup: &BackupContent<'_>) -> Option<String> {
        let guest = self.recovery_info;
        let memory_mib = guest.memory >> 20;
        (backup.memory >> 20 != memory_mib).then(|| {
            format!(
                "its backup has {} of memory instead of {}; to change that after the restore: {} set {} --memory {memory_mib}",
                format_size(backup.memory),
                format_size(guest.memory),
                guest.kind.cli_command(),
                guest.guest
            )
        })
    }

    fn describe_detached_volumes(&self, backup: &BackupContent<'_>, data: DataState) -> Vec<String> {
        let setup = &self.recovery_info.setup;
        let found = setup.disks.iter().filter_map(|disk| self.recovery_info.find_disk_in_backup(disk, backup, data));
        let attached: Vec<_> = found.map(|(held, _)| held).chain(&setup.disks).collect();
        let is_detached = |held: &&GuestDisk| attached.iter().all(|disk| disk.key != held.key);
        let mut notes = Vec::new();
        for held in backup.held_disks().filter(is_detached).filter(|held| !setup.shared_paths.contains_key(&held.key)) {
            notes.push(format!("it comes back with {}, which was detached after the backup", held.key));
        }
        let is_missing = |volume: &&String| backup.held_disks().all(|held| &held.volume != *volume);
        let missing: Vec<_> = setup.unused.iter().filter(is_missing).collect();
        if !missing.is_empty() {
            notes.push(format!("the backup lacks its unused volumes: {}", format_list(missing)));
        }
        notes
    }
}
