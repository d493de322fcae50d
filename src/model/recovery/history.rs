//! What pitlane has seen of a guest over time. A list of backups names only IDs, so this decides which of them are the guest's.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Will;
use crate::observed::{GuestIdentity, GuestKind};
use crate::time::Time;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GuestHistory {
    /// Newest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub former_names: Vec<String>,
    /// Of a guest without a UUID, newest first: its older backups have them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub former_macs: Vec<String>,
    /// When a container was first seen with none of its MAC addresses. It may have been made anew under its old name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub macs_changed_at: Option<Time>,
    /// The last reading at which its ID was free or another guest's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub absent_at: Option<Time>,
    /// The name of the different guest that had its ID before.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub predecessor: Option<String>,
    /// Disk key → the last reading at which backups did not take that disk.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub added_disks: BTreeMap<String, Time>,
    /// When its configuration was last read apart from the hourly reading of all.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub setup_read_at: Option<Time>,
}

/// A guest as it was last seen. It is kept after the guest is destroyed, because it may be restored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownGuest {
    pub name: String,
    pub kind: GuestKind,
    pub identity: GuestIdentity,
    pub created_at: Option<Time>,
    pub history: GuestHistory,
    /// `None` while it exists.
    pub gone_at: Option<Time>,
}

impl GuestHistory {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl From<&Will> for KnownGuest {
    fn from(will: &Will) -> Self {
        Self {
            name: will.name.clone(),
            kind: will.kind,
            identity: will.setup.identity.clone(),
            created_at: will.created_at,
            history: will.history.clone(),
            gone_at: None,
        }
    }
}
