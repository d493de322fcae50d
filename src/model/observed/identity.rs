//! What tells a guest from another one with the same ID. Proxmox gives the ID of a destroyed guest out again.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::time::Time;

/// The parts of a configuration that a restore keeps and a new guest does not have.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GuestIdentity {
    /// `ctime` of `meta`. A clone has its template's, and a container has none.
    pub ctime: Option<Time>,
    /// Of `smbios1`, in lower case. A container has none.
    pub uuid: Option<String>,
    /// Of its network cards, in lower case.
    pub macs: BTreeSet<String>,
}

impl GuestIdentity {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// `None` where the two have nothing to compare.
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

    /// The configuration in each of the guest's backups contains one of these.
    pub fn unique_values(&self) -> Vec<&String> {
        self.uuid.as_ref().map_or_else(|| self.macs.iter().collect(), |uuid| vec![uuid])
    }
}
