//! A summary of each cluster in a fleet.

use serde::{Deserialize, Serialize};

use crate::ids::{ClusterName, NodeName};
use crate::node_state::NodeSituation;
use crate::rules::AutomationMode;
use crate::time::{Period, Time, age_at};
use crate::turn_snapshot::TurnSnapshot;

/// The status of one cluster according to its last turn.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterSummary {
    pub name: ClusterName,
    pub mode: AutomationMode,
    /// The number of open cases.
    pub cases: usize,
    /// The nodes for which an operator has to act.
    #[serde(default)]
    pub person_needed: Vec<NodeName>,
    /// The loop is running, the store works and the cluster can be observed.
    pub well: bool,
    pub turn_at: Option<Time>,
    /// A short description of the status or the problem.
    pub text: String,
}

impl TurnSnapshot {
    /// Whether the loop is running, the store is writable and the cluster can be observed.
    pub fn is_healthy(&self, now: Time) -> bool {
        self.is_loop_alive(now) && self.failing.is_none() && self.unexpected_read_error().is_none()
    }
}

impl ClusterSummary {
    pub fn from_snapshot(name: ClusterName, mode: AutomationMode, snapshot: &TurnSnapshot, now: Time) -> Self {
        let turn_at = (snapshot.turn_at != Time::MIN).then_some(snapshot.turn_at);
        let text = match (turn_at, &snapshot.failing, snapshot.unexpected_read_error()) {
            (Some(_), None, _) if snapshot.led_by.is_some() && snapshot.is_loop_alive(now) => {
                format!("instance {} manages it", snapshot.led_by.as_deref().unwrap_or_default())
            }
            (_, Some(why), _) if snapshot.led_by.is_some() => format!("it is unknown which instance manages it: {why}"),
            (None, Some(why), _) => format!("no poll has finished yet: {why}"),
            (Some(_), Some(why), _) => format!("the last poll failed: {why}"),
            (None, None, _) => "no poll has finished yet".to_owned(),
            (Some(at), None, _) if !snapshot.is_loop_alive(now) => {
                format!("polling has stalled; the last poll ended {} ago", Period::secs(age_at(now, at).as_secs()))
            }
            _ if let Some(stop) = snapshot.display.assessment.find_cluster_stop() => stop.headline.clone(),
            _ if let Some(lost) = &snapshot.display.assessment.lost_quorum => lost.to_concern().headline,
            (Some(_), None, Some(why)) => format!("cannot be read: {why}"),
            (Some(_), None, None) => match &snapshot.state.paused {
                Some(pause) => format!("paused by {}: {}", pause.by, pause.reason),
                None if snapshot.observed.kill_file => "the kill file exists: nothing new is started".to_owned(),
                None => "managed".to_owned(),
            },
        };
        let waiting = snapshot.node_situations().into_iter().filter(NodeSituation::needs_operator);
        let person_needed = waiting.map(|situation| situation.node).collect();
        Self {
            name,
            mode,
            cases: snapshot.state.cases.len(),
            person_needed,
            well: snapshot.is_healthy(now),
            turn_at,
            text,
        }
    }
}
