//! What operators see of the status page, and what a turn contributes to its history.

use serde::{Deserialize, Serialize};

use crate::status_page::{DayObservation, OperatorShift, StaticCopyStatus, StatusPageData, StatusWithdrawal};
use crate::time::Time;
use crate::turn_snapshot::TurnSnapshot;

/// The status page as operators see it.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct StatusPageView {
    /// The current time by the service's clock.
    pub now: Time,
    pub site: StatusPageData,
    /// The operators' shifts, newest first.
    pub shifts: Vec<OperatorShift>,
    /// The state of the status page's static copy, or `None` if none is configured.
    pub copy: Option<StaticCopyStatus>,
    /// The latest withdrawals, newest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub withdrawals: Vec<StatusWithdrawal>,
}

impl DayObservation {
    /// What the last turn saw, and when. `None` if it did not see the cluster, or saw it without quorum.
    pub fn from_snapshot(snapshot: &TurnSnapshot) -> Option<(Time, Self)> {
        let reading = &snapshot.observed.pve.first;
        let at = reading.observed_at()?;
        let cluster = reading.last_value()?;
        let mut failures = snapshot.node_situations().into_iter().filter_map(|situation| situation.failure);
        if failures.any(|failure| failure.guests_down > 0) {
            return Some((at, Self::GuestsDown));
        }
        cluster.quorate.then_some((at, Self::NoFailure))
    }
}
