//! The state of a guest's volumes: protection, unused volumes, missing volumes, and leftover cloud-init drives. It
//! decides whether the guest can start and migrate after a person has restored it or moved its configuration.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestDisk;
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::SimGuest;
use super::guest_disks::SimDiskData;

pub const CLOUDINIT_DRIVE: &str = "ide3";

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct SimGuestVolumes {
    pub protected: bool,
    /// The configuration key of a volume, such as `efidisk0`. Volumes that are not listed here get their key from the
    /// order of the disks.
    pub keys: BTreeMap<String, String>,
    /// The `backup` option of each volume that sets it.
    pub backup: BTreeMap<String, bool>,
    pub unused: BTreeSet<String>,
    /// Volumes that the guest's configuration names, but that its node does not have.
    pub missing: BTreeSet<String>,
    /// A cloud-init drive on shared storage. One on local storage is in [`SimGuest::cloudinit`].
    pub shared_cloudinit: Option<String>,
    /// Leftover cloud-init drives, each with the node that holds it. They carry this guest's ID, but no configuration
    /// refers to them.
    pub old_cloudinit: BTreeSet<(NodeName, String)>,
    /// The CD image that was in the guest's drive when its backups were made.
    pub image_in_backups: Option<String>,
    /// The size in bytes of each volume on shared storage. If there is none, the guest may have the default shared disk.
    #[serde(default)]
    pub shared_disks: BTreeMap<String, u64>,
    /// A volume that is not listed holds intact data of its own name.
    #[serde(default)]
    pub data: BTreeMap<String, SimDiskData>,
    /// The time of the backup from which the guest was restored.
    #[serde(default)]
    pub restored_from: Option<Time>,
}

impl SimGuestVolumes {
    /// Returns `disk` with the overrides from `keys` and `backup` applied.
    pub(crate) fn apply_overrides_to_disk(&self, disk: GuestDisk) -> GuestDisk {
        GuestDisk {
            key: self.keys.get(&disk.volume).cloned().unwrap_or(disk.key),
            backed_up: self.backup.get(&disk.volume).copied().unwrap_or(disk.backed_up),
            ..disk
        }
    }
}

/// Returns the disk's configuration key and its options other than the size, if it has any.
pub fn drive_key_and_options(disk: &GuestDisk) -> Option<(String, String)> {
    let options = match disk.key.as_str() {
        "efidisk0" => "efitype=4m,pre-enrolled-keys=1".to_owned(),
        "tpmstate0" => "version=v2.0".to_owned(),
        key if key.starts_with("mp") && disk.backed_up => format!("mp=/srv/{key},backup=1"),
        key if key.starts_with("mp") => format!("mp=/srv/{key}"),
        _ if !disk.backed_up => "backup=0".to_owned(),
        _ => return None,
    };
    Some((disk.key.clone(), options))
}

/// Returns the disk as a guest's configuration has it.
pub(crate) fn disk_config_value(disk: &GuestDisk) -> String {
    let mut parts = vec![disk.volume.clone()];
    parts.extend(drive_key_and_options(disk).map(|(_, options)| options));
    if !disk.replicated {
        parts.push("replicate=0".to_owned());
    }
    parts.push(format!("size={}M", disk.bytes >> 20));
    parts.join(",")
}

impl SimGuest {
    pub fn cloudinit_key_and_volume(&self) -> Option<(String, String)> {
        let volume = self.cloudinit.as_ref().or(self.volumes.shared_cloudinit.as_ref())?;
        Some((CLOUDINIT_DRIVE.to_owned(), volume.clone()))
    }

    /// Returns why copying the guest's volumes to `target` fails, if it does: the cause for the task's log, and the
    /// task's error.
    pub(super) fn volume_log_line_and_error(&self, target: &NodeName) -> Option<(String, String)> {
        if let Some(volume) = self.volumes.missing.first() {
            return Some((
                format!("can't migrate local disk '{volume}': unable to determine size for volume '{volume}'"),
                "Problem found while scanning volumes - can't migrate VM - check log".to_owned(),
            ));
        }
        let volume = self.cloudinit.as_ref()?;
        self.volumes
            .old_cloudinit
            .contains(&(target.clone(), volume.clone()))
            .then(|| (format!("volume '{volume}' already exists"), format!("storage migration for '{volume}' failed")))
    }
}
