//! What the front ends show of the stop and the start of the whole cluster.

use serde::{Deserialize, Serialize};

use crate::cluster_stop::{ClusterStop, StopOrder, StopPhase, StopPlan};
use crate::time::Time;
use crate::turn_snapshot::TurnSnapshot;
use crate::wait::Wait;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ClusterStopView {
    /// The last stop, which may have ended. `None` if the cluster was never stopped.
    pub stop: Option<ClusterStop>,
    /// An order that has no second person yet.
    pub first_order: Option<StopOrder>,
    /// The stop is complete, and the latest turn found no running guest but pitlane's own.
    pub safe_to_power_off: bool,
    /// How to start the cluster without pitlane.
    pub by_hand: Vec<String>,
    /// When the turn ended that this view shows.
    pub turn_at: Time,
}

impl ClusterStopView {
    pub fn from_snapshot(turn: &TurnSnapshot, now: Time) -> Self {
        let stop = turn.state.cluster_stop.as_ref();
        let is_idle = stop.is_some_and(|stop| stop.phase == StopPhase::Stopped && stop.wait.is_none());
        let is_watched = turn.led_by.is_none() && turn.failing.is_none() && turn.is_loop_alive(now);

        Self {
            stop: stop.cloned(),
            first_order: turn.state.first_stop_order.clone(),
            safe_to_power_off: is_idle && is_watched,
            by_hand: stop.map(ClusterStop::commands_to_start_by_hand).unwrap_or_default(),
            turn_at: turn.turn_at,
        }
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
