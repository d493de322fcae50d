//! What becomes of each of a guest's disks in a recovery. Status, plan, steps, letters and the list of old volumes all
//! follow from it.
//!
//! Proxmox gives a volume no identity: a move renames it, and a new volume takes the first free name. So a backup's
//! disk is recognized by key, name and size, and by what pitlane has seen of the guest since.

#[cfg(test)]
mod tests;

use std::time::Duration;

use super::{BackupContent, DataState, GuestRecoveryInfo, RestoreMethod, RestorePlan, VolumeOrigin};
use crate::observed::{GuestDisk, GuestKind, GuestSetup};
use crate::time::age_at;

/// The longest usual time between two readings of a guest's configuration: an hour, and one poll of the backups.
const READING_GAP_MAX: Duration = Duration::from_secs(75 * 60);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VolumeFate {
    Restored(BackupMatch),
    Replicated,
    /// The recovered guest uses the volume itself.
    Intact,
    /// The recovered guest has none of its data.
    Lost,
}

/// How sure it is that a disk in a backup is an earlier state of a volume.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BackupMatch {
    Certain,
    /// The backup has not been read.
    Guessed,
    /// The disk seems to have been moved or enlarged since, but a new disk in its place would look the same.
    Changed,
}

impl VolumeFate {
    /// Whether the old volume may be offered for deletion.
    pub fn is_outdated(self) -> bool {
        self == Self::Restored(BackupMatch::Certain)
    }
}

impl GuestRecoveryInfo {
    /// The fate of each disk under `plan`. `is_reachable` says whether the plan's target can use the disk's own volume.
    /// A disk that the plan has given up stays lost.
    pub fn volume_fates(
        &self,
        plan: &RestorePlan,
        is_reachable: impl Fn(&GuestDisk) -> bool,
    ) -> Vec<(&GuestDisk, VolumeFate)> {
        let backup = self.content_of_planned_backup(plan);
        let fate_of = |disk: &GuestDisk| match (&backup, &plan.way) {
            _ if plan.unrecovered_disks.contains(&disk.key) => VolumeFate::Lost,
            (Some(backup), _) => self.fate_in_restore(disk, backup, plan.data, is_reachable(disk)),
            _ if is_reachable(disk) => VolumeFate::Intact,
            (_, RestoreMethod::Replica { .. } | RestoreMethod::Ha) if disk.replicated => VolumeFate::Replicated,
            _ => VolumeFate::Lost,
        };
        self.setup.disks.iter().map(|disk| (disk, fate_of(disk))).collect()
    }

    /// The disk of `backup` that holds an earlier state of `disk`, under whatever key. `data` is the backup's time.
    pub fn find_disk_in_backup<'b>(
        &self,
        disk: &GuestDisk,
        backup: &'b BackupContent<'_>,
        data: DataState,
    ) -> Option<(&'b GuestDisk, BackupMatch)> {
        let origin = self.history.volume_origins.get(&disk.volume).filter(|origin| origin.is_later_than(data));
        let under_key = backup.held_disks().find(|held| held.key == disk.key);
        if backup.is_guess {
            let is_moved = matches!(origin, Some(VolumeOrigin::Moved(_)));
            return Some((under_key?, if is_moved { BackupMatch::Changed } else { BackupMatch::Guessed }));
        }
        match origin {
            Some(VolumeOrigin::Created(_)) => return None,
            Some(VolumeOrigin::Moved(_)) => {
                let held = under_key.filter(|held| disk.may_have_grown_from(held))?;
                return Some((held, BackupMatch::Changed));
            }
            None => {}
        }
        if let Some(before) = self.setup.find_disk_before_renumbering(disk, &backup.setup) {
            return before.backed_up.then_some((before, BackupMatch::Changed));
        }
        if let Some(held) = backup.held_disks().find(|held| held.volume == disk.volume) {
            if held.key != disk.key && !self.may_be_reattached(disk, held, &backup.setup) {
                return None;
            }
            // In another place, it may be a new disk that took the name after the old one was moved or deleted.
            let is_in_place = held.key == disk.key && !self.has_other_mount_path(disk, backup);
            let is_certain = is_in_place && disk.has_size_of(held) && !self.may_be_of_predecessor(backup, data);
            let found = if is_certain { BackupMatch::Certain } else { BackupMatch::Changed };
            return disk.may_have_grown_from(held).then_some((held, found));
        }
        let held = under_key?;
        let is_another_disk = self.setup.has_disk_with(&held.volume) || backup.setup.has_disk_with(&disk.volume);
        (!is_another_disk && disk.may_be_moved_from(held)).then_some((held, BackupMatch::Changed))
    }

    /// Whether `disk` may be `held` under another key, and has not only inherited the name of its volume.
    fn may_be_reattached(&self, disk: &GuestDisk, held: &GuestDisk, saved: &GuestSetup) -> bool {
        let mut renumbered =
            self.setup.disks.iter().filter_map(|own| self.setup.find_disk_before_renumbering(own, saved));
        let is_another_disk = renumbered.any(|before| before.key == held.key);
        let is_key_new = saved.disks.iter().all(|before| before.key != disk.key);
        !is_another_disk && !held.is_firmware_state() && (is_key_new || disk.has_size_of(held))
    }

    /// An operator may choose such a backup. An earlier guest with the same ID had the same volume names.
    fn may_be_of_predecessor(&self, backup: &BackupContent<'_>, data: DataState) -> bool {
        let is_older_than_guest =
            matches!(data, DataState::AsOf(backup_at) if Some(backup_at) < self.history.absent_at);
        let own = &self.setup.identity;
        let saved = &backup.setup.identity;
        let mut names = self.history.former_names.iter().chain([&self.name]);
        let has_other_name = !backup.name.is_empty() && names.all(|name| name != backup.name);
        own.is_same_guest(saved) == Some(false)
            || own.uuid_or_macs().is_empty() != saved.uuid_or_macs().is_empty()
            || (has_other_name && own.uuid.is_none())
            || (is_older_than_guest && self.history.predecessor.is_some())
    }

    fn fate_in_restore(
        &self,
        disk: &GuestDisk,
        backup: &BackupContent<'_>,
        data: DataState,
        is_reachable: bool,
    ) -> VolumeFate {
        let can_attach = || is_reachable && self.can_attach_after_restore(disk, backup, data);
        let Some((held, found)) = self.find_disk_in_backup(disk, backup, data) else {
            return if can_attach() { VolumeFate::Intact } else { VolumeFate::Lost };
        };
        let is_own_volume_better = match found {
            // Who excludes a disk from backups does not expect a restore to roll it back.
            BackupMatch::Certain => !disk.backed_up,
            BackupMatch::Guessed => self.may_have_been_added_after(disk, data),
            BackupMatch::Changed => !disk.backed_up && held.key == disk.key && self.has_other_mount_path(disk, backup),
        };
        if is_own_volume_better && can_attach() { VolumeFate::Intact } else { VolumeFate::Restored(found) }
    }

    /// A volume is attached under its own key, where it must not displace the restored data of another disk.
    fn can_attach_after_restore(&self, disk: &GuestDisk, backup: &BackupContent<'_>, data: DataState) -> bool {
        let lacks_mount_path = self.kind == GuestKind::Lxc && !self.setup.drive_options.contains_key(&disk.key);
        !disk.is_container_root() && !lacks_mount_path && !self.would_displace_restored_disk(disk, backup, data)
    }

    /// Whether the backup has another of the guest's disks under the key of `disk`, or at its mount path.
    pub fn would_displace_restored_disk(&self, disk: &GuestDisk, backup: &BackupContent<'_>, data: DataState) -> bool {
        let others = self.setup.disks.iter().filter(|other| other.key != disk.key);
        let mut restored = others.filter_map(|other| self.find_disk_in_backup(other, backup, data));
        restored.any(|(held, _)| held.key == disk.key || self.has_same_mount_path(disk, held, &backup.setup))
    }

    /// The keys of the mount points of `restored` that would share their path with one of the `attached` disks.
    pub fn find_mounts_in_the_way(&self, attached: &[&GuestDisk], restored: &GuestSetup) -> Vec<String> {
        let remaining = restored.disks.iter().filter(|mount| attached.iter().all(|disk| disk.key != mount.key));
        remaining
            .filter(|mount| attached.iter().any(|disk| self.has_same_mount_path(disk, mount, restored)))
            .map(|mount| mount.key.clone())
            .collect()
    }

    /// The key of a shared path whose key or mount path a restore gives to another volume.
    pub fn find_displaced_shared_path(&self, restored: &GuestSetup) -> Option<&String> {
        let created = || restored.disks.iter().filter(|disk| disk.backed_up || self.kind == GuestKind::Lxc);
        self.setup.shared_paths.iter().find_map(|(key, shared)| {
            let is_key_taken = created().any(|disk| disk.key == *key && disk.volume != shared.source);
            let is_path_taken = shared.mount_path.as_deref().is_some_and(|path| restored.has_mount_at(path));
            (is_key_taken || is_path_taken).then_some(key)
        })
    }

    fn has_other_mount_path(&self, disk: &GuestDisk, backup: &BackupContent<'_>) -> bool {
        self.setup
            .mount_path(&disk.key)
            .zip(backup.setup.mount_path(&disk.key))
            .is_some_and(|(own, saved)| own != saved)
    }

    fn has_same_mount_path(&self, disk: &GuestDisk, mount: &GuestDisk, restored: &GuestSetup) -> bool {
        self.setup.mount_path(&disk.key).is_some_and(|path| restored.mount_path(&mount.key) == Some(path))
    }

    /// Whether the backup may be from between the last reading without the disk and the first one with it.
    fn may_have_been_added_after(&self, disk: &GuestDisk, data: DataState) -> bool {
        let Some(lacked_at) = self.history.added_disks.get(&disk.key) else { return false };
        matches!(data, DataState::AsOf(backup_at) if age_at(backup_at, *lacked_at) < READING_GAP_MAX)
    }
}
