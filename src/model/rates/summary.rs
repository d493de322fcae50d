//! Condenses many measurements into the figures of one cluster.
//!
//! The figures are medians weighted by size and age. This keeps a single stalled migration or an old measurement from
//! dominating. Migrations that ran alone are preferred, because sharing the network slows a migration down. Failed
//! migrations are never measured.

use std::collections::{BTreeMap, BTreeSet};

use super::{MeasuredMigration, MigrationRates, RateEstimate};
use crate::ids::{GuestId, NodeName};
use crate::observed::GuestKind;
use crate::time::{Time, age_at};

/// The maximum ages of measurements, in days, that are tried in turn. If there are too few recent measurements, older
/// ones are better than a guess.
const WINDOWS_DAYS: [u32; 3] = [30, 90, 365];
/// If a time window has fewer measurements than this, the next longer one is tried.
const MIGRATIONS_MIN: usize = 10;
/// The weight of a measurement halves after this many days.
const HALF_LIFE_DAYS: u64 = 7;
/// Caps a measurement's weight at 16 GiB, so that one huge guest cannot dominate.
const WEIGHT_BYTES_MAX: u64 = 16 << 30;
/// The number of measurements needed to determine the rate of a single migration or the limit of a node's network.
const ALONE_MIN: usize = 3;
/// A migration counts as having run alone if its `concurrent_percent` is at most this. 100 stands for one other
/// migration sharing its network the whole time.
const ALONE_MAX: u64 = 25;
/// Parallel migrations have hit the network's limit if together they reach less than this percentage of their separate
/// rates.
const LIMITED_PERCENT: u64 = 85;

/// With fewer measurements than this, a forecast is at least as long as with the default figures, because all
/// measurements may be of small idle guests.
pub(super) const TRUSTED_MIN: usize = 5;

/// Computes the figures from the measurements, weighted by their age at `now`.
pub(super) fn compute_rates(measurements: &[MeasuredMigration], now: Time) -> MigrationRates {
    let mut rates = MigrationRates::default();
    let Some((days, counted)) = select_window_days_and_measurements(measurements, now) else { return rates };
    let streams: Vec<MemoryStream> =
        counted.iter().filter_map(|one| MemoryStream::from_migration(one, &counted, now)).collect();
    rates.migrations = u32::try_from(counted.len()).unwrap_or(u32::MAX);
    rates.window_days = days;
    rates.stream = estimate_unshared_migration_rate(&streams).unwrap_or(rates.stream);
    rates.wires = estimate_network_limit_per_node(&streams, rates.stream);
    rates.carried = weighted_quantile(streams.iter().map(|one| (one.combined_rate, one.weight)).collect(), 75);
    let live = |one: &&&MeasuredMigration| one.kind == GuestKind::Qemu && one.ran;
    let of = |which: &dyn Fn(&&&MeasuredMigration) -> bool,
              what: &dyn Fn(&MeasuredMigration) -> Option<u64>,
              percent: u64| {
        let values = counted.iter().filter(|one| which(one));
        weighted_quantile(
            values.filter_map(|one| Some((what(one)?, measurement_weight_by_age(one, now)))).collect(),
            percent,
        )
    };
    let container = |one: &&&MeasuredMigration| one.kind == GuestKind::Lxc && one.ran;
    let stopped = |one: &&&MeasuredMigration| !one.ran;
    rates.disk = of(&|_| true, &|one| one.disks?.rate, 50).unwrap_or(rates.disk);
    rates.dirty = of(&live, &|one| one.dirty, 50).unwrap_or(rates.dirty);
    rates.dirties = latest_dirty_rates_by_guest(&counted);
    // The downtime is the 90th percentile. An average would hide how long the slower guests are down.
    rates.downtime_ms = of(&live, &|one| one.downtime_ms, 90).unwrap_or(rates.downtime_ms);
    rates.setup_ms = of(&live, &|one| one.fixed_ms, 50).unwrap_or(rates.setup_ms);
    rates.restart_ms = of(&container, &|one| one.fixed_ms, 50).unwrap_or(rates.restart_ms);
    rates.offline_ms = of(&stopped, &|one| one.fixed_ms, 50).unwrap_or(rates.offline_ms);
    if counted.len() < TRUSTED_MIN { pessimistic_rates(rates) } else { rates }
}

/// For each figure, picks the measured or the default value, whichever makes a drain take longer.
fn pessimistic_rates(measured: MigrationRates) -> MigrationRates {
    let usual = MigrationRates::default();
    let slower = |one: RateEstimate, other: RateEstimate| if other.value < one.value { other } else { one };
    let longer = |one: RateEstimate, other: RateEstimate| if other.value > one.value { other } else { one };
    MigrationRates {
        stream: slower(measured.stream, usual.stream),
        disk: slower(measured.disk, usual.disk),
        dirty: longer(measured.dirty, usual.dirty),
        downtime_ms: longer(measured.downtime_ms, usual.downtime_ms),
        setup_ms: longer(measured.setup_ms, usual.setup_ms),
        restart_ms: longer(measured.restart_ms, usual.restart_ms),
        offline_ms: longer(measured.offline_ms, usual.offline_ms),
        ..measured
    }
}

/// Selects the shortest time window with enough measurements, or else the one with the most. Returns its length in days
/// and its measurements.
fn select_window_days_and_measurements(
    measurements: &[MeasuredMigration],
    now: Time,
) -> Option<(u32, Vec<&MeasuredMigration>)> {
    let mut best: Option<(u32, Vec<&MeasuredMigration>)> = None;
    for days in WINDOWS_DAYS {
        let young = |one: &&MeasuredMigration| age_at(now, one.ended).as_secs() <= u64::from(days) * 86_400;
        let counted: Vec<&MeasuredMigration> = measurements.iter().filter(young).collect();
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
    /// The average number, in hundredths, of concurrent migrations with the same source.
    same_source_percent: u64,
    /// Bytes per second that left the source node in this and the concurrent migrations.
    combined_rate: u64,
}

impl MemoryStream {
    fn from_migration(migration: &MeasuredMigration, measurements: &[&MeasuredMigration], now: Time) -> Option<Self> {
        let sent = migration.memory?;
        let rate = sent.rate?;
        let mut stream = Self {
            from: migration.from.clone(),
            rate,
            weight: (sent.bytes.min(WEIGHT_BYTES_MAX) >> 20).max(1) * measurement_weight_by_age(migration, now),
            concurrent_percent: 0,
            same_source_percent: 0,
            combined_rate: rate,
        };
        for other in measurements.iter().filter(|other| other.task != migration.task && other.memory.is_some()) {
            let share = overlap_percent(migration, other);
            if other.from == migration.from {
                stream.same_source_percent += share;
                let other_rate = other.memory.and_then(|sent| sent.rate).unwrap_or(0);
                stream.combined_rate = stream.combined_rate.saturating_add(other_rate / 100 * share);
            }
            if other.from == migration.from || other.to == migration.to {
                stream.concurrent_percent += share;
            }
        }
        Some(stream)
    }
}

/// The percentage of the duration of `migration` during which `other` also ran.
fn overlap_percent(migration: &MeasuredMigration, other: &MeasuredMigration) -> u64 {
    let both = age_at(migration.ended.min(other.ended), migration.started.max(other.started)).as_millis();
    let all = age_at(migration.ended, migration.started).as_millis().max(1);
    u64::try_from(both * 100 / all).unwrap_or(100).min(100)
}

/// The rate of a migration that no other one slows down. If too few ran alone, the upper quartile is the best estimate,
/// because concurrency only ever lowers the rate.
fn estimate_unshared_migration_rate(streams: &[MemoryStream]) -> Option<RateEstimate> {
    let alone: Vec<(u64, u64)> =
        streams.iter().filter(|one| one.concurrent_percent <= ALONE_MAX).map(|one| (one.rate, one.weight)).collect();
    if alone.len() >= ALONE_MIN {
        return weighted_quantile(alone, 50);
    }
    weighted_quantile(streams.iter().map(|one| (one.rate, one.weight)).collect(), 75)
}

/// Estimates each node's network limit as the combined rate of its parallel migrations. A node gets an entry only if
/// those migrations were clearly slower than a migration that runs alone.
fn estimate_network_limit_per_node(
    streams: &[MemoryStream],
    single_stream_rate: RateEstimate,
) -> BTreeMap<NodeName, RateEstimate> {
    let limited = |one: &&MemoryStream| {
        let each_alone = u128::from(single_stream_rate.value) * u128::from(100 + one.same_source_percent) / 100;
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
fn latest_dirty_rates_by_guest(measurements: &[&MeasuredMigration]) -> BTreeMap<GuestId, u64> {
    let mut newest: BTreeMap<GuestId, (Time, u64)> = BTreeMap::new();
    for one in measurements {
        let known = newest.get(&one.guest).is_some_and(|(at, _)| *at >= one.ended);
        if let (Some(dirty), false) = (one.dirty, known) {
            newest.insert(one.guest, (one.ended, dirty));
        }
    }
    newest.into_iter().map(|(guest, (_, dirty))| (guest, dirty)).collect()
}

/// The weight of a measurement: 1024 when new, halved after each half-life.
fn measurement_weight_by_age(migration: &MeasuredMigration, now: Time) -> u64 {
    let halvings = age_at(now, migration.ended).as_secs() / (HALF_LIFE_DAYS * 86_400);
    1024 >> halvings.min(10)
}

/// The value below which `percent` of the total weight lies. The result does not depend on the order of the values.
fn weighted_quantile(mut values_with_weights: Vec<(u64, u64)>, percent: u64) -> Option<RateEstimate> {
    values_with_weights.sort_unstable();
    let all: u128 = values_with_weights.iter().map(|(_, weight)| u128::from(*weight)).sum();
    let rests_on = u32::try_from(values_with_weights.len()).unwrap_or(u32::MAX);
    let mut below = 0_u128;
    for (value, weight) in values_with_weights {
        below += u128::from(weight);
        if below * 100 >= all * u128::from(percent) {
            return Some(RateEstimate { value, rests_on });
        }
    }
    None
}
