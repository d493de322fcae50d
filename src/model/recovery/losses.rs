//! What a way back loses besides the newest data: whole disks, and changes to the guest's settings.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{DataState, LineEnd, PlanLine, Will};
use crate::observed::Disk;
use crate::words::{list, size};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecoveryLosses {
    /// The guest comes back without these.
    pub disks: Vec<LostDisk>,
    /// It comes back with the settings that it had at its backup.
    pub settings_reverted: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostDisk {
    /// `scsi1`
    pub key: String,
    pub bytes: u64,
}

impl RecoveryLosses {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl PlanLine {
    /// Empty where the guest did not come back by the planned way.
    pub fn losses(&self) -> RecoveryLosses {
        if self.by_hand() || matches!(self.end, Some((LineEnd::AtHome | LineEnd::Skipped, _))) {
            return RecoveryLosses::default();
        }
        let lost = self.will.setup.disks.iter().filter(|disk| self.way.without.contains(&disk.key));
        RecoveryLosses {
            disks: lost.map(|disk| LostDisk { key: disk.key.clone(), bytes: disk.bytes }).collect(),
            settings_reverted: self.is_restore(),
        }
    }
}

impl Will {
    /// Whether the backup with this data has the disk: backups take it, and did so at that time.
    pub fn is_in_backup(&self, disk: &Disk, data: DataState) -> bool {
        let lacked_at = self.history.added_disks.get(&disk.key);
        disk.backed_up
            && !matches!(data, DataState::AsOf(at) if lacked_at.is_some_and(|lacked| at <= *lacked))
    }
}

impl fmt::Display for LostDisk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.key, size(self.bytes))
    }
}

/// Continues "lost: up to 9h".
impl fmt::Display for RecoveryLosses {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.disks.is_empty() {
            write!(f, "; came back without {}", list(&self.disks))?;
        }
        if self.settings_reverted {
            f.write_str("; settings as in the backup")?;
        }
        Ok(())
    }
}
