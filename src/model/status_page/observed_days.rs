//! The days on which pitlane saw the cluster. The status page shows no other day as good.

use std::collections::BTreeMap;

use jiff::civil::Date;
use serde::{Deserialize, Serialize};

use crate::record::Record;
use crate::time::Time;

/// The number of days that the front page shows.
pub const HISTORY_DAYS: usize = 60;
/// Days are dropped by count and not by age, so that a clock that jumps ahead cannot erase them.
const DAYS_KEPT: usize = 2 * HISTORY_DAYS;

/// What was observed on each day, in the status page's time zone. The instance that runs the turns writes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ObservedDays {
    /// The time of the first observation.
    pub since: Option<Time>,
    pub days: BTreeMap<Date, DayObservation>,
}

/// Ordered from best to worst. A day keeps the worst that was observed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DayObservation {
    NoFailure,
    /// Guests were down because a node or its storage had failed.
    GuestsDown,
}

impl ObservedDays {
    /// Adds an observation that was made at `at`, on the local `day`.
    pub fn add_observation(&mut self, at: Time, day: Date, observation: DayObservation) {
        self.since = Some(self.since.map_or(at, |since| since.min(at)));
        let worst = self.days.entry(day).or_insert(observation);
        *worst = observation.max(*worst);
        while self.days.len() > DAYS_KEPT {
            self.days.pop_first();
        }
    }
}

impl Record for ObservedDays {
    const KIND: &'static str = "status-days";

    fn key(&self) -> String {
        "all".to_owned()
    }
}
