//! What pitlane has observed of a guest over time. Backup lists contain only guest IDs, so this history decides which
//! backups belong to the guest.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{DataState, GuestRecoveryInfo};
use crate::observed::{GuestIdentity, GuestKind};
use crate::time::Time;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct GuestHistory {
    /// The guest's earlier names, newest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub former_names: Vec<String>,
    /// The earlier MAC addresses of a guest without a UUID, newest first. They identify its older backups.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub former_macs: Vec<String>,
    /// When a container was first seen with none of its previous MAC addresses. It may have been recreated under its
    /// old name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub macs_changed_at: Option<Time>,
    /// The last reading at which the ID was unused or belonged to another guest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub absent_at: Option<Time>,
    /// The name of the guest that previously had this ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub predecessor: Option<String>,
    /// For each disk key, the last reading at which that disk was not included in backups.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub added_disks: BTreeMap<String, Time>,
    /// The volumes that pitlane saw appear, by volume ID.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub volume_origins: BTreeMap<String, VolumeOrigin>,
    /// When this guest's configuration was last read individually. The hourly reading of all guests does not update
    /// this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub setup_read_at: Option<Time>,
    /// The last list had more backups that seem to be this guest's than were saved.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_unsaved_backups: bool,
}

/// How a guest got a volume, with the last reading before that.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VolumeOrigin {
    Created(Time),
    /// It took the place of a volume of the same size, as after a disk move, a migration or a restore.
    Moved(Time),
}

impl VolumeOrigin {
    pub(super) fn is_later_than(self, data: DataState) -> bool {
        let (Self::Created(absent_at) | Self::Moved(absent_at)) = self;
        matches!(data, DataState::AsOf(copied_at) if copied_at <= absent_at)
    }
}

/// A guest as it was last seen. It is kept after the guest is destroyed, because it may be restored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownGuest {
    pub name: String,
    pub kind: GuestKind,
    pub identity: GuestIdentity,
    pub created_at: Option<Time>,
    pub history: GuestHistory,
    /// When the guest disappeared; `None` while it exists.
    #[serde(rename = "gone_at")]
    pub disappeared_at: Option<Time>,
}

impl GuestHistory {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl KnownGuest {
    /// The UUID or the MAC addresses of which each backup of this guest has at least one. Addresses that were all
    /// replaced at once may be those of an earlier container.
    pub fn backup_identifiers(&self) -> Vec<String> {
        let former = self.history.former_macs.iter().filter(|_| self.history.macs_changed_at.is_none());
        self.identity.uuid_or_macs().into_iter().chain(former).cloned().collect()
    }
}

impl From<&GuestRecoveryInfo> for KnownGuest {
    fn from(recovery_info: &GuestRecoveryInfo) -> Self {
        Self {
            name: recovery_info.name.clone(),
            kind: recovery_info.kind,
            identity: recovery_info.setup.identity.clone(),
            created_at: recovery_info.created_at,
            history: recovery_info.history.clone(),
            disappeared_at: None,
        }
    }
}
