//! The public view of a case or a round: its date, its progress and its impact. It names no node, guest or customer.

use serde::{Deserialize, Serialize};

use crate::harm::GuestHarm;
use crate::ids::CaseId;
use crate::record::Record;
use crate::time::Time;

/// The public history of one case or round. Only `decide` writes it, starting when the work is approved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PublicMaintenance {
    /// The number of the case, or the one that the round has reserved.
    pub case: CaseId,
    /// The previous updates, oldest first. The list is append-only, so an update's index serves as its ID.
    pub earlier: Vec<MaintenanceUpdate>,
    pub latest: MaintenanceUpdate,
}

/// One update of a maintenance. It holds the maintenance's complete state, not only what changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MaintenanceUpdate {
    pub at: Time,
    pub change: MaintenanceChange,
    pub stage: MaintenanceStage,
    pub begins: Time,
    /// The expected end or, with [`EtaStatus::Unknown`], the time of the next update.
    pub ends: Time,
    pub eta: EtaStatus,
    /// The worst harm to any guest.
    pub harm: GuestHarm,
    /// The work could not be announced, or could not wait for its date.
    pub emergency: bool,
    /// The work is a rolling update of several nodes. Once it has begun, its stage is `Working`, or `Checking` during
    /// a long pause between two nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub rolling: bool,
}

/// What is new in an update.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MaintenanceChange {
    /// The maintenance has entered a new stage.
    Stage,
    /// The date has changed.
    Moved,
    /// The harm to guests has changed.
    Effect,
    /// The promised end has passed.
    Late,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum MaintenanceStage {
    Announced,
    /// The work did not begin on its date and has no new date yet.
    Postponed,
    /// Guests are being migrated off the node.
    Moving,
    /// The technician is working on the node.
    Working,
    /// The node's health is checked, and then the guests return.
    Checking,
    Done,
    /// The work was cancelled before it began.
    Cancelled,
}

/// How reliable the announced end time is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum EtaStatus {
    OnTime,
    /// The original end was missed, and there is a new estimate.
    Late,
    Unknown,
}

impl PublicMaintenance {
    /// All updates, oldest first.
    pub fn updates(&self) -> impl DoubleEndedIterator<Item = &MaintenanceUpdate> {
        self.earlier.iter().chain([&self.latest])
    }

    pub fn add_update(&mut self, update: MaintenanceUpdate) {
        self.earlier.push(std::mem::replace(&mut self.latest, update));
    }
}

impl MaintenanceUpdate {
    /// Whether guests may be interrupted while this update is the latest.
    pub fn is_interrupting_guests(&self) -> bool {
        let is_pause = self.rolling && self.stage == MaintenanceStage::Checking;
        self.stage.is_under_way() && self.harm > GuestHarm::Nothing && !is_pause
    }
}

impl Record for PublicMaintenance {
    const KIND: &'static str = "maintenance";

    fn key(&self) -> String {
        self.case.to_string()
    }

    fn owning_case(&self) -> Option<CaseId> {
        Some(self.case)
    }

    fn is_unfinished_work(&self) -> bool {
        !self.latest.stage.is_over()
    }
}

impl MaintenanceStage {
    pub fn is_under_way(self) -> bool {
        matches!(self, Self::Moving | Self::Working | Self::Checking)
    }

    pub fn is_over(self) -> bool {
        matches!(self, Self::Done | Self::Cancelled)
    }
}
