//! One label set has one alert at a time. Alertmanager reports the newest firing only: where an alert comes back between two
//! deliveries, the end of the one before is never reported, and a new start is the only sign of it. Two Prometheus servers give
//! one alert two starts, of which Alertmanager may tell the end of either.

use std::collections::HashMap;

use jiff::SignedDuration;

use super::{Episode, EpisodeKey, Listed};
use crate::ids::Fingerprint;
use crate::time::Time;

/// What a telling makes of what was known of its label set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Merged {
    pub news: News,
    /// Every episode that is not what it was.
    pub changed: Vec<Episode>,
}

/// For counting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum News {
    New,
    Resolved,
    Known,
}

/// A delivery. `known`: of the same label set all that fire, that ended after `episode` began, or that began no earlier.
///
/// What comes of many deliveries does not depend on their order: a reported end counts before one that only follows, and
/// of several that follow the earliest does.
pub fn deliver(known: &[&Episode], episode: &Episode) -> Merged {
    let start = episode.starts_at;
    let same = known.iter().find(|one| one.starts_at == start);
    let end = episode.ends_at.map(|end| if follows(end) { end - UNREPORTED } else { end });
    let mut now = same.map_or_else(|| episode.clone(), |same| Episode::clone(same));
    now.received_at = now.received_at.min(episode.received_at);
    now.ends_at = match (same.and_then(|same| same.ends_at), end) {
        (Some(known), Some(end)) if !follows(known) => Some(known.max(end)),
        (_, Some(end)) => Some(end),
        (known @ Some(_), None) => known,
        (None, None) if same.is_some() => None,
        (None, None) => following(known, start),
    };
    let over = |one: &Episode| match end {
        _ if same.is_none() && one.starts_at < start => Some(start),
        // Part of this one: two servers saw it begin at two times.
        Some(end) if start < one.starts_at && one.starts_at < end => Some(one.starts_at),
        _ => None,
    };
    let news = match same {
        None => News::New,
        Some(before) if before.fires() && !now.fires() => News::Resolved,
        Some(_) => News::Known,
    };
    Merged { news, changed: changed(known, now, over) }
}

/// As [`deliver`], for what Alertmanager lists: it fires, whatever began later.
pub fn list(known: &[&Episode], listed: &Listed) -> Merged {
    let start = listed.episode.starts_at;
    let same = known.iter().find(|one| one.starts_at == start);
    let now = same.map_or_else(
        || listed.episode.clone(),
        |same| {
            let mut level = Episode::clone(same);
            level.level(listed);
            level
        },
    );
    let news = match same {
        Some(before) if before.fires() || !now.fires() => News::Known,
        _ => News::New,
    };
    let over = |one: &Episode| (same.is_none() && one.starts_at < start).then_some(start);
    Merged { news, changed: changed(known, now, over) }
}

fn outlived(old: &Episode, next: Time) -> Episode {
    Episode { ends_at: Some(next + UNREPORTED), ..old.clone() }
}

/// What fires although its label set began anew later, with that later start: stored by a version in which a new start did not
/// end the old one. For sites without an Alertmanager to ask; where one lists what fires, it knows better. `all`: by start.
pub fn left_firing(all: &[Episode]) -> Vec<(EpisodeKey, Time)> {
    let mut next: HashMap<&Fingerprint, Time> = HashMap::new();
    let mut left = Vec::new();
    for episode in all.iter().rev() {
        let later = next.insert(&episode.fingerprint, episode.starts_at);
        left.extend(later.filter(|_| episode.fires()).map(|later| (episode.key(), later)));
    }
    left
}

/// Reported ends are whole milliseconds. One that only follows from another episode is this much later.
const UNREPORTED: SignedDuration = SignedDuration::from_nanos(1);

fn follows(end: Time) -> bool {
    end.subsec_nanosecond().rem_euclid(1_000_000) == 1
}

/// When one that began at `start`, and has no reported end, was over at the latest.
fn following(known: &[&Episode], start: Time) -> Option<Time> {
    let part_of = |one: &&&Episode| {
        one.starts_at < start && one.ends_at.is_some_and(|end| end > start && !follows(end))
    };
    let next = || known.iter().map(|one| one.starts_at).filter(|next| *next > start).min();
    let over = if known.iter().any(|one| part_of(&one)) { Some(start) } else { next() };
    over.map(|at| at + UNREPORTED)
}

fn changed(known: &[&Episode], now: Episode, over: impl Fn(&Episode) -> Option<Time>) -> Vec<Episode> {
    let earlier =
        |one: &Episode, at: Time| one.ends_at.is_none_or(|end| follows(end) && end > at + UNREPORTED);
    let others = known.iter().filter(|one| one.starts_at != now.starts_at);
    let mut all: Vec<Episode> = others
        .filter_map(|one| over(one).filter(|at| earlier(one, *at)).map(|at| outlived(one, at)))
        .collect();
    if known.iter().all(|one| **one != now) {
        all.push(now);
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matcher::Labels;

    fn at(second: i64) -> Time {
        Time::from_second(1_800_000_000 + second).expect("in range")
    }

    fn episode(start: i64, end: Option<i64>) -> Episode {
        let labels = Labels::new();
        Episode {
            fingerprint: "a".into(),
            labels,
            starts_at: at(start),
            received_at: at(start),
            ends_at: end.map(at),
        }
    }

    /// After all of them, in their order: start and end of each.
    fn after(all: &[Episode]) -> Vec<(i64, Option<i64>)> {
        let mut known: Vec<Episode> = Vec::new();
        for one in all {
            let near = |k: &&Episode| {
                k.starts_at >= one.starts_at || k.ends_at.is_none_or(|end| end >= one.starts_at)
            };
            let merged = deliver(&known.iter().filter(near).collect::<Vec<_>>(), one);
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
        assert_eq!(after(&[episode(0, None), episode(10, None)]), [(0, Some(10)), (10, None)]);
        assert_eq!(after(&[episode(0, None), episode(10, Some(11))]), [(0, Some(10)), (10, Some(11))]);
        assert_eq!(
            after(&[episode(10, Some(11)), episode(0, None)]),
            [(0, Some(10)), (10, Some(11))],
            "told late"
        );
        assert_eq!(
            after(&[episode(0, None), episode(10, None), episode(0, None)]),
            [(0, Some(10)), (10, None)],
            "echo"
        );
    }

    #[test]
    fn the_end_itself_counts_when_it_comes_after_all() {
        assert_eq!(
            after(&[episode(0, None), episode(10, None), episode(0, Some(4))]),
            [(0, Some(4)), (10, None)]
        );
    }

    /// Two servers saw it seconds apart; Alertmanager joins them under the earlier start, and reports one end.
    #[test]
    fn one_alert_with_two_starts_ends_once() {
        for order in [[0, 15], [15, 0]] {
            let [first, second] = order.map(|start| episode(start, None));
            for last in order {
                let ends = after(&[first.clone(), second.clone(), episode(last, Some(60))]);
                assert!(ends.iter().all(|(_, end)| end.is_some()), "{order:?}, {last}: {ends:?}");
            }
        }
    }

    #[test]
    fn what_an_older_version_left_firing_is_found_where_it_fired_again() {
        let other = Episode { fingerprint: "b".into(), ..episode(1, None) };
        let all = [episode(0, None), other, episode(2, Some(3)), episode(5, None)];
        assert_eq!(left_firing(&all), [(all[0].key(), at(2))]);
    }

    #[test]
    fn what_is_listed_fires_whatever_began_later() {
        let (old, new) = (outlived(&episode(0, None), at(10)), episode(10, Some(20)));
        let listed = Listed { episode: episode(0, None), updated_at: at(30), suppressed: false };
        let merged = list(&[&old, &new], &listed);
        assert_eq!((merged.news, merged.changed), (News::New, vec![episode(0, None)]));
        let again = deliver(&[&episode(0, None), &new], &episode(0, None));
        assert_eq!(again, Merged { news: News::Known, changed: Vec::new() });
    }
}
