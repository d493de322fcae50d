//! Distinguishes guests that have the same ID, because Proxmox reuses the IDs of destroyed guests.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::time::Time;

/// The configuration values that identify a guest. A restored guest keeps them, while a new guest with the same ID does
/// not share them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct GuestIdentity {
    /// The `ctime` of the `meta` option. A clone inherits its template's, and a container has none.
    pub ctime: Option<Time>,
    /// The UUID of the `smbios1` option, in lower case. A container has none.
    pub uuid: Option<String>,
    /// The MAC addresses of the network cards, in lower case.
    pub macs: BTreeSet<String>,
}

impl GuestIdentity {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether both identities belong to the same guest; `None` if they have nothing to compare.
    pub fn is_same_guest(&self, other: &Self) -> Option<bool> {
        if self.ctime.zip(other.ctime).is_some_and(|(own, other)| own != other) {
            return Some(false);
        }
        match (&self.uuid, &other.uuid) {
            (Some(own), Some(other)) => Some(own == other),
            _ if self.macs.is_empty() || other.macs.is_empty() => None,
            _ => Some(!self.macs.is_disjoint(&other.macs)),
        }
    }

    /// Whether two guests would collide if both ran.
    pub fn shares_uuid_or_mac_with(&self, other: &Self) -> bool {
        (self.uuid.is_some() && self.uuid == other.uuid) || !self.macs.is_disjoint(&other.macs)
    }

    /// The guest's UUID or, without one, its MAC addresses. At least one of them appears in the configuration of each
    /// backup of this guest.
    pub fn uuid_or_macs(&self) -> Vec<&String> {
        self.uuid.as_ref().map_or_else(|| self.macs.iter().collect(), |uuid| vec![uuid])
    }
}
