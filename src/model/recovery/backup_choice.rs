//! What decides between a guest's backups apart from their list: the findings of restore tests, and an operator's choice.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, Person};
use crate::time::Time;

/// In place of a volume ID, this leaves the choice to pitlane.
pub const AUTOMATIC_BACKUP_CHOICE: &str = "auto";
/// Every turn loads the rejections, so a guest whose tests always fail must not pile them up.
const REJECTIONS_PER_GUEST_MAX: usize = 16;

/// The backup from which an operator wants a guest restored.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct OperatorBackupChoice {
    pub volume: String,
    pub by: Person,
    /// The backup was offered as one with another UUID or MAC address, so the node does not compare them.
    pub accepts_other_identity: bool,
}

/// The backups that restore tests or recoveries have found unusable, oldest finding first. The stored tests cannot tell,
/// because a guest's next test replaces its last.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct BackupRejections(BTreeMap<GuestId, Vec<BackupRejection>>);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct BackupRejection {
    pub volume: String,
    pub cause: BackupRejectionCause,
    pub at: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum BackupRejectionCause {
    TestFailed,
    /// A recovery gave the backup up as damaged.
    RestoreFailed,
    /// The configuration in the backup lacks the guest's UUID or MAC address.
    OtherIdentity,
}

impl BackupRejections {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// What was found before `created_at` is about an earlier guest with the same ID, and is left out.
    pub fn of_guest(&self, guest: GuestId, created_at: Option<Time>) -> impl Iterator<Item = &BackupRejection> {
        self.0.get(&guest).into_iter().flatten().filter(move |rejection| Some(rejection.at) >= created_at)
    }

    pub fn add(&mut self, guest: GuestId, rejection: BackupRejection) {
        self.remove(guest, &rejection.volume);
        let rejections = self.0.entry(guest).or_default();
        if rejections.len() >= REJECTIONS_PER_GUEST_MAX {
            rejections.remove(0);
        }
        rejections.push(rejection);
    }

    pub fn remove(&mut self, guest: GuestId, volume: &str) {
        if let Some(rejections) = self.0.get_mut(&guest) {
            rejections.retain(|rejection| rejection.volume != volume);
        }
        self.0.retain(|_, rejections| !rejections.is_empty());
    }

    pub fn retain_guests(&mut self, is_kept: impl Fn(&GuestId) -> bool) {
        self.0.retain(|guest, _| is_kept(guest));
    }
}
