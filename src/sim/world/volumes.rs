//! What decides whether a guest starts and migrates after its file was moved or restored by hand: protection, unused volumes,
//! volumes that its node lacks, and cloud-init drives that it has left behind.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::observed::Disk;
use serde::{Deserialize, Serialize};

use super::Guest;

pub const CLOUDINIT_DRIVE: &str = "ide3";

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Volumes {
    pub protected: bool,
    /// Volume → its key, where that does not follow from the order of the disks: `efidisk0`.
    pub keys: BTreeMap<String, String>,
    /// Volume → its option `backup`, where it has one.
    pub backup: BTreeMap<String, bool>,
    pub unused: BTreeSet<String>,
    /// Its configuration names them, and its node does not have them.
    pub missing: BTreeSet<String>,
    /// A cloud-init drive on shared storage. [`Guest::cloudinit`] is one on local storage.
    pub shared_cloudinit: Option<String>,
    /// Cloud-init drives of its ID that no configuration names, each with its node.
    pub old_cloudinit: BTreeSet<(NodeName, String)>,
    /// The CD image that was in its drive at the time of its backups.
    pub image_in_backups: Option<String>,
}

impl Volumes {
    /// The disk with the key and the option `backup` that were set for its volume.
    pub fn configured(&self, disk: Disk) -> Disk {
        Disk {
            key: self.keys.get(&disk.volume).cloned().unwrap_or(disk.key),
            backed_up: self.backup.get(&disk.volume).copied().unwrap_or(disk.backed_up),
            ..disk
        }
    }
}

/// The disk's key, and the options that its entry has beside its size.
pub fn options(disk: &Disk) -> Option<(String, String)> {
    let options = match disk.key.as_str() {
        "efidisk0" => "efitype=4m,pre-enrolled-keys=1".to_owned(),
        "tpmstate0" => "version=v2.0".to_owned(),
        key if key.starts_with("mp") => format!("mp=/srv/{key}"),
        _ if !disk.backed_up => "backup=0".to_owned(),
        _ => return None,
    };
    Some((disk.key.clone(), options))
}

impl Guest {
    pub fn cloudinit_drive(&self) -> Option<(String, String)> {
        let volume = self.cloudinit.as_ref().or(self.volumes.shared_cloudinit.as_ref())?;
        Some((CLOUDINIT_DRIVE.to_owned(), volume.clone()))
    }

    /// Why the copying of its volumes to `target` fails: the cause in the task's log, and the task's error.
    pub(super) fn volume_error(&self, target: &NodeName) -> Option<(String, String)> {
        if let Some(volume) = self.volumes.missing.first() {
            return Some((
                format!(
                    "can't migrate local disk '{volume}': unable to determine size for volume '{volume}'"
                ),
                "Problem found while scanning volumes - can't migrate VM - check log".to_owned(),
            ));
        }
        let volume = self.cloudinit.as_ref()?;
        self.volumes.old_cloudinit.contains(&(target.clone(), volume.clone())).then(|| {
            (format!("volume '{volume}' already exists"), format!("storage migration for '{volume}' failed"))
        })
    }
}
