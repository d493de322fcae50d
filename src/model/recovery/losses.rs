//! What a recovery loses in addition to the newest data: whole disks, and changes to the guest's settings.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{DataState, GuestRecoveryInfo, GuestRestore, RestoreResult};
use crate::observed::GuestDisk;
use crate::text::words::{format_list, format_size};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecoveryLosses {
    /// The disks that are not recovered.
    pub disks: Vec<LostDisk>,
    /// The guest's settings are reverted to those in the backup.
    pub settings_reverted: bool,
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
        let lost = self.recovery_info.setup.disks.iter().filter(|disk| self.restore_plan.without.contains(&disk.key));
        RecoveryLosses {
            disks: lost.map(|disk| LostDisk { key: disk.key.clone(), bytes: disk.bytes }).collect(),
            settings_reverted: self.is_from_backup(),
        }
    }
}

impl GuestRecoveryInfo {
    /// Whether `disk` is in the backup that `data` describes. The disk must be included in backups now, and must
    /// already have been when that backup was made.
    pub fn is_disk_in_backup(&self, disk: &GuestDisk, data: DataState) -> bool {
        let lacked_at = self.history.added_disks.get(&disk.key);
        disk.backed_up && !matches!(data, DataState::AsOf(at) if lacked_at.is_some_and(|lacked| at <= *lacked))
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
        if !self.disks.is_empty() {
            write!(f, "; came back without {}", format_list(&self.disks))?;
        }
        if self.settings_reverted {
            f.write_str("; settings as in the backup")?;
        }
        Ok(())
    }
}
