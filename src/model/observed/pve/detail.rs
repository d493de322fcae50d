//! The details of a guest that determine whether, how and where it can migrate.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::super::{GuestRequirements, ReplicationJob, SettingNeedKind, storage_name_of_volume};
use super::{GuestLiveState, PowerState, StorageStatus};
use crate::ids::NodeName;

/// A guest's live state and configuration. A disk that is regenerated on the target (cloud-init) is left out of the
/// disk fields.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GuestDetail {
    pub live: Option<GuestLiveState>,
    pub onboot: bool,
    /// Devices and other bindings to the machine: `hostpci0`, `usb0`, a bind mount.
    pub devices: Vec<String>,
    /// The size in bytes of each volume on node-local storage, such as `local-lvm:vm-103-disk-0`.
    pub local_disks: BTreeMap<String, u64>,
    /// A CD image on local storage, or the physical drive. It blocks a migration to any target.
    pub local_cdrom: Option<String>,
    /// The drive that holds `local_cdrom`, such as `ide2`; `None` if only a snapshot refers to it.
    #[serde(default)]
    pub cdrom_drive: Option<String>,
    /// Target nodes that Proxmox rules out, with its reason. A node that is not listed may still be unsuitable.
    pub refused: BTreeMap<NodeName, String>,
    /// The local and shared storages that hold the guest's disks.
    #[serde(default)]
    pub storages: BTreeSet<String>,
    /// The total size of the disks that are included in backups.
    #[serde(default)]
    pub backup_bytes: u64,
    /// Distinguishes this guest's backups from those of another guest with the same ID.
    #[serde(default)]
    pub identity: super::super::GuestIdentity,
    #[serde(flatten)]
    pub requirements: GuestRequirements,
    /// The MAC addresses of the network cards, in lower case.
    #[serde(default)]
    pub macs: BTreeSet<String>,
    /// The IP addresses in the guest's configuration.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub addresses: BTreeSet<String>,
    /// The names of the snapshots that refer to each local volume.
    #[serde(default)]
    pub snapshots: BTreeMap<String, BTreeSet<String>>,
    /// The guest's replication jobs, read only if it has local disks.
    #[serde(default)]
    pub replicas: Vec<ReplicationJob>,
    /// Local disks that are excluded from replication.
    #[serde(default)]
    pub unreplicated: BTreeSet<String>,
    /// The guest's hook script, if it is on storage that the nodes do not share.
    #[serde(default)]
    pub hookscript: Option<String>,
    /// The bridges to which the network cards are attached.
    #[serde(default)]
    pub bridges: BTreeSet<String>,
    /// The guest's tags in lower case. They may name a customer, so they are left out of bug reports.
    #[serde(skip)]
    pub tags: BTreeSet<String>,
    /// The customer named in the guest's notes.
    #[serde(skip)]
    pub customer: Option<String>,
}

impl GuestDetail {
    /// The power state from the guest's own status if known. Otherwise it is the one from the cluster's list, which
    /// lags.
    pub fn current_power(&self, listed_power: PowerState) -> PowerState {
        self.live.as_ref().map_or(listed_power, |live| live.power)
    }

    /// Whether another node has the guest's disks, except for changes since the last replication run.
    pub fn is_replicated(&self) -> bool {
        self.replicas.iter().any(ReplicationJob::is_enabled_and_synced)
    }

    /// The volumes that a migration has to copy completely, with their sizes in bytes.
    pub fn volumes_to_copy_with_bytes(&self) -> impl Iterator<Item = (&String, u64)> {
        let there = self.is_replicated();
        let whole = move |volume: &String| !there || self.unreplicated.contains(volume);
        self.local_disks.iter().filter(move |(volume, _)| whole(volume)).map(|(volume, bytes)| (volume, *bytes))
    }

    /// Adds the detached volumes on local storage to the disks that a migration copies, with unknown size.
    pub fn add_unused_local_volumes(&mut self, storages: &BTreeMap<String, StorageStatus>) {
        for need in &self.requirements.settings {
            if let SettingNeedKind::UnusedVolume(volume) = &need.kind
                && storages.get(storage_name_of_volume(volume)).is_some_and(|storage| !storage.shared)
            {
                self.local_disks.entry(volume.clone()).or_default();
            }
        }
    }

    /// The guest starts without its unused volumes.
    pub fn has_attached_local_disk(&self) -> bool {
        let mut disks: BTreeSet<&String> = self.local_disks.keys().collect();
        for need in &self.requirements.settings {
            if let SettingNeedKind::UnusedVolume(volume) = &need.kind {
                disks.remove(volume);
            }
        }
        !disks.is_empty()
    }

    pub fn bytes_to_copy(&self) -> u64 {
        self.volumes_to_copy_with_bytes().map(|(_, bytes)| bytes).sum()
    }
}
