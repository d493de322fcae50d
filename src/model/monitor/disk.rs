//! What the monitor reads and remembers only of the disks that Proxmox lists.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiskProperties {
    pub size_bytes: Option<u64>,
    pub is_solid_state: bool,
    /// The disk answers, and says that SMART is switched off.
    pub is_smart_off: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct TrackedDisk {
    /// The last size that was plausible for a working disk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_bytes: Option<u64>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_had_smart: bool,
    /// The names of the disks that were faulty or gone when this one arrived. It replaces one when it reads good.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub predecessors: BTreeSet<String>,
    /// It seems to be a dead disk under another serial number, so its removal is no further fault.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_remnant: bool,
}

impl DiskProperties {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl TrackedDisk {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}
