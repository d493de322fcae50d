//! Condenses many measurements into the figures of one cluster.
//!
//! The figures are medians weighted by size and age, so that neither one stalled migration nor last month's network
//! dominates. A migration that shared the network shows less than a stream can carry, so those that ran alone are
//! preferred. Failed migrations are never measured.

use std::collections::{BTreeMap, BTreeSet};

use super::{MeasuredMigration, MigrationRates, RateEstimate};
use crate::ids::{GuestId, NodeName};
use crate::observed::GuestKind;
use crate::time::{Time, age_at};

/// The windows that are tried in turn. If the recent one has too few measurements, older ones are better than a guess.
const WINDOWS_DAYS: [u32; 3] = [30, 90, 365];
/// A window with fewer measurements than this is widened.
const MIGRATIONS_MIN: usize = 10;
/// The weight of a measurement halves after this many days.
const HALF_LIFE_DAYS: u64 = 7;
/// Caps a measurement's weight at 16 GiB, so that one huge guest cannot dominate.
const WEIGHT_BYTES_MAX: u64 = 16 << 30;
/// The number of samples needed to determine a stream's rate or a network's limit.
const ALONE_MIN: usize = 3;
/// A migration counts as having run alone if on average at most this many others, in hundredths, shared its network.
const ALONE_MAX: u64 = 25;
/// Parallel migrations have hit the network's limit if together they reach less than this percentage of their separate
/// rates.
const LIMITED_PERCENT: u64 = 85;

/// With fewer measurements than this, no forecast is shorter than with the defaults, because they may all be of small
/// idle guests.
pub(super) const TRUSTED_MIN: usize = 5;

/// Computes the figures from the measurements, weighted by their age at `now`.
pub(super) fn compute_rates(all: &[MeasuredMigration], now: Time) -> MigrationRates {
    let mut found = MigrationRates::default();
    let Some((days, counted)) = select_window(all, now) else { return found };
    let streams: Vec<MemoryStream> =
        counted.iter().filter_map(|one| MemoryStream::from_migration(one, &counted, now)).collect();
    found.migrations = u32::try_from(counted.len()).unwrap_or(u32::MAX);
    found.window_days = days;
    found.stream = single_stream_rate(&streams).unwrap_or(found.stream);
    found.wires = network_limits(&streams, found.stream);
    found.carried = weighted_quantile(streams.iter().map(|one| (one.combined_rate, one.weight)).collect(), 75);
    let live = |one: &&&MeasuredMigration| one.kind == GuestKind::Qemu && one.ran;
    let of = |which: &dyn Fn(&&&MeasuredMigration) -> bool,
              what: &dyn Fn(&MeasuredMigration) -> Option<u64>,
              percent: u64| {
        let values = counted.iter().filter(|one| which(one));
        weighted_quantile(values.filter_map(|one| Some((what(one)?, age_weight(one, now)))).collect(), percent)
    };
    let container = |one: &&&MeasuredMigration| one.kind == GuestKind::Lxc && one.ran;
    let stopped = |one: &&&MeasuredMigration| !one.ran;
    found.disk = of(&|_| true, &|one| one.disks?.rate, 50).unwrap_or(found.disk);
    found.dirty = of(&live, &|one| one.dirty, 50).unwrap_or(found.dirty);
    found.dirties = dirty_rates_by_guest(&counted);
    // Use the 90th percentile, because an average does not tell how long one guest may be down.
    found.downtime_ms = of(&live, &|one| one.downtime_ms, 90).unwrap_or(found.downtime_ms);
    found.setup_ms = of(&live, &|one| one.fixed_ms, 50).unwrap_or(found.setup_ms);
    found.restart_ms = of(&container, &|one| one.fixed_ms, 50).unwrap_or(found.restart_ms);
    found.offline_ms = of(&stopped, &|one| one.fixed_ms, 50).unwrap_or(found.offline_ms);
    if counted.len() < TRUSTED_MIN { pessimistic_rates(found) } else { found }
}

/// For each figure, picks the measured or the default value, whichever makes a drain take longer.
fn pessimistic_rates(found: MigrationRates) -> MigrationRates {
    let usual = MigrationRates::default();
    let slower = |one: RateEstimate, other: RateEstimate| if other.value < one.value { other } else { one };
    let longer = |one: RateEstimate, other: RateEstimate| if other.value > one.value { other } else { one };
    MigrationRates {
        stream: slower(found.stream, usual.stream),
        disk: slower(found.disk, usual.disk),
        dirty: longer(found.dirty, usual.dirty),
        downtime_ms: longer(found.downtime_ms, usual.downtime_ms),
        setup_ms: longer(found.setup_ms, usual.setup_ms),
        restart_ms: longer(found.restart_ms, usual.restart_ms),
        offline_ms: longer(found.offline_ms, usual.offline_ms),
        ..found
    }
}

/// Selects the shortest window with enough measurements, or else the one with the most.
fn select_window(all: &[MeasuredMigration], now: Time) -> Option<(u32, Vec<&MeasuredMigration>)> {
    let mut best: Option<(u32, Vec<&MeasuredMigration>)> = None;
    for days in WINDOWS_DAYS {
        let young = |one: &&MeasuredMigration| age_at(now, one.ended).as_secs() <= u64::from(days) * 86_400;
        let counted: Vec<&MeasuredMigration> = all.iter().filter(young).collect();
        if best.as_ref().is_none_or(|(_, fewer)| fewer.len() < counted.len()) && !counted.is_empty() {
            best = Some((days, counted));
        }
        if best.as_ref().is_some_and(|(_, counted)| counted.len() >= MIGRATIONS_MIN) {
            break;
        }
    }
    best
}

/// The memory transfer of one migration.
struct MemoryStream {
    from: NodeName,
    rate: u64,
    weight: u64,
    /// The average number, in hundredths, of concurrent migrations with the same source or target.
    concurrent_percent: u64,
    /// Like `concurrent_percent`, but only migrations from the same source.
    same_source_percent: u64,
    /// Bytes per second that left the source node in this and the concurrent migrations.
    combined_rate: u64,
}

impl MemoryStream {
    fn from_migration(one: &MeasuredMigration, all: &[&MeasuredMigration], now: Time) -> Option<Self> {
        let sent = one.memory?;
        let rate = sent.rate?;
        let mut stream = Self {
            from: one.from.clone(),
            rate,
            weight: (sent.bytes.min(WEIGHT_BYTES_MAX) >> 20).max(1) * age_weight(one, now),
            concurrent_percent: 0,
            same_source_percent: 0,
            combined_rate: rate,
        };
        for other in all.iter().filter(|other| other.task != one.task && other.memory.is_some()) {
            let share = overlap_percent(one, other);
            if other.from == one.from {
                stream.same_source_percent += share;
                let other_rate = other.memory.and_then(|sent| sent.rate).unwrap_or(0);
                stream.combined_rate = stream.combined_rate.saturating_add(other_rate / 100 * share);
            }
            if other.from == one.from || other.to == one.to {
                stream.concurrent_percent += share;
            }
        }
        Some(stream)
    }
}

/// The percentage of the duration of `one` during which `other` also ran.
fn overlap_percent(one: &MeasuredMigration, other: &MeasuredMigration) -> u64 {
    let both = age_at(one.ended.min(other.ended), one.started.max(other.started)).as_millis();
    let all = age_at(one.ended, one.started).as_millis().max(1);
    u64::try_from(both * 100 / all).unwrap_or(100).min(100)
}

/// The rate of a migration that no other one slows down. If too few ran alone, the upper quartile is the best estimate,
/// because concurrency only ever lowers the rate.
fn single_stream_rate(all: &[MemoryStream]) -> Option<RateEstimate> {
    let alone: Vec<(u64, u64)> =
        all.iter().filter(|one| one.concurrent_percent <= ALONE_MAX).map(|one| (one.rate, one.weight)).collect();
    if alone.len() >= ALONE_MIN {
        return weighted_quantile(alone, 50);
    }
    weighted_quantile(all.iter().map(|one| (one.rate, one.weight)).collect(), 75)
}

/// The network limit of each node whose parallel migrations were clearly slower than a single one: their combined rate.
fn network_limits(streams: &[MemoryStream], lone: RateEstimate) -> BTreeMap<NodeName, RateEstimate> {
    let limited = |one: &&MemoryStream| {
        let each_alone = u128::from(lone.value) * u128::from(100 + one.same_source_percent) / 100;
        one.same_source_percent >= 50 && u128::from(one.combined_rate) * 100 < each_alone * u128::from(LIMITED_PERCENT)
    };
    let from: BTreeSet<&NodeName> = streams.iter().map(|one| &one.from).collect();
    from.into_iter()
        .filter_map(|node| {
            let seen = streams.iter().filter(|one| &one.from == node).filter(limited);
            let sums: Vec<(u64, u64)> = seen.map(|one| (one.combined_rate, one.weight)).collect();
            let enough = sums.len() >= ALONE_MIN;
            Some((node.clone(), weighted_quantile(sums, 50).filter(|_| enough)?))
        })
        .collect()
}

/// The most recently measured dirty rate of each guest.
fn dirty_rates_by_guest(counted: &[&MeasuredMigration]) -> BTreeMap<GuestId, u64> {
    let mut newest: BTreeMap<GuestId, (Time, u64)> = BTreeMap::new();
    for one in counted {
        let known = newest.get(&one.guest).is_some_and(|(at, _)| *at >= one.ended);
        if let (Some(dirty), false) = (one.dirty, known) {
            newest.insert(one.guest, (one.ended, dirty));
        }
    }
    newest.into_iter().map(|(guest, (_, dirty))| (guest, dirty)).collect()
}

/// The weight of a measurement: 1024 when new, halved after each half-life.
fn age_weight(one: &MeasuredMigration, now: Time) -> u64 {
    let halvings = age_at(now, one.ended).as_secs() / (HALF_LIFE_DAYS * 86_400);
    1024 >> halvings.min(10)
}

/// The value below which `percent` of the weight lies. The result does not depend on the order of `values`.
fn weighted_quantile(mut values: Vec<(u64, u64)>, percent: u64) -> Option<RateEstimate> {
    values.sort_unstable();
    let all: u128 = values.iter().map(|(_, weight)| u128::from(*weight)).sum();
    let rests_on = u32::try_from(values.len()).unwrap_or(u32::MAX);
    let mut below = 0_u128;
    for (value, weight) in values {
        below += u128::from(weight);
        if below * 100 >= all * u128::from(percent) {
            return Some(RateEstimate { value, rests_on });
        }
    }
    None
}
