//! Alerts as Alertmanager reports them, and how far they can be trusted.
//!
//! An episode is one uninterrupted firing of one label set. A webhook can only change it from firing to resolved:
//! retries and HA pairs deliver old snapshots out of order, so a second "firing" for an ended episode is a stale
//! duplicate. A resolved alert does not prove a repair: series go stale when a BMC hangs, and every alert resolves when
//! Prometheus fails.

pub mod annotations;
pub mod drill;
pub mod firings;
pub mod labels;
pub mod matcher;
pub mod silence;
pub mod site;

use std::ops::Deref;
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::ids::Fingerprint;
use super::time::Time;
use annotations::AlertAnnotations;
use matcher::Labels;

/// One uninterrupted firing of one label set, identified by fingerprint and start time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlertEpisode {
    pub fingerprint: Fingerprint,
    pub labels: Labels,
    pub starts_at: Time,
    /// When pitlane first stored the alert, by its own clock, which may differ from Alertmanager's.
    pub received_at: Time,
    /// When the alert resolved; `None` while it fires. A webhook never resets this to `None`; only a poll of
    /// Alertmanager's API can.
    pub ends_at: Option<Time>,
    /// As first received. A summary often contains a reading, and following it would cost a write for each delivery.
    #[serde(default, skip_serializing_if = "AlertAnnotations::is_empty")]
    pub annotations: AlertAnnotations,
}

/// Identifies one firing of an alert. Start times are truncated to milliseconds: Alertmanager's webhook reports them
/// more precisely than its API, and one firing must not have two keys.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct EpisodeKey {
    pub fingerprint: Fingerprint,
    pub starts_at: Time,
}

/// A snapshot of alert episodes. Cloning is cheap, so the display and the next turn can share it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AlertEpisodes(Arc<Vec<AlertEpisode>>);

impl Deref for AlertEpisodes {
    type Target = [AlertEpisode];

    fn deref(&self) -> &[AlertEpisode] {
        &self.0
    }
}

impl From<Vec<AlertEpisode>> for AlertEpisodes {
    fn from(all: Vec<AlertEpisode>) -> Self {
        Self(Arc::new(all))
    }
}

impl<'a> IntoIterator for &'a AlertEpisodes {
    type Item = &'a AlertEpisode;
    type IntoIter = std::slice::Iter<'a, AlertEpisode>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.iter()
    }
}

impl Serialize for AlertEpisodes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for AlertEpisodes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Self::from)
    }
}

/// An alert that Alertmanager's API lists as firing. The polled state takes precedence over webhook deliveries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedAlert {
    /// The listed alert, which is always firing.
    pub episode: AlertEpisode,
    /// When Alertmanager last received the alert as firing.
    pub updated_at: Time,
    /// The alert is silenced or inhibited: it fires, but Alertmanager notifies no receiver, including pitlane.
    pub suppressed: bool,
}

impl AlertEpisode {
    pub fn is_firing(&self) -> bool {
        self.ends_at.is_none()
    }

    pub fn key(&self) -> EpisodeKey {
        EpisodeKey { fingerprint: self.fingerprint.clone(), starts_at: self.starts_at }
    }

    /// Merges another delivery of the same episode. The order of deliveries does not matter: the earliest receipt wins,
    /// and so does the later of two end times (an HA pair may disagree by milliseconds).
    pub fn merge_delivery(&mut self, delivery: &Self) {
        self.received_at = self.received_at.min(delivery.received_at);
        self.ends_at = self.ends_at.max(delivery.ends_at);
    }

    /// Whether this episode has ended, but an Alertmanager received the alert as firing after that end. This happens
    /// when one of two Alertmanagers loses contact with Prometheus and resolves an alert that the other still lists. A
    /// listing older than the end is ignored.
    pub fn is_reopened_by(&self, listed: &ListedAlert) -> bool {
        self.ends_at.is_some_and(|end| listed.updated_at > end)
    }

    /// Merges what a poll of Alertmanager says about the same alert. This may mark a resolved alert as firing again.
    pub(crate) fn merge_listing(&mut self, listed: &ListedAlert) {
        self.received_at = self.received_at.min(listed.episode.received_at);
        if self.is_reopened_by(listed) {
            self.ends_at = None;
        }
    }

    /// The start time, capped at the time of receipt and at `now`, so that a sender's fast clock does not distort the
    /// age of a fault.
    pub fn effective_start(&self, now: Time) -> Time {
        self.starts_at.min(self.received_at).min(now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at_second(second: i64) -> Time {
        Time::from_second(1_800_000_000 + second).expect("in range")
    }

    fn ended_episode(end_second: i64) -> AlertEpisode {
        AlertEpisode {
            fingerprint: "a".into(),
            labels: Labels::new(),
            starts_at: at_second(0),
            received_at: at_second(1),
            ends_at: Some(at_second(end_second)),
            annotations: Default::default(),
        }
    }

    fn listed_alert(updated_second: i64) -> ListedAlert {
        let episode = AlertEpisode { ends_at: None, received_at: at_second(updated_second + 1), ..ended_episode(0) };
        ListedAlert { episode, updated_at: at_second(updated_second), suppressed: false }
    }

    /// The two Alertmanagers of an HA pair may disagree by seconds and deliver in any order.
    #[test]
    fn of_two_deliveries_the_first_receipt_and_the_later_end_count() {
        let episode = |received, end: Option<i64>| AlertEpisode {
            received_at: at_second(received),
            ends_at: end.map(at_second),
            ..ended_episode(0)
        };
        let all = [episode(1, None), episode(5, Some(60)), episode(9, Some(63)), episode(3, Some(61))];
        for first in 0..all.len() {
            let mut episode = all[first].clone();
            all.iter().for_each(|again| episode.merge_delivery(again));
            assert_eq!((episode.received_at, episode.ends_at), (at_second(1), Some(at_second(63))));
        }
        let mut ended = episode(1, Some(60));
        ended.merge_delivery(&episode(5, None));
        assert!(!ended.is_firing(), "a firing that comes late is an echo");
    }

    #[test]
    fn a_listing_newer_than_the_end_reopens_the_episode() {
        let mut episode = ended_episode(60);
        episode.merge_listing(&listed_alert(61));
        assert!(episode.is_firing());
        assert_eq!(episode.received_at, at_second(1), "the first receipt counts");
    }

    #[test]
    fn a_listing_older_than_the_end_is_ignored() {
        let mut episode = ended_episode(60);
        episode.merge_listing(&listed_alert(60));
        assert_eq!(episode, ended_episode(60));
    }
}
