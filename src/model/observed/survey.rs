//! What only a judgement needs of Proxmox: backups, replication, processors. Slow lists, so they are read for nodes
//! that are judged, every few minutes at most, and keep the time at which they were true.
//!
//! Backups that the token may not see are left out of Proxmox's lists in silence: an empty list here means nothing
//! before the token's rights were looked at.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::GuestKind;
use crate::ids::{GuestId, NodeName};
use crate::seen::{Seen, Trouble};
use crate::time::Time;

/// One survey for one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Survey {
    pub asked_at: Time,
    /// Replication jobs of the node's guests.
    pub replicas: Seen<Vec<Replica>>,
    /// Storages by name, as configured; those for backups with what lies on them.
    pub stores: Seen<BTreeMap<String, Store>>,
    /// Every member that is online.
    pub machines: BTreeMap<NodeName, Seen<Machine>>,
}

impl Survey {
    /// `None`: the features of that node's processor cannot be seen.
    pub fn processor(&self, node: &NodeName) -> Option<&Machine> {
        self.machines.get(node)?.any_age().filter(|machine| !machine.flags.is_empty())
    }
}

/// A replication job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Replica {
    /// `101-0`
    pub job: String,
    pub guest: GuestId,
    pub target: Option<NodeName>,
    pub disabled: bool,
    /// The last run that ended well; `None`: never.
    pub synced: Option<Time>,
    /// Runs that failed since then.
    pub failed: u32,
    /// The error of the last failure.
    pub error: Option<String>,
}

impl Replica {
    /// The last run ended well: only what changed since is missing at the target.
    pub fn current(&self) -> bool {
        !self.disabled && self.failed == 0 && self.synced.is_some()
    }
}

/// A storage, and where what it holds lies.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Store {
    /// Proxmox's type: `pbs`, `nfs`, `rbd`, `dir`, …
    pub kind: String,
    /// All nodes see the same. Otherwise each has its own of that name.
    pub shared: bool,
    /// Only there; empty: everywhere.
    pub nodes: BTreeSet<NodeName>,
    /// The machine that serves it, as configured.
    pub server: Option<String>,
    /// What it lies on, where that is known. Two storages on one thing are lost together.
    pub base: Option<String>,
    /// Of a storage that is not shared: what the judged node's own holds. Not asked: it is not for backups.
    pub backups: Seen<Vec<Backup>>,
    /// From which this cluster's jobs make the notes of its backups. Read only where a backup has notes.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub notes_templates: BTreeSet<String>,
    /// What it may hold: `images`, `rootdir`, `backup`.
    #[serde(default)]
    pub content: BTreeSet<String>,
    /// Of ZFS: the dataset under its volumes.
    pub pool: Option<String>,
    /// The fingerprint of its key for backups, or `1`.
    pub key: Option<String>,
    /// Of LVM on iSCSI: the storage under it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub on_storage: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ceph: Option<super::CephStorage>,
}

impl Store {
    pub fn holds_disks(&self) -> bool {
        self.content.contains("images") || self.content.contains("rootdir")
    }

    pub fn is_on(&self, node: &NodeName) -> bool {
        self.nodes.is_empty() || self.nodes.contains(node)
    }
}

/// A backup, as its storage lists it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backup {
    pub guest: GuestId,
    /// When it began.
    pub at: Time,
    /// As the storage counts: an archive's own size, or on a backup server that of the disks.
    pub bytes: u64,
    /// A backup server's verification; `None` where it was not verified.
    pub verified: Option<bool>,
    /// `pbs:backup/vm/101/2026-01-01T01:00:00Z`
    #[serde(default)]
    pub volume: String,
    /// The fingerprint of the key that encrypts it, or `1`.
    pub key: Option<String>,
    /// Their first line: by default the guest's name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub notes: Option<String>,
}

impl Backup {
    /// A backup server lists a snapshot that is still written, or was cut off, without a size. Proxmox turns that into 1.
    pub fn is_unfinished(&self) -> bool {
        self.bytes == 1
    }

    /// By its name. An earlier guest with the same ID may have been of the other kind.
    pub fn kind(&self) -> Option<GuestKind> {
        let names = [
            ("/vm/", GuestKind::Qemu),
            ("/vzdump-qemu-", GuestKind::Qemu),
            ("/ct/", GuestKind::Lxc),
            ("/vzdump-lxc-", GuestKind::Lxc),
        ];
        names.into_iter().find(|(part, _)| self.volume.contains(part)).map(|(_, kind)| kind)
    }
}

/// What a guest meets on a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Machine {
    pub model: String,
    /// The processor's features, as Linux names them.
    pub flags: BTreeSet<String>,
    /// `9.2.11`
    pub version: String,
    /// Machine revisions that it can run (`pc-q35-11.0+pve1`). Empty: they cannot be seen.
    #[serde(default)]
    pub revisions: BTreeSet<String>,
    /// Bridges and virtual networks, as far as the token may see them.
    #[serde(default)]
    pub bridges: BTreeSet<String>,
    /// Storages that the node itself called inactive.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub storages_down: BTreeSet<String>,
    /// It did not say so in time, as happens with a mount that hangs.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub storages_hang: bool,
}

impl Machine {
    /// A token or a version that cannot list storages leaves what was known.
    pub fn update_storages(&mut self, down: Result<BTreeSet<String>, Trouble>) {
        self.storages_hang = matches!(down, Err(Trouble::TooSlow(_)));
        if let Ok(down) = down {
            self.storages_down = down;
        }
    }
}
