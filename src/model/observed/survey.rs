//! Proxmox data that only a verdict needs: backups, replication and processors. These lists are slow, so they are read
//! at most every few minutes, only for nodes being assessed, and keep their own timestamps.
//!
//! Proxmox silently omits backups that the token may not see, so an empty list means nothing until the token's
//! privileges have been checked, unless the list has another source.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{GuestKind, NodeCapabilities};
use crate::ids::{GuestId, NodeName};
use crate::seen::Seen;
use crate::time::{Period, Time};

/// The slow readings needed for the verdict on one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeSurvey {
    pub asked_at: Time,
    /// Replication jobs of the node's guests.
    pub replicas: Seen<Vec<ReplicationJob>>,
    /// The configured storages by name. Backup storages include their backups.
    pub stores: Seen<BTreeMap<String, StorageDefinition>>,
    /// The helper and the Backup Servers have not been asked for the backups that Proxmox's API hides.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_hidden_backups: bool,
    /// The capabilities of every member that is online.
    pub machines: BTreeMap<NodeName, Seen<NodeCapabilities>>,
}

impl NodeSurvey {
    /// The node's capabilities, or `None` if its CPU flags are unknown.
    pub fn capabilities_if_cpu_flags_known(&self, node: &NodeName) -> Option<&NodeCapabilities> {
        self.machines.get(node)?.last_value().filter(|machine| !machine.flags.is_empty())
    }
}

/// A replication job.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReplicationJob {
    /// The job's ID, such as `101-0`.
    pub job: String,
    pub guest: GuestId,
    pub target: Option<NodeName>,
    pub disabled: bool,
    /// The time of the last successful run, if any.
    pub synced: Option<Time>,
    /// The number of failed runs since the last successful one.
    pub failed: u32,
    /// The error of the last failure.
    pub error: Option<String>,
    /// The longest time between two planned runs, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub interval: Option<Period>,
    #[serde(default, skip_serializing_if = "super::ReplicationRuns::is_unknown")]
    pub runs: super::ReplicationRuns,
}

impl ReplicationJob {
    /// Whether the job is enabled and its last run succeeded, so the target lacks only later changes.
    pub fn is_enabled_and_synced(&self) -> bool {
        !self.disabled && self.failed == 0 && self.synced.is_some()
    }
}

/// A configured storage, and where its data is located.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StorageDefinition {
    /// Proxmox's type: `pbs`, `nfs`, `rbd`, `dir`, …
    pub kind: String,
    /// All nodes see the same content. Otherwise each node has its own storage of this name.
    pub shared: bool,
    /// The nodes to which the storage is restricted; empty means all.
    pub nodes: BTreeSet<NodeName>,
    /// The machine that serves the storage, as configured. Several addresses are separated by commas.
    pub server: Option<String>,
    /// The underlying device or export, if known. Two storages with the same base are lost together.
    pub base: Option<String>,
    /// The backups on the storage; for a local storage, those on the assessed node. Not read if the storage is not for
    /// backups.
    pub backups: Seen<Vec<GuestBackup>>,
    /// Where `backups` comes from.
    #[serde(default, skip_serializing_if = "super::BackupListOrigin::is_proxmox_api")]
    pub origin: super::BackupListOrigin,
    /// Set if the storage is on a Proxmox Backup Server.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub datastore: Option<super::BackupDatastore>,
    /// The templates from which this cluster's jobs generate backup notes. Read only if a backup may have notes.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub notes_templates: BTreeSet<String>,
    /// The jobs that write to the storage. `None` if it is not for backups, or the jobs could not be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backup_jobs: Option<Vec<super::ScheduledBackupJob>>,
    /// The allowed content types: `images`, `rootdir`, `backup`.
    #[serde(default)]
    pub content: BTreeSet<String>,
    /// The directory of a file storage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// For ZFS: the dataset that contains the volumes.
    pub pool: Option<String>,
    /// The fingerprint of the storage's backup encryption key, or `1` if Proxmox gives no fingerprint.
    pub key: Option<String>,
    /// For LVM on iSCSI: the underlying storage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_storage: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceph: Option<super::CephStorage>,
}

impl StorageDefinition {
    pub fn may_hold_disks(&self) -> bool {
        self.content.contains("images") || self.content.contains("rootdir")
    }

    pub fn is_available_on(&self, node: &NodeName) -> bool {
        self.nodes.is_empty() || self.nodes.contains(node)
    }
}

/// A backup, as its storage lists it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct GuestBackup {
    pub guest: GuestId,
    /// When the backup started.
    pub at: Time,
    /// The size that the storage reports: that of the archive or, on a backup server, that of the disks.
    pub bytes: u64,
    /// The result of a backup server's verification; `None` if the backup was not verified.
    pub verified: Option<bool>,
    /// When the task of that verification began.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verified_at: Option<Time>,
    /// The volume ID, such as `pbs:backup/vm/101/2026-01-01T01:00:00Z`.
    #[serde(default)]
    pub volume: String,
    /// The fingerprint of the key that encrypts the backup, or `1` if Proxmox gives no fingerprint.
    pub key: Option<String>,
    /// The first line of the backup's notes, which by default is the guest's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notes: Option<String>,
}

impl GuestBackup {
    /// Converts a Backup Server's verification state to the value of `verified`.
    pub fn parse_verification_state(state: Option<&str>) -> Option<bool> {
        match state? {
            "ok" => Some(true),
            "failed" => Some(false),
            _ => None,
        }
    }

    /// Takes `verified_at` from a Backup Server's task ID, `UPID:NODE:PID:PSTART:TASK:STARTTIME:…`. It has one field more
    /// than that of Proxmox VE.
    pub fn parse_verification_time(upid: Option<&str>) -> Option<Time> {
        let seconds = i64::from_str_radix(upid?.split(':').nth(5)?, 16).ok()?;
        Time::from_second(seconds).ok()
    }

    /// Whether the backup is still running or was aborted. A backup server lists such a snapshot without a size, which
    /// Proxmox reports as 1 byte.
    pub fn is_unfinished(&self) -> bool {
        self.bytes == 1
    }

    /// The kind of guest, derived from the volume's name. An earlier guest with the same ID may have been of the other
    /// kind.
    pub fn guest_kind(&self) -> Option<GuestKind> {
        let names = [
            ("/vm/", GuestKind::Qemu),
            ("/vzdump-qemu-", GuestKind::Qemu),
            ("/ct/", GuestKind::Lxc),
            ("/vzdump-lxc-", GuestKind::Lxc),
        ];
        names.into_iter().find(|(part, _)| self.volume.contains(part)).map(|(_, kind)| kind)
    }
}
