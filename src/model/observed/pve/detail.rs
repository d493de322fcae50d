//! One guest in full: what decides whether it can move, how, and where to.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::{LiveState, Power};
use crate::ids::NodeName;
use crate::observed::{Replica, Requirements};

/// What its node and its configuration say. A disk that is made anew at the target (cloud-init) is none of these.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GuestDetail {
    pub live: Option<LiveState>,
    pub onboot: bool,
    /// Devices and other bindings to the machine: `hostpci0`, `usb0`, a bind mount.
    pub devices: Vec<String>,
    /// Disks on storage that only this node has, volume (`local-lvm:vm-103-disk-0`) → bytes.
    pub local_disks: BTreeMap<String, u64>,
    /// A CD image on local storage or the physical drive: blocks every migration whatever the target has.
    pub local_cdrom: Option<String>,
    /// The drive that holds it now (`ide2`); `None`: only a snapshot remembers it there.
    #[serde(default)]
    pub cdrom_drive: Option<String>,
    /// Nodes that Proxmox rules out, with its reason. Silence about a node is no promise.
    pub refused: BTreeMap<NodeName, String>,
    /// Storages under its disks, local and shared.
    #[serde(default)]
    pub storages: BTreeSet<String>,
    /// The whole size of the disks that its backups hold.
    #[serde(default)]
    pub backup_bytes: u64,
    /// Tells its backups from those of another guest with its ID.
    #[serde(default)]
    pub identity: crate::observed::GuestIdentity,
    #[serde(flatten)]
    pub requirements: Requirements,
    /// Addresses of its network cards, lower case.
    #[serde(default)]
    pub macs: BTreeSet<String>,
    /// IP addresses in its configuration.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub addresses: BTreeSet<String>,
    /// Local volumes that snapshots refer to → their names.
    #[serde(default)]
    pub snapshots: BTreeMap<String, BTreeSet<String>>,
    /// Its replication jobs. Asked for only where it has local disks.
    #[serde(default)]
    pub replicas: Vec<Replica>,
    /// Local disks that its jobs leave out.
    #[serde(default)]
    pub unreplicated: BTreeSet<String>,
    /// Its hook script, where the nodes do not share the storage that holds it.
    #[serde(default)]
    pub hookscript: Option<String>,
    /// Bridges under its network cards.
    #[serde(default)]
    pub bridges: BTreeSet<String>,
    /// In small letters. They may name a customer, so a bug report does not contain them.
    #[serde(skip)]
    pub tags: BTreeSet<String>,
    /// The customer whom its notes name.
    #[serde(skip)]
    pub customer: Option<String>,
}

impl GuestDetail {
    /// Its own status before the cluster's list, which lags.
    pub fn power(&self, listed: Power) -> Power {
        self.live.as_ref().map_or(listed, |live| live.power)
    }

    /// Its disks lie on another node already, up to what changed since the last run of the job.
    pub fn replicated(&self) -> bool {
        self.replicas.iter().any(Replica::current)
    }

    /// Disks that a move has to copy whole, volume → bytes.
    pub fn to_copy(&self) -> impl Iterator<Item = (&String, u64)> {
        let there = self.replicated();
        let whole = move |volume: &String| !there || self.unreplicated.contains(volume);
        self.local_disks
            .iter()
            .filter(move |(volume, _)| whole(volume))
            .map(|(volume, bytes)| (volume, *bytes))
    }

    pub fn bytes_to_copy(&self) -> u64 {
        self.to_copy().map(|(_, bytes)| bytes).sum()
    }
}
