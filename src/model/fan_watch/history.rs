//! What is remembered of a node's watch: when it worked, and whether its loss was reported.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{FanWatch, WatchProblem};
use crate::ids::NodeName;
use crate::record::Record;
use crate::time::{Time, age_at};

/// The overview shows a day.
const PERIODS_KEPT_FOR: Duration = Duration::from_secs(24 * 3600);
/// A source that flaps would otherwise add a period every few turns.
const PERIODS_MAX: usize = 100;

/// A node's answer, and what this process has seen of it before.
#[derive(Clone, Debug, PartialEq)]
pub struct TrackedFanWatch {
    pub watch: FanWatch,
    /// The node is online and in service. Nothing is expected of the sources of any other.
    pub is_expected: bool,
    /// Since when the node has been expected to be watched, and has not been.
    pub unwatched_since: Option<Time>,
    /// The start and end of each period in which it was watched, oldest first.
    pub watched_periods: Vec<(Time, Time)>,
}

impl TrackedFanWatch {
    pub fn following(previous: Option<&Self>, watch: FanWatch, is_expected: bool, now: Time) -> Self {
        let mut watched_periods = previous.map(|previous| previous.watched_periods.clone()).unwrap_or_default();
        if watch.is_watched() {
            let was_watched = previous.is_some_and(|previous| previous.watch.is_watched());
            match watched_periods.last_mut().filter(|_| was_watched) {
                Some((_, end)) => *end = now,
                None => watched_periods.push((now, now)),
            }
        }
        watched_periods.retain(|(_, end)| age_at(now, *end) < PERIODS_KEPT_FOR);
        watched_periods.drain(..watched_periods.len().saturating_sub(PERIODS_MAX));

        let earlier_loss = previous.and_then(|previous| previous.unwatched_since);
        let unwatched_since = (is_expected && !watch.is_watched()).then(|| earlier_loss.unwrap_or(now));
        Self { watch, is_expected, unwatched_since, watched_periods }
    }

    /// Whether a source is broken, or has stopped watching. A node that never had one is no cause for concern.
    pub fn needs_attention(&self) -> bool {
        let was_watched = !self.watched_periods.is_empty();
        self.watch.problem().is_some_and(|problem| problem.is_defect() || (was_watched && problem.is_certain()))
    }

    /// While the members are unknown, no alert becomes a fault. That has a page of its own.
    pub fn suspend(&mut self) {
        self.watch = FanWatch::without_reading(WatchProblem::Pending);
        self.is_expected = false;
        self.unwatched_since = None;
    }
}

/// A node whose fans have been watched. It is stored, so that a source which falls silent is reported once, whatever
/// restarts there are, and a node that never had one is not. The turn writes it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownFanSource {
    pub node: NodeName,
    pub is_loss_reported: bool,
}

impl Record for KnownFanSource {
    const KIND: &'static str = "fan-source";

    fn key(&self) -> String {
        self.node.to_string()
    }
}
