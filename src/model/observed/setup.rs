//! What a guest's configuration and the backup jobs say about bringing it back.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::GuestIdentity;
use crate::ids::{GuestId, NodeName};

/// Proxmox tells it only while the guest's node lives.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestSetup {
    #[serde(default, skip_serializing_if = "GuestIdentity::is_empty")]
    pub identity: GuestIdentity,
    pub disks: Vec<Disk>,
    /// CD drive → its image.
    pub discs: BTreeMap<String, String>,
    /// The key and the volume of its cloud-init drive. Proxmox generates the content at each start, under a fixed name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cloudinit: Option<(String, String)>,
    /// Volumes that are listed as `unusedN`. No backup has them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unused: BTreeSet<String>,
    /// A disk's key → the options that attach it again, such as `mp=/srv,backup=1`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub drive_options: BTreeMap<String, String>,
    /// Proxmox refuses to remove its drives, and to change a container's mount points.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub protected: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_snapshots: bool,
    /// Devices and paths of its node: `hostpci0`, a bind mount.
    pub devices: BTreeSet<String>,
    pub hookscript: Option<String>,
    #[serde(default)]
    pub requirements: super::Requirements,
    pub onboot: bool,
    pub start_order: Option<u32>,
    /// `net0`, `ipconfig0` → as the configuration has it.
    pub network: BTreeMap<String, String>,
    pub tags: BTreeSet<String>,
    /// The customer whom its notes name.
    pub customer: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disk {
    /// `scsi0`, `rootfs`
    pub key: String,
    /// `tank:vm-101-disk-0`
    pub volume: String,
    pub bytes: u64,
    pub backed_up: bool,
    /// Replication jobs do not leave it out.
    pub replicated: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupJob {
    pub id: String,
    pub enabled: bool,
    pub storage: Option<String>,
    /// It takes only the guests that are on this node.
    pub node: Option<NodeName>,
    pub guests: JobGuests,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobGuests {
    AllBut(BTreeSet<GuestId>),
    Listed(BTreeSet<GuestId>),
    Pool(String),
}

impl GuestSetup {
    /// What a restore writes: the whole disks, however small the archive is.
    pub fn backup_bytes(&self) -> u64 {
        self.disks.iter().filter(|disk| disk.backed_up).fold(0, |sum, disk| sum.saturating_add(disk.bytes))
    }

    pub fn storages(&self) -> BTreeSet<String> {
        self.disks.iter().map(|disk| disk.storage().to_owned()).collect()
    }

    /// Of its network cards, as configured: `192.0.2.7/24`, `dhcp`.
    pub fn addresses(&self) -> impl Iterator<Item = &str> {
        self.network_values("ip").chain(self.network_values("ip6"))
    }

    /// The values of one option (`bridge`, `ip`) of all its network cards.
    pub fn network_values<'a>(&'a self, option: &'a str) -> impl Iterator<Item = &'a str> {
        let parts = self.network.values().flat_map(|card| card.split(','));
        parts.filter_map(move |part| part.strip_prefix(option)?.strip_prefix('='))
    }
}

impl Disk {
    /// EFI variables or the state of a TPM: the guest can boot with a new, empty one.
    pub fn is_firmware_state(&self) -> bool {
        self.key.starts_with("efidisk") || self.key.starts_with("tpmstate")
    }

    pub fn storage(&self) -> &str {
        storage_of(&self.volume)
    }
}

/// `tank` of the volume `tank:vm-101-disk-0`, and `local` of `local@pve2`, which is that node's own.
pub fn storage_of(name: &str) -> &str {
    name.split([':', '@']).next().unwrap_or(name)
}
