//! What a recovery loses in addition to the newest data: whole disks, and changes to the guest's settings.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{BackupCopy, BackupMatch, DataState, GuestRestore, RestoreResult, VolumeFate};
use crate::observed::GuestDisk;
use crate::text::words::{format_list, format_size};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecoveryLosses {
    /// The disks that are not recovered.
    pub disks: Vec<LostDisk>,
    /// The keys of those among `disks` that a backup still holds.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub restorable_disks: Vec<String>,
    /// The keys of those among `disks` whose volume is intact.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unattached_disks: Vec<String>,
    /// The keys of the restored disks that may have been replaced after the backup.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub changed_disks: Vec<String>,
    /// The guest's settings are reverted to those in the backup.
    pub settings_reverted: bool,
    /// A person restored the guest, and may have taken an older backup than planned.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_backup_unconfirmed: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostDisk {
    /// The disk's configuration key, such as `scsi1`.
    pub key: String,
    pub bytes: u64,
}

impl RecoveryLosses {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl GuestRestore {
    /// What the recovery loses. Empty if the guest was not recovered by the planned method.
    pub fn recovery_losses(&self) -> RecoveryLosses {
        if self.was_recovered_manually()
            || matches!(self.progress.result(), Some(RestoreResult::AtHome | RestoreResult::Skipped))
        {
            return RecoveryLosses::default();
        }
        let mut losses = RecoveryLosses {
            settings_reverted: self.is_from_backup(),
            is_backup_unconfirmed: self.is_backup_unconfirmed(),
            unattached_disks: self.restore_plan.unattached_disks.clone(),
            ..RecoveryLosses::default()
        };
        // The plan has given up the disks that are out of reach and in no copy.
        for (disk, fate) in self.recovery_info.volume_fates(&self.restore_plan, |_| true) {
            if fate == VolumeFate::Lost {
                losses.disks.push(LostDisk { key: disk.key.clone(), bytes: disk.bytes });
                if self.restore_plan.intact_at_home.contains(&disk.key) {
                    losses.unattached_disks.push(disk.key.clone());
                }
                losses.restorable_disks.extend(self.find_backup_of_lost_disk(disk).map(|_| disk.key.clone()));
            } else if fate == VolumeFate::Restored(BackupMatch::Changed) {
                losses.changed_disks.push(disk.key.clone());
            }
        }
        losses
    }

    /// Whether a person has restored the guest and had an older backup at hand. A restored configuration does not name
    /// its backup.
    pub fn is_backup_unconfirmed(&self) -> bool {
        let DataState::AsOf(planned_at) = self.data_state_after_recovery() else { return false };
        self.is_from_backup()
            && self.recovered_at().is_some()
            && !self.execution.was_placed_by_job
            && self.recovery_info.backups.iter().any(|copy| copy.backup.at < planned_at)
    }

    /// The backup from which a person could restore a disk that the plan gives up.
    pub fn find_backup_of_lost_disk(&self, disk: &GuestDisk) -> Option<&BackupCopy> {
        let volume = self.restore_plan.backups_of_lost_disks.get(&disk.key)?;
        self.recovery_info.backups.iter().find(|copy| copy.backup.volume == *volume)
    }
}

impl fmt::Display for LostDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.key, format_size(self.bytes))
    }
}

/// Formats the losses as a suffix for a text such as "lost: up to 9h".
impl fmt::Display for RecoveryLosses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_backup_unconfirmed {
            f.write_str(" if the planned backup was restored")?;
        }
        if !self.disks.is_empty() {
            write!(f, "; came back without {}", format_list(&self.disks))?;
        }
        if !self.changed_disks.is_empty() {
            write!(f, "; {} changed after the backup", format_list(&self.changed_disks))?;
        }
        if self.settings_reverted {
            f.write_str("; settings as in the backup")?;
        }
        Ok(())
    }
}
