//! The parts of a guest's configuration and of the backup jobs that a recovery needs.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::GuestIdentity;
use crate::ids::{GuestId, NodeName};

/// The configuration needed to recover a guest. Proxmox returns it only while the guest's node is up.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct GuestSetup {
    #[serde(default, skip_serializing_if = "GuestIdentity::is_empty")]
    pub identity: GuestIdentity,
    pub disks: Vec<GuestDisk>,
    /// The image in each CD drive.
    pub discs: BTreeMap<String, String>,
    /// The key and volume of the cloud-init drive. Proxmox regenerates its content at each start, under a fixed name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cloudinit: Option<(String, String)>,
    /// Volumes listed as `unusedN`. Backups never include them.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unused: BTreeSet<String>,
    /// The options needed to reattach each disk, such as `mp=/srv,backup=1`, by the disk's key.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub drive_options: BTreeMap<String, String>,
    /// The protection flag: Proxmox refuses to remove the guest's drives or change a container's mount points.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub protected: bool,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_snapshots: bool,
    /// Devices and paths of the node that the guest uses, such as `hostpci0` or a bind mount.
    pub devices: BTreeSet<String>,
    /// The physical disks and bind mounts that are marked as shared, by their key.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub shared_paths: BTreeMap<String, SharedPath>,
    pub hookscript: Option<String>,
    #[serde(default)]
    pub requirements: super::GuestRequirements,
    pub onboot: bool,
    pub start_order: Option<u32>,
    /// `up` of the option `startup`: how long guests of later orders wait for this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start_delay_secs: Option<u32>,
    /// `down` of the option `startup`: how long the guest may take to shut down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shutdown_secs: Option<u32>,
    /// The network options (`net0`, `ipconfig0`) with their configured values.
    pub network: BTreeMap<String, String>,
    pub tags: BTreeSet<String>,
    /// The customer named in the guest's notes.
    pub customer: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SharedPath {
    /// The device or directory on the nodes.
    pub source: String,
    /// As in [`GuestSetup::mount_path`].
    pub mount_path: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct GuestDisk {
    /// The configuration key, such as `scsi0` or `rootfs`.
    pub key: String,
    /// The volume ID, such as `tank:vm-101-disk-0`.
    pub volume: String,
    pub bytes: u64,
    pub backed_up: bool,
    /// The disk is not excluded from replication.
    pub replicated: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupJob {
    pub id: String,
    pub enabled: bool,
    pub storage: Option<String>,
    /// If set, the job backs up only guests on this node.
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

impl JobGuests {
    pub fn includes(&self, guest: GuestId, pool_of_guest: Option<&str>) -> bool {
        match self {
            Self::AllBut(excluded) => !excluded.contains(&guest),
            Self::Listed(listed) => listed.contains(&guest),
            Self::Pool(pool) => pool_of_guest == Some(pool.as_str()),
        }
    }
}

impl GuestSetup {
    /// The bytes that a restore writes: the full size of the disks, regardless of the archive's size.
    pub fn backup_bytes(&self) -> u64 {
        self.disks.iter().filter(|disk| disk.backed_up).fold(0, |sum, disk| sum.saturating_add(disk.bytes))
    }

    pub fn has_disk_with(&self, volume: &str) -> bool {
        self.disks.iter().any(|disk| disk.volume == volume)
    }

    pub fn has_mount_at(&self, path: &str) -> bool {
        self.disks.iter().any(|disk| self.mount_path(&disk.key) == Some(path))
    }

    /// The path of a container's mount point, without slashes at its ends.
    pub fn mount_path(&self, key: &str) -> Option<&str> {
        let path = self.drive_options.get(key)?.split(',').find_map(|option| option.strip_prefix("mp="))?;
        Some(path.trim_matches('/'))
    }

    /// The first key on the same bus as `key` that nothing uses; `None` if the bus is full.
    pub fn find_free_key_like(&self, key: &str) -> Option<String> {
        let bus = key.trim_end_matches(|c: char| c.is_ascii_digit());
        let slots = match bus {
            "ide" => 4,
            "sata" => 6,
            "virtio" => 16,
            "scsi" => 31,
            "mp" => 256,
            _ => return None,
        };
        let drives = self.disks.iter().map(|disk| &disk.key).chain(self.discs.keys()).chain(self.shared_paths.keys());
        let others = self.devices.iter().chain(self.cloudinit.iter().map(|(key, _)| key));
        let used: BTreeSet<&str> = drives.chain(others).filter_map(|entry| entry.split(' ').next()).collect();
        (0..slots).map(|slot| format!("{bus}{slot}")).find(|key| !used.contains(key.as_str()))
    }

    pub fn disk_storages(&self) -> BTreeSet<String> {
        self.disks.iter().map(|disk| disk.storage_name().to_owned()).collect()
    }

    /// The configured IP addresses of the network cards: `192.0.2.7/24`, `dhcp`.
    pub fn ip_addresses(&self) -> impl Iterator<Item = &str> {
        self.network_option_values("ip").chain(self.network_option_values("ip6"))
    }

    /// The values of one option (`bridge`, `ip`) across all of the guest's network cards.
    pub fn network_option_values<'a>(&'a self, option: &'a str) -> impl Iterator<Item = &'a str> {
        let parts = self.network.values().flat_map(|card| card.split(','));
        parts.filter_map(move |part| part.strip_prefix(option)?.strip_prefix('='))
    }
}

impl GuestDisk {
    /// Whether the disk holds EFI variables or TPM state. The guest can boot with a new, empty one.
    pub fn is_firmware_state(&self) -> bool {
        self.key.starts_with("efidisk") || self.key.starts_with("tpmstate")
    }

    /// A container's root disk can be neither detached nor attached.
    pub fn is_container_root(&self) -> bool {
        self.key == "rootfs"
    }

    /// The size of firmware state is ignored, because each type of storage rounds it differently.
    pub fn has_size_of(&self, other: &Self) -> bool {
        self.bytes == other.bytes || (self.is_firmware_state() && self.key == other.key)
    }

    /// Proxmox does not shrink disks.
    pub(crate) fn may_have_grown_from(&self, earlier: &Self) -> bool {
        self.has_size_of(earlier) || self.bytes > earlier.bytes
    }

    pub fn may_be_moved_from(&self, earlier: &Self) -> bool {
        self.has_size_of(earlier) && self.storage_name() != earlier.storage_name()
    }

    pub fn storage_name(&self) -> &str {
        storage_name_of_volume(&self.volume)
    }
}

/// Extracts the storage's name: `tank` from the volume `tank:vm-101-disk-0`, or `local` from the node-local
/// `local@pve2`.
pub fn storage_name_of_volume(volume: &str) -> &str {
    volume.split([':', '@']).next().unwrap_or(volume)
}
