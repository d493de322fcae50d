//! Which guards precede which step. The printed commands, the script's `Rules.pm` and the simulated script are all
//! derived from this table, and `tests/lab/restore_guards.py` gives commands and script the same cases.

use serde::Serialize;

use super::RestoreStep;

/// A check or a precaution that reads the node's present state, because a plan may be hours old when it is run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum StepGuard {
    /// Moving the file of a guest that HA manages stops the HA manager.
    NotManagedByHa,
    /// Every disk in the guest's file is one of the [`super::MovableDisks`].
    DisksMovable,
    /// If the steps include a restore, the backup's disks fit on its storage, and the backup's memory on the node.
    BackupFits,
    /// If the steps include a start, the memory in the guest's file fits on the node.
    MemoryFits,
    /// Disables all replication jobs of the guest, which would reverse direction and overwrite the old disks.
    ReplicationDisabled,
    /// Gives each restored setting that uses the node the value in the parked file, or removes it if that has none.
    /// Adds the parked file's shared physical disks and bind mounts whose key and path are free.
    HostSettingsCurrent,
    /// Whatever refers to the copy's ID would apply to the copy, or be deleted with it.
    CopyIdUnused,
}

impl RestoreStep {
    /// The guards that run before this step, in order.
    pub fn guards(&self) -> &'static [StepGuard] {
        use StepGuard::{
            BackupFits, CopyIdUnused, DisksMovable, HostSettingsCurrent, MemoryFits, NotManagedByHa,
            ReplicationDisabled,
        };
        match self {
            Self::Stop { .. } | Self::DisableReplication { .. } => &[NotManagedByHa],
            Self::ParkConfig { .. } => &[NotManagedByHa, DisksMovable, BackupFits, ReplicationDisabled],
            Self::MoveConfig { .. } => &[NotManagedByHa, DisksMovable, MemoryFits, ReplicationDisabled],
            Self::Restore { .. } => &[NotManagedByHa, BackupFits],
            Self::ShowChanges { .. } => &[HostSettingsCurrent],
            Self::Start | Self::StartCopy => &[MemoryFits],
            Self::RestoreCopy { .. } => &[BackupFits, CopyIdUnused],
            Self::AssertNodeOffline { .. }
            | Self::AssertDiskUnchanged { .. }
            | Self::FindBackup(_)
            | Self::AssertReplicaConsistent { .. }
            | Self::AssertStopped { .. }
            | Self::UnparkConfig { .. }
            | Self::ClearCloudinit { .. }
            | Self::FreeOldCloudinit { .. }
            | Self::Unlock
            | Self::DetachDisks { .. }
            | Self::AttachDisks { .. }
            | Self::ReplaceDrive { .. }
            | Self::ForgetVolume { .. }
            | Self::EjectCd { .. }
            | Self::EjectImages { .. }
            | Self::IsolateCopy
            | Self::AskAgent { .. }
            | Self::RemoveCopy
            | Self::Migrate { .. } => &[],
        }
    }

    /// The storage to which this step restores a backup, if it does.
    pub fn restore_storage(&self) -> Option<&str> {
        match self {
            Self::Restore { storage } | Self::RestoreCopy { storage } => Some(storage),
            _ => None,
        }
    }

    pub fn is_start(&self) -> bool {
        matches!(self, Self::Start | Self::StartCopy)
    }
}
