//! The alerts that Alertmanager currently lists. They complement the changes that its webhook delivers.
//!
//! A listed alert is firing, but a missing alert may be firing too. A restart empties the list, and an Alertmanager
//! that does not answer may hold alerts that the others lack. pitlane therefore counts how many polls in a row missed
//! an alert, using only polls that every instance answered. This count is kept in memory and starts again when pitlane
//! restarts.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::alert::{EpisodeKey, ListedAlert};
use crate::json::pairs;
use crate::time::{Time, age_at};

/// How many consecutive complete polls must miss an alert before it counts as ended.
const MISSING_POLLS: u32 = 3;
/// How long the polls must have missed it. With its defaults, Prometheus takes up to 120 s to resend a firing alert to a
/// restarted Alertmanager.
const MISSING_TIME: Duration = Duration::from_secs(150);

/// The union of the alerts that all Alertmanager instances list.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct AlarmsView {
    /// The poll is complete: every instance answered and every alert could be parsed.
    pub whole: bool,
    /// Messages about instances that did not answer and alerts that could not be parsed.
    pub silent: Vec<String>,
    /// The listed alerts, with at most one entry for each fingerprint and start time.
    pub listed: Vec<ListedAlert>,
    /// When each alert was last listed, kept for as long as a policy may need it.
    #[serde(with = "pairs")]
    pub last_listed: BTreeMap<EpisodeKey, Time>,
    /// Alerts that are stored as firing but that no Alertmanager listed.
    #[serde(with = "pairs")]
    pub missing: BTreeMap<EpisodeKey, MissedPolls>,
}

/// The number of consecutive complete polls that missed an alert, and the times of the first and the last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissedPolls {
    pub polls: u32,
    pub first: Time,
    pub last: Time,
}

impl AlarmsView {
    /// Combines this poll, made at `at`, with the history in the previous one. `firing` holds the alerts stored as
    /// firing, and `retention` is how long a listing is remembered.
    #[must_use]
    pub fn merged_with_previous_poll(
        mut self,
        previous: Option<&Self>,
        firing: &BTreeSet<EpisodeKey>,
        at: Time,
        retention: Duration,
    ) -> Self {
        if let Some(previous) = previous {
            let recent = previous.last_listed.iter().filter(|(_, last)| age_at(at, **last) <= retention);
            self.last_listed = recent.map(|(key, last)| (key.clone(), *last)).collect();
        }
        self.last_listed.extend(self.listed.iter().map(|listed| (listed.episode.key(), at)));
        self.missing.clear();
        if self.whole {
            let listed: BTreeSet<EpisodeKey> = self.listed.iter().map(|l| l.episode.key()).collect();
            let missing = firing.difference(&listed).map(|key| {
                let count = match previous.and_then(|previous| previous.missing.get(key)) {
                    None => MissedPolls { polls: 1, first: at, last: at },
                    Some(more) => MissedPolls { polls: more.polls.saturating_add(1), last: at, ..*more },
                };
                (key.clone(), count)
            });
            self.missing = missing.collect();
        }
        self
    }

    /// The alerts that enough polls have missed to count as ended, even if no end is ever reported.
    pub fn vanished_episodes(&self) -> Vec<EpisodeKey> {
        let gone = self.missing.iter().filter(|(_, missing)| {
            missing.polls >= MISSING_POLLS && age_at(missing.last, missing.first) >= MISSING_TIME
        });
        gone.map(|(key, _)| key.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alert::AlertEpisode;
    use crate::alert::labels::Labels;
    use crate::time::time_after;

    const HOUR: Duration = Duration::from_secs(3600);

    fn test_time_at_second(secs: u64) -> Time {
        time_after("2026-03-01T10:00:00Z".parse().expect("a time"), Duration::from_secs(secs))
    }

    fn fan_alert() -> ListedAlert {
        let episode = AlertEpisode {
            fingerprint: "fan".into(),
            labels: Labels::new(),
            starts_at: test_time_at_second(0),
            received_at: test_time_at_second(0),
            ends_at: None,
            annotations: Default::default(),
        };
        ListedAlert { episode, updated_at: test_time_at_second(0), suppressed: false }
    }

    /// Runs the polls and returns, after each one, whether the fan alert counts as ended. A poll is given as its time
    /// in seconds, whether it is complete, and whether it lists the alert. The alert is stored as firing throughout.
    fn alert_ended_after_each_poll(polls_as_second_complete_listed: &[(u64, bool, bool)]) -> Vec<bool> {
        let firing = [fan_alert().episode.key()].into();
        let mut before = None;
        polls_as_second_complete_listed
            .iter()
            .map(|(second, whole, lists)| {
                let listed = if *lists { vec![fan_alert()] } else { Vec::new() };
                let view = AlarmsView { whole: *whole, listed, ..AlarmsView::default() };
                let view = view.merged_with_previous_poll(before.as_ref(), &firing, test_time_at_second(*second), HOUR);
                let gone = !view.vanished_episodes().is_empty();
                before = Some(view);
                gone
            })
            .collect()
    }

    #[test]
    fn three_complete_polls_without_an_alert_end_it() {
        assert_eq!(
            alert_ended_after_each_poll(&[(0, true, false), (300, true, false), (600, true, false)]),
            [false, false, true]
        );
    }

    #[test]
    fn an_alert_does_not_end_before_prometheus_would_have_resent_it() {
        let polls = [0, 30, 60, 90, 120, 149, 150].map(|second| (second, true, false));
        assert_eq!(alert_ended_after_each_poll(&polls), [false, false, false, false, false, false, true]);
    }

    #[test]
    fn a_poll_that_lists_it_begins_the_count_anew() {
        let poll_results =
            [(0, true, false), (90, true, false), (180, true, true), (270, true, false), (360, true, false)];
        assert_eq!(alert_ended_after_each_poll(&poll_results), [false; 5]);
    }

    #[test]
    fn a_member_that_does_not_answer_begins_the_count_anew() {
        let poll_results =
            [(0, true, false), (90, true, false), (180, false, false), (270, true, false), (360, true, false)];
        assert_eq!(alert_ended_after_each_poll(&poll_results), [false; 5]);
        assert_eq!(
            alert_ended_after_each_poll(&[(0, false, false), (90, false, false), (180, false, false)]),
            [false; 3]
        );
    }

    #[test]
    fn when_it_was_last_listed_is_remembered_for_a_while() {
        let none = BTreeSet::new();
        let first = AlarmsView { whole: true, listed: vec![fan_alert()], ..AlarmsView::default() };
        let first = first.merged_with_previous_poll(None, &none, test_time_at_second(0), HOUR);
        let later =
            AlarmsView::default().merged_with_previous_poll(Some(&first), &none, test_time_at_second(3600), HOUR);
        assert_eq!(later.last_listed.get(&fan_alert().episode.key()), Some(&test_time_at_second(0)));
        let much_later =
            AlarmsView::default().merged_with_previous_poll(Some(&later), &none, test_time_at_second(3601), HOUR);
        assert!(much_later.last_listed.is_empty());
    }
}
