//! The steps that bring a guest back or test its backup. `decide` lists them once; they are then either printed as a
//! block of shell commands or sent to the script `pitlane-restore`, which has one action for each.
//!
//! A step never names a guest. It acts on the guest of its job, or in a restore test on the copy. The JSON form is the
//! script's input, so names and fields must not change.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::time::Time;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum RestoreStep {
    /// Fails unless the cluster lists the node as offline.
    AssertNodeOffline {
        node: NodeName,
    },
    /// Fails unless the guest's configuration file in the directory of `node` still has the volume under this key.
    AssertDiskUnchanged {
        node: NodeName,
        key: String,
        volume: String,
    },
    FindBackup(BackupSearch),
    /// Fails unless all ZFS datasets have the same newest snapshot of the replication job.
    AssertReplicaConsistent {
        job: String,
        datasets: Vec<String>,
    },
    /// Stops the guest. Its result is unreliable and ignored, so `AssertStopped` follows.
    Stop {
        node: NodeName,
    },
    AssertStopped {
        node: NodeName,
    },
    DisableReplication {
        job: String,
    },
    /// Renames `ID.conf` in the directory of `node` to `ID.conf.parked-SUFFIX`, which frees the ID.
    ParkConfig {
        node: NodeName,
        suffix: String,
    },
    /// Undoes `ParkConfig`.
    UnparkConfig {
        node: NodeName,
        suffix: String,
    },
    MoveConfig {
        from: NodeName,
        to: NodeName,
    },
    /// A restore fails if the storage has a cloud-init drive with the guest's ID. The printed commands free that drive.
    /// The script fails and names the drive.
    ClearCloudinit {
        storage: String,
    },
    /// Frees the generated cloud-init drive that a guest of another node has left on this node's local storage.
    FreeOldCloudinit {
        storage: String,
    },
    /// Restores the backup that `FindBackup` found, under the guest's own ID, which must be free.
    Restore {
        storage: String,
    },
    Unlock,
    /// Removes the keys from the configuration. Their volumes become unused, and are not freed. `protected` says that the
    /// guest was protected before the failure, and has to be so afterwards.
    DetachDisks {
        keys: Vec<String>,
        protected: bool,
    },
    AttachDisks {
        disks: Vec<DiskEntry>,
        protected: bool,
    },
    /// Replaces an EFI, TPM or cloud-init drive with a newly made one, if the key still has `old_volume`.
    ReplaceDrive {
        old_volume: String,
        new: DiskEntry,
    },
    /// Deletes the volume's `unused` line from the configuration file, without freeing the volume.
    ForgetVolume {
        volume: String,
    },
    EjectCd {
        key: String,
    },
    /// Empties a VM's CD drives, except the cloud-init drive and those with a `kept` image.
    EjectImages {
        kept: Vec<String>,
    },
    /// Prints how the configuration differs from the oldest file that was parked in the outage. The suffixes of those
    /// files begin with `outage` and a hyphen. `parked_on` is given if there is only one, whose suffix ends with `-0`.
    ShowChanges {
        outage: String,
        parked_on: Option<NodeName>,
    },
    Start,
    /// Restores the backup that `FindBackup` found under the ID of the copy.
    RestoreCopy {
        storage: String,
    },
    /// Removes from the copy everything through which it could affect production.
    IsolateCopy,
    /// Reads the copy's configuration back, and starts the copy only if it is isolated.
    StartCopy,
    /// Waits this long at most for the copy's guest agent, or for a command to run in a container. Silence is no failure.
    AskAgent {
        seconds: u64,
    },
    /// Stops and destroys the copy.
    RemoveCopy,
    /// Moves a recovered guest back to its original node. `storages` maps storages that this node lacks to others.
    Migrate {
        to: NodeName,
        how: MigrationMode,
        storages: BTreeMap<String, String>,
    },
}

/// Which backup to restore. The search fails if the storage does not list it, or if it is another guest's.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupSearch {
    pub storage: String,
    /// `None` takes the newest finished backup that has not failed verification and meets the other conditions.
    pub volume: Option<String>,
    /// The backup's configuration must contain one of these UUIDs or MAC addresses, in any case. Empty: no check.
    pub identifiers: Vec<String>,
    /// Applies only if `volume` is `None`.
    pub not_before: Option<Time>,
    /// The backups that have failed a restore test, and are taken only if no other fits. Applies only if `volume` is
    /// `None`. The adapter leaves this out for a script that does not know it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub avoided: Vec<String>,
}

/// A line of a guest's configuration: `key: volume,options`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskEntry {
    pub key: String,
    /// For a drive that is to be made: `STORAGE:1` or `STORAGE:cloudinit`.
    pub volume: String,
    pub options: Option<String>,
}

impl DiskEntry {
    /// What follows the key in the file: `volume,options`.
    pub fn to_config_value(&self) -> String {
        format!("{},{}", self.volume, self.options.as_deref().unwrap_or_default())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MigrationMode {
    Offline,
    Online,
    OnlineWithLocalDisks,
    /// A running container is shut down, moved and started.
    Restart,
}
