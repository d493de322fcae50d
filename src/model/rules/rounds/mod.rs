//! What operators configure about rolling updates: round files, schedules and standing approvals.

pub(crate) mod assumed_duration;
mod file;
mod node_names;
mod precedent;
pub mod schedule;
mod standing_approval;

pub use file::{
    AllNodes, FirstNodes, NodeSelection, RebootMode, RoundFile, RoundWork, StopOn, default_reboot_timeout,
    validate_round_name,
};
pub use precedent::{FleetPeer, FleetPeers, FleetPrecedent};
use serde::{Deserialize, Serialize};
pub use standing_approval::{ApprovedDowntime, ChangeKind, StandingApproval};

use crate::calendar::Calendar;
use crate::ids::CalendarName;

/// The configuration that applies to rounds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RoundRules {
    /// True if the SSH key for `pitlane-work` (`work_key`) is configured. Rounds cannot run without it.
    pub allowed: bool,
    pub calendars: Vec<Calendar>,
    /// The schedules of the configuration.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub schedules: Vec<schedule::UpdateSchedule>,
    /// `None` outside a fleet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub fleet: Option<FleetPeers>,
}

impl RoundRules {
    /// The calendar that the round file names, if it names one.
    ///
    /// # Errors
    /// Fails if that calendar does not exist.
    pub fn calendar_for(&self, file: &RoundFile) -> Result<Option<&Calendar>, String> {
        let named = |name: &CalendarName| {
            let found = self.calendars.iter().find(|calendar| calendar.name == *name);
            found.ok_or_else(|| format!("there is no calendar {name}; put {name}.calendar.yaml beside the policies"))
        };
        file.when.as_ref().map(named).transpose()
    }
}
