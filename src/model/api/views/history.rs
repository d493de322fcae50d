//! The recent failures of each part, for `GET /api/v1/faults` and the markers on the pages.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::fault::{Fault, FaultKey};
use crate::time::Time;
use crate::turn_snapshot::TurnSnapshot;

/// The recent failures of one part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartHistory {
    #[serde(flatten)]
    pub part: FaultKey,
    /// The part is failing now.
    pub fires: bool,
    /// The part's last case closed without being cancelled, and the part has not failed since.
    pub dealt_with: bool,
    /// The failures, oldest first. Overlapping alerts count as one failure.
    pub failed: Vec<FailurePeriod>,
}

/// A period in which a part was failing. `until` is `None` while it lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailurePeriod {
    pub from: Time,
    pub until: Option<Time>,
}

impl TurnSnapshot {
    /// The history of every part that has a stored fault.
    pub fn part_histories(&self) -> Vec<PartHistory> {
        let mut parts: BTreeMap<&FaultKey, (bool, Vec<FailurePeriod>)> = BTreeMap::new();
        let mut add = |fault: &'_ Fault, key, closed: bool| {
            let (done, failed) = parts.entry(key).or_insert((true, Vec::new()));
            *done &= closed;
            let episodes = fault.episodes.iter();
            failed.extend(episodes.map(|episode| FailurePeriod { from: episode.starts_at, until: episode.ends_at }));
        };
        self.display
            .repaired
            .iter()
            .for_each(|fault| add(fault, &fault.key, !self.was_last_case_cancelled(&fault.key)));
        self.display.faults.iter().for_each(|fault| add(fault, &fault.key, false));
        let parts = parts.into_iter().map(|(part, (dealt_with, failed))| {
            let failed = merge_overlapping(failed);
            let fires = failed.iter().any(|failure| failure.until.is_none());
            PartHistory { part: part.clone(), fires, dealt_with, failed }
        });
        parts.collect()
    }

    fn was_last_case_cancelled(&self, part: &FaultKey) -> bool {
        let cases = self.state.past.iter().filter(|case| case.faults.contains(part));
        cases.max_by_key(|case| case.closed_at).is_some_and(|case| case.called_off)
    }
}

fn merge_overlapping(mut periods: Vec<FailurePeriod>) -> Vec<FailurePeriod> {
    periods.sort_by_key(|failure| failure.from);
    let mut joined: Vec<FailurePeriod> = Vec::new();
    for next in periods {
        match joined.last_mut().filter(|last| last.until.is_none_or(|until| next.from <= until)) {
            Some(last) => last.until = last.until.zip(next.until).map(|(one, other)| one.max(other)),
            None => joined.push(next),
        }
    }
    joined
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_alerts_count_as_one_failure() {
        let at = |minute: u32| format!("2026-01-01T12:{minute:02}:00Z").parse::<Time>().expect("an instant");
        let failure = |from, until: Option<u32>| FailurePeriod { from: at(from), until: until.map(at) };
        let all = vec![failure(20, None), failure(1, Some(3)), failure(2, Some(5)), failure(9, Some(9))];
        let expected = [failure(1, Some(5)), failure(9, Some(9)), failure(20, None)];
        assert_eq!(merge_overlapping(all), expected);
    }
}
