//! What the front ends show of the stop and the start of the whole cluster.

use serde::{Deserialize, Serialize};

use crate::assessment::{ClusterAssessment, Concern, ConcernKind};
use crate::cluster_stop::{ClusterStop, StopOrder, StopPhase, StopPlan};
use crate::seen::PortError;
use crate::time::Time;
use crate::turn_snapshot::TurnSnapshot;
use crate::wait::Wait;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterStopView {
    /// The last stop, which may have ended. `None` if the cluster was never stopped.
    pub stop: Option<ClusterStop>,
    /// An order that has no second person yet.
    pub first_order: Option<StopOrder>,
    /// Every node has given its evidence, and the latest turn found no running guest but pitlane's own.
    pub safe_to_power_off: bool,
    /// How to start the cluster without pitlane.
    pub by_hand: Vec<String>,
    /// When the latest turn ended.
    pub turn_at: Time,
}

impl ClusterStopView {
    /// The records may be newer than `turn`, because a request is answered before its turn ends.
    pub fn new(stop: Option<ClusterStop>, first_order: Option<StopOrder>, turn: &TurnSnapshot, now: Time) -> Self {
        let is_idle = |stop: &ClusterStop| {
            stop.phase == StopPhase::Stopped && stop.wait.is_none() && stop.prove_power_off().is_ok()
        };
        let is_watched = turn.led_by.is_none() && turn.failing.is_none() && turn.is_loop_alive(now);
        let was_found_idle = is_watched && turn.state.cluster_stop.as_ref().is_some_and(is_idle);

        Self {
            safe_to_power_off: was_found_idle && stop.as_ref().is_some_and(is_idle),
            by_hand: stop.as_ref().map(ClusterStop::commands_to_start_by_hand).unwrap_or_default(),
            stop,
            first_order,
            turn_at: turn.turn_at,
        }
    }

    pub fn stop_in_force(&self) -> Option<&ClusterStop> {
        self.stop.as_ref().filter(|stop| stop.is_in_force())
    }
}

impl ClusterAssessment {
    /// The concern of a stop that is in force.
    pub fn find_cluster_stop(&self) -> Option<&Concern> {
        self.concerns.iter().find(|concern| concern.kind == ConcernKind::ClusterStopped)
    }
}

impl TurnSnapshot {
    /// Like [`Self::cluster_read_error`], but a stopped cluster is not expected to answer.
    pub fn unexpected_read_error(&self) -> Option<PortError> {
        self.cluster_read_error().filter(|_| self.state.stop_in_force().is_none())
    }
}

/// What an order to stop the cluster would meet now.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StopPreview {
    Plan(Box<StopPlan>),
    /// Not even a stop with a deadline can begin.
    Refused(Wait),
}
