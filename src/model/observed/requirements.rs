//! What a guest's configuration requires of the node that runs it. A migration reads this afresh; a recovery uses the
//! copy saved before the node failed.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct GuestRequirements {
    /// The processor model: `host`, `x86-64-v2-AES`. `None` for Proxmox's default, and for containers.
    pub cpu: Option<String>,
    /// CPU flags that are enabled in addition to the model's, with their Linux names.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub cpu_flags: BTreeSet<String>,
    /// Sockets × cores of a virtual machine, even if fewer vCPUs are plugged in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vcpus: Option<u32>,
    /// The QEMU machine version that the guest runs on or is configured with: `pc-q35-11.0+pve1`.
    pub machine: Option<String>,
    /// Volumes other than disks that the guest needs in order to start.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<String, FileRole>,
    /// The resource mappings by configuration key: `hostpci0`, `usb0`, `virtiofs0`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub mappings: BTreeMap<String, ResourceMapping>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum FileRole {
    CdImage,
    /// A drive that Proxmox regenerates at each start.
    CloudInitDrive,
    /// A snippet file that the guest's `cicustom` option names. Proxmox reads it whenever it generates the cloud-init
    /// drive.
    CloudInitSnippet,
    HookScript,
}

/// A device or directory that the guest names by one of the datacenter's resource mappings.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ResourceMapping {
    pub name: String,
    /// Several guests can use the mapped resource at once, as with a directory or a mediated device.
    pub shareable: bool,
    /// Nodes without an entry in the mapping; `None` if Proxmox did not report them.
    pub missing_on: Option<BTreeSet<NodeName>>,
}
