//! Estimates how long a restore takes: the total size of the disks, divided by the restore rate of the two storages.

use std::cmp::Reverse;

use pitlane_model::observed::storage_of;
use pitlane_model::recovery::RestoreTime;
use pitlane_model::text::words::format_size;
use pitlane_model::time::Period;

use crate::view::DecisionView;

/// The rate is averaged over this many recent restore tests, so that one nearly empty disk does not set it and a
/// replaced server's rate ages out.
const RESTORE_TESTS_AVERAGED: usize = 5;

/// A measured rate takes precedence over a configured one.
pub(crate) fn estimate_restore_time(bytes: u64, from: &str, to: &str, view: &DecisionView) -> RestoreTime {
    let (from, unknown) = (storage_of(from), |basis| RestoreTime { at_least: None, basis });
    match (measured_rate(from, to, view), configured_rate(from, to, view)) {
        _ if bytes == 0 => unknown("the size of its disks is not known".to_owned()),
        (Some(rate), _) => restore_time_at_rate(bytes, rate, "as measured"),
        (None, Some(rate)) => restore_time_at_rate(bytes, rate, "as declared"),
        (None, None) => unknown(format!("no rate from {from} to {to} is measured or declared")),
    }
}

pub(crate) fn restore_time_at_rate(bytes: u64, rate: u64, origin: &str) -> RestoreTime {
    let at_least = Some(Period::secs((bytes / rate.max(1)).max(1)));
    RestoreTime { at_least, basis: format!("{} of disks at {}/s {origin}", format_size(bytes), format_size(rate)) }
}

fn measured_rate(from: &str, to: &str, view: &DecisionView) -> Option<u64> {
    let of_pair = view.state.trials.iter().filter(|trial| trial.from == from && trial.to == to);
    let mut worked: Vec<_> =
        of_pair.filter_map(|trial| Some((Reverse(trial.at), trial.bytes, trial.took?.0.as_secs()))).collect();
    worked.sort();
    worked.truncate(RESTORE_TESTS_AVERAGED);
    let bytes = worked.iter().fold(0, |sum: u64, (_, bytes, _)| sum.saturating_add(*bytes));
    bytes.checked_div(worked.iter().map(|(.., secs)| secs).sum()).filter(|rate| *rate > 0)
}

fn configured_rate(from: &str, to: &str, view: &DecisionView) -> Option<u64> {
    let fitting = view
        .rules
        .recovery
        .rates
        .iter()
        .filter(|rate| rate.from == from && rate.to.as_ref().is_none_or(|name| name == to));
    let closest = fitting.max_by_key(|rate| rate.to.is_some());
    closest.map(|one| one.rate).or(view.rules.limits.recovery.restore_rate).filter(|rate| *rate > 0)
}
