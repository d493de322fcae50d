//! What a guest's configuration asks of the node that runs it. The same value serves a migration, where it is freshly read, and a
//! recovery, where it was saved while the node lived.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Requirements {
    /// The processor model: `host`, `x86-64-v2-AES`. `None` for Proxmox's default, and for containers.
    pub cpu: Option<String>,
    /// Features that are switched on in addition to the model's, as Linux names them.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub cpu_flags: BTreeSet<String>,
    /// Sockets × cores of a virtual machine, also where fewer are plugged in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vcpus: Option<u32>,
    /// The machine revision that it runs on, or that its configuration names: `pc-q35-11.0+pve1`.
    pub machine: Option<String>,
    /// Volumes other than disks that a start reads.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, FileRole>,
    /// By the key of the configuration: `hostpci0`, `usb0`, `virtiofs0`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub mappings: BTreeMap<String, ResourceMapping>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FileRole {
    CdImage,
    /// Generated anew at each start.
    CloudInitDrive,
    /// Named by `cicustom`, and read whenever the cloud-init drive is generated.
    CloudInitSnippet,
    HookScript,
}

/// A device or directory that the guest names by one of the datacenter's resource mappings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceMapping {
    pub name: String,
    /// Several guests can use it at once: a directory, or a mediated device.
    pub shareable: bool,
    /// Nodes without an entry in the mapping. `None`: Proxmox did not say.
    pub missing_on: Option<BTreeSet<NodeName>>,
}
