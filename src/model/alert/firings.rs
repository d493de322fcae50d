//! Merges reports about one label set, which has at most one firing episode at a time.
//!
//! Alertmanager reports only the newest firing. If an alert resolves and fires again between two deliveries, the first
//! end is never reported and must be inferred from the new start. Two Prometheus servers give one alert two start
//! times, and Alertmanager may report the end under either.

use std::collections::HashMap;

use jiff::SignedDuration;

use super::{AlertEpisode, EpisodeKey, ListedAlert};
use crate::ids::Fingerprint;
use crate::time::Time;

/// The result of merging one report into the known episodes of its label set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MergedEpisodes {
    pub change: EpisodeChange,
    /// Every alert firing that is new or was modified.
    pub changed: Vec<AlertEpisode>,
}

/// What a report changed; used for counters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EpisodeChange {
    New,
    Resolved,
    Known,
}

/// Merges a delivered episode into the stored episodes of the same label set. The caller may leave out of `known` only
/// episodes that both began earlier and were over when `episode` began.
///
/// The result does not depend on the order of deliveries: a reported end wins over an inferred one, and the earliest of
/// several inferred ends wins.
pub fn merge_delivered_episode(known: &[&AlertEpisode], episode: &AlertEpisode) -> MergedEpisodes {
    let start = episode.starts_at;
    let same = known.iter().find(|one| one.starts_at == start);
    let end = episode.ends_at.map(|end| if is_inferred_end(end) { end - INFERRED_END_OFFSET } else { end });
    let mut merged = same.map_or_else(|| episode.clone(), |same| AlertEpisode::clone(same));
    if episode.received_at < merged.received_at {
        merged.received_at = episode.received_at;
        merged.annotations = episode.annotations.clone();
    }
    merged.ends_at = match (same.and_then(|same| same.ends_at), end) {
        (Some(known), Some(end)) if !is_inferred_end(known) => Some(known.max(end)),
        (_, Some(end)) => Some(end),
        (known @ Some(_), None) => known,
        (None, None) if same.is_some() => None,
        (None, None) => infer_episode_end(known, start),
    };
    let superseded_at = |one: &AlertEpisode| match end {
        _ if same.is_none() && one.starts_at < start => Some(start),
        // The other episode began during this one, so two Prometheus servers reported the same firing with different
        // start times. End the later episode at its own start.
        Some(end) if start < one.starts_at && one.starts_at < end => Some(one.starts_at),
        _ => None,
    };
    let change = match same {
        None => EpisodeChange::New,
        Some(before) if before.is_firing() && !merged.is_firing() => EpisodeChange::Resolved,
        Some(_) => EpisodeChange::Known,
    };
    MergedEpisodes { change, changed: changed_episodes(known, merged, superseded_at) }
}

/// Like [`merge_delivered_episode`], for an alert that Alertmanager's API lists. It counts as firing even if a later episode
/// exists.
pub fn merge_listed_alert_into_episodes(known: &[&AlertEpisode], listed: &ListedAlert) -> MergedEpisodes {
    let start = listed.episode.starts_at;
    let same = known.iter().find(|one| one.starts_at == start);
    let now = same.map_or_else(
        || listed.episode.clone(),
        |same| {
            let mut merged = AlertEpisode::clone(same);
            merged.merge_listing(listed);
            merged
        },
    );
    let change = match same {
        Some(before) if before.is_firing() || !now.is_firing() => EpisodeChange::Known,
        _ => EpisodeChange::New,
    };
    let over = |one: &AlertEpisode| (same.is_none() && one.starts_at < start).then_some(start);
    MergedEpisodes { change, changed: changed_episodes(known, now, over) }
}

fn with_inferred_end(episode: &AlertEpisode, next_start: Time) -> AlertEpisode {
    AlertEpisode { ends_at: Some(next_start + INFERRED_END_OFFSET), ..episode.clone() }
}

/// Finds episodes that are still marked as firing although a later episode of the same label set has begun. Each is
/// returned with the start of that later episode. `episodes` must be sorted by start.
///
/// Older versions of pitlane stored such episodes. Use this only if there is no Alertmanager to poll, because
/// Alertmanager's own list is more reliable.
pub fn superseded_episodes_with_successor_start(episodes: &[AlertEpisode]) -> Vec<(EpisodeKey, Time)> {
    let mut next: HashMap<&Fingerprint, Time> = HashMap::with_capacity(episodes.len());
    let mut superseded = Vec::new();
    for episode in episodes.iter().rev() {
        let later = next.insert(&episode.fingerprint, episode.starts_at);
        superseded.extend(later.filter(|_| episode.is_firing()).map(|later| (episode.key(), later)));
    }
    superseded
}

/// The offset that is added to an end time that was inferred from another episode. Reported ends are whole
/// milliseconds, so the offset tells the two kinds apart.
const INFERRED_END_OFFSET: SignedDuration = SignedDuration::from_nanos(1);

fn is_inferred_end(end: Time) -> bool {
    end.subsec_nanosecond().rem_euclid(1_000_000) == 1
}

/// The latest possible end of an alert firing that began at `start` and has no reported end.
fn infer_episode_end(known: &[&AlertEpisode], start: Time) -> Option<Time> {
    let part_of = |one: &&&AlertEpisode| {
        one.starts_at < start && one.ends_at.is_some_and(|end| end > start && !is_inferred_end(end))
    };
    let next = || known.iter().map(|one| one.starts_at).filter(|next| *next > start).min();
    let over = if known.iter().any(|one| part_of(&one)) { Some(start) } else { next() };
    over.map(|at| at + INFERRED_END_OFFSET)
}

fn changed_episodes(
    known: &[&AlertEpisode],
    merged: AlertEpisode,
    superseded_at: impl Fn(&AlertEpisode) -> Option<Time>,
) -> Vec<AlertEpisode> {
    let earlier = |one: &AlertEpisode, at: Time| {
        one.ends_at.is_none_or(|end| is_inferred_end(end) && end > at + INFERRED_END_OFFSET)
    };
    let others = known.iter().filter(|one| one.starts_at != merged.starts_at);
    let mut all: Vec<AlertEpisode> = others
        .filter_map(|one| superseded_at(one).filter(|at| earlier(one, *at)).map(|at| with_inferred_end(one, at)))
        .collect();
    if known.iter().all(|one| **one != merged) {
        all.push(merged);
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::alert::matcher::Labels;

    fn at_second(second: i64) -> Time {
        Time::from_second(1_800_000_000 + second).expect("in range")
    }

    fn test_episode(start_second: i64, end_second: Option<i64>) -> AlertEpisode {
        let labels = Labels::new();
        AlertEpisode {
            fingerprint: "a".into(),
            labels,
            starts_at: at_second(start_second),
            received_at: at_second(start_second),
            ends_at: end_second.map(at_second),
            annotations: Default::default(),
        }
    }

    /// Delivers the episodes in order, and returns the resulting start and end of each.
    fn start_and_end_secs_after_delivering(episodes: &[AlertEpisode]) -> Vec<(i64, Option<i64>)> {
        let mut known: Vec<AlertEpisode> = Vec::new();
        for one in episodes {
            let near =
                |k: &&AlertEpisode| k.starts_at >= one.starts_at || k.ends_at.is_none_or(|end| end >= one.starts_at);
            let merged = merge_delivered_episode(&known.iter().filter(near).collect::<Vec<_>>(), one);
            for changed in merged.changed {
                known.retain(|k| k.starts_at != changed.starts_at);
                known.push(changed);
            }
            known.sort_by_key(|k| k.starts_at);
        }
        let second = |time: Time| time.as_second() - 1_800_000_000;
        known.iter().map(|k| (second(k.starts_at), k.ends_at.map(second))).collect()
    }

    #[test]
    fn a_new_start_ends_the_firing_before_it() {
        assert_eq!(
            start_and_end_secs_after_delivering(&[test_episode(0, None), test_episode(10, None)]),
            [(0, Some(10)), (10, None)]
        );
        assert_eq!(
            start_and_end_secs_after_delivering(&[test_episode(0, None), test_episode(10, Some(11))]),
            [(0, Some(10)), (10, Some(11))]
        );
        assert_eq!(
            start_and_end_secs_after_delivering(&[test_episode(10, Some(11)), test_episode(0, None)]),
            [(0, Some(10)), (10, Some(11))],
            "told late"
        );
        assert_eq!(
            start_and_end_secs_after_delivering(&[
                test_episode(0, None),
                test_episode(10, None),
                test_episode(0, None)
            ]),
            [(0, Some(10)), (10, None)],
            "echo"
        );
    }

    #[test]
    fn a_late_reported_end_replaces_the_inferred_one() {
        assert_eq!(
            start_and_end_secs_after_delivering(&[
                test_episode(0, None),
                test_episode(10, None),
                test_episode(0, Some(4))
            ]),
            [(0, Some(4)), (10, None)]
        );
    }

    /// Two servers saw the alert begin seconds apart. Alertmanager joins them under the earlier start and reports one
    /// end.
    #[test]
    fn one_alert_with_two_starts_ends_once() {
        for order in [[0, 15], [15, 0]] {
            let [first, second] = order.map(|start| test_episode(start, None));
            for last in order {
                let ends =
                    start_and_end_secs_after_delivering(&[first.clone(), second.clone(), test_episode(last, Some(60))]);
                assert!(ends.iter().all(|(_, end)| end.is_some()), "{order:?}, {last}: {ends:?}");
            }
        }
    }

    #[test]
    fn what_an_older_version_left_firing_is_found_where_it_fired_again() {
        let other = AlertEpisode { fingerprint: "b".into(), ..test_episode(1, None) };
        let all = [test_episode(0, None), other, test_episode(2, Some(3)), test_episode(5, None)];
        assert_eq!(superseded_episodes_with_successor_start(&all), [(all[0].key(), at_second(2))]);
    }

    #[test]
    fn what_is_listed_fires_whatever_began_later() {
        let old = with_inferred_end(&test_episode(0, None), at_second(10));
        let new = test_episode(10, Some(20));
        let listed = ListedAlert { episode: test_episode(0, None), updated_at: at_second(30), suppressed: false };
        let merged = merge_listed_alert_into_episodes(&[&old, &new], &listed);
        assert_eq!((merged.change, merged.changed), (EpisodeChange::New, vec![test_episode(0, None)]));
        let again = merge_delivered_episode(&[&test_episode(0, None), &new], &test_episode(0, None));
        assert_eq!(again, MergedEpisodes { change: EpisodeChange::Known, changed: Vec::new() });
    }
}
