//! What a backup holds, according to the guest configuration that is stored in it. The guest may have changed since.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use super::{BackupCopy, DataState, GuestRecoveryInfo, GuestRestore, RestoreMethod, RestorePlan};
use crate::observed::{GuestDisk, GuestKind, GuestSetup};
use crate::time::Time;

/// The guest as it was when a backup was made.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct BackupDescription {
    pub name: String,
    pub memory: u64,
    /// A disk's `volume` is the one that was backed up, and `backed_up` says whether this backup holds its data.
    pub setup: GuestSetup,
}

/// Why a backup, or every backup on a storage, could not be read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DescriptionFailure {
    pub reason: String,
    /// How many attempts in a row have failed.
    pub attempts: u32,
    pub failed_at: Time,
    /// The backup server has refused the nodes' login for this backup, so it would refuse a restore too.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_denied: bool,
}

impl DescriptionFailure {
    /// Whether an error of a node's backup client says that the Backup Server does not let it read the backup.
    pub fn is_denial(error: &str) -> bool {
        ["backup owner check failed", "no permissions on /datastore"].iter().any(|part| error.contains(part))
    }
}

/// The content of one backup, as far as it is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackupContent<'a> {
    pub kind: GuestKind,
    /// Empty if the configuration has none.
    pub name: &'a str,
    pub memory: u64,
    /// As in [`BackupDescription::setup`].
    pub setup: Cow<'a, GuestSetup>,
    /// The backup has not been read, so the guest's saved configuration stands in for it.
    pub is_guess: bool,
}

impl BackupContent<'_> {
    /// The disks whose data is in the backup.
    pub fn held_disks(&self) -> impl Iterator<Item = &GuestDisk> {
        self.setup.disks.iter().filter(|disk| disk.backed_up)
    }

    /// Proxmox leaves out the EFI disk of a VM that does not boot with OVMF.
    pub fn has_skipped_efi_disk(&self, disk: &GuestDisk) -> bool {
        disk.key.starts_with("efidisk") && self.has_left_out(disk)
    }

    /// Whether the guest had a disk under this key, and the backup is known to lack its data.
    pub fn has_left_out(&self, disk: &GuestDisk) -> bool {
        !self.is_guess && self.setup.disks.iter().any(|saved| saved.key == disk.key && !saved.backed_up)
    }

    /// The storage space that a restore needs. A container's mount points that the backup does not hold are also
    /// created, empty and at full size.
    pub fn restore_bytes(&self) -> u64 {
        let created = self.setup.disks.iter().filter(|disk| disk.backed_up || self.kind == GuestKind::Lxc);
        created.fold(0, |sum, disk| sum.saturating_add(disk.bytes))
    }
}

impl GuestRecoveryInfo {
    /// The content of the backup with this volume ID, which is `None` if backups cannot be listed. `data` is the
    /// backup's time: a guess does not count on disks that were added later.
    pub fn backup_content(&self, volume: Option<&str>, data: DataState) -> BackupContent<'_> {
        if let Some(BackupDescription { name, memory, setup }) = volume.and_then(|volume| self.descriptions.get(volume))
        {
            return BackupContent {
                kind: self.kind,
                name,
                memory: *memory,
                setup: Cow::Borrowed(setup),
                is_guess: false,
            };
        }
        let mut setup = Cow::Borrowed(&self.setup);
        for (index, disk) in self.setup.disks.iter().enumerate() {
            if disk.backed_up && self.was_disk_added_after(disk, data) {
                setup.to_mut().disks[index].backed_up = false;
            }
        }
        BackupContent { kind: self.kind, name: &self.name, memory: self.memory, setup, is_guess: true }
    }

    pub fn content_of_listed_backup(&self, copy: &BackupCopy) -> BackupContent<'_> {
        self.backup_content(Some(&copy.backup.volume), DataState::AsOf(copy.backup.at))
    }

    /// `None` if the plan restores no backup.
    pub fn content_of_planned_backup(&self, plan: &RestorePlan) -> Option<BackupContent<'_>> {
        let RestoreMethod::Restore { volume, .. } = &plan.way else { return None };
        Some(self.backup_content(volume.as_deref(), plan.data))
    }

    fn was_disk_added_after(&self, disk: &GuestDisk, data: DataState) -> bool {
        let DataState::AsOf(backup_at) = data else { return false };
        self.history.added_disks.get(&disk.key).is_some_and(|lacked_at| backup_at <= *lacked_at)
    }
}

impl GuestRestore {
    /// The content of the backup that is or was restored. The outage keeps it when the backup is pruned.
    pub fn backup_content(&self) -> Option<BackupContent<'_>> {
        self.recovery_info.content_of_planned_backup(&self.restore_plan)
    }
}
