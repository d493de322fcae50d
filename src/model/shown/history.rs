//! Every part that failed lately, and each time that it did: `GET /api/v1/faults`, and the marks on the pages.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Shown;
use crate::fault::{Fault, FaultKey};
use crate::time::Time;

/// One part.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PartHistory {
    #[serde(flatten)]
    pub part: FaultKey,
    /// It fails at this moment.
    pub fires: bool,
    /// Its last case has closed without being called off, and it has not failed anew.
    pub dealt_with: bool,
    /// Oldest first. What two alerts saw at the same time is one failure.
    pub failed: Vec<Failure>,
}

/// `until` is `None` while it lasts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    pub from: Time,
    pub until: Option<Time>,
}

impl Shown {
    /// As far back as faults are remembered.
    pub fn parts(&self) -> Vec<PartHistory> {
        let mut parts: BTreeMap<&FaultKey, (bool, Vec<Failure>)> = BTreeMap::new();
        let mut add = |fault: &'_ Fault, key, closed: bool| {
            let (done, failed) = parts.entry(key).or_insert((true, Vec::new()));
            *done &= closed;
            let spells = fault.episodes.iter();
            failed.extend(spells.map(|episode| Failure { from: episode.starts_at, until: episode.ends_at }));
        };
        self.show.repaired.iter().for_each(|fault| add(fault, &fault.key, !self.called_off(&fault.key)));
        self.show.faults.iter().for_each(|fault| add(fault, &fault.key, false));
        let parts = parts.into_iter().map(|(part, (dealt_with, failed))| {
            let failed = joined(failed);
            let fires = failed.iter().any(|failure| failure.until.is_none());
            PartHistory { part: part.clone(), fires, dealt_with, failed }
        });
        parts.collect()
    }

    fn called_off(&self, part: &FaultKey) -> bool {
        let cases = self.state.past.iter().filter(|case| case.faults.contains(part));
        cases.max_by_key(|case| case.closed_at).is_some_and(|case| case.called_off)
    }
}

/// Failures that overlap are one.
fn joined(mut all: Vec<Failure>) -> Vec<Failure> {
    all.sort_by_key(|failure| failure.from);
    let mut joined: Vec<Failure> = Vec::new();
    for next in all {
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
    fn two_witnesses_of_one_failure_count_once() {
        let at = |minute: u32| format!("2026-01-01T12:{minute:02}:00Z").parse::<Time>().expect("an instant");
        let failure = |from, until: Option<u32>| Failure { from: at(from), until: until.map(at) };
        let all = vec![failure(20, None), failure(1, Some(3)), failure(2, Some(5)), failure(9, Some(9))];
        let expected = [failure(1, Some(5)), failure(9, Some(9)), failure(20, None)];
        assert_eq!(joined(all), expected);
    }
}
