//! Estimates how long a restore takes: the total size of the disks, divided by the restore rate of the two storages.

use std::cmp::Reverse;

use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::{GuestRecoveryInfo, RestoreTest, RestoreTime};
use pitlane_model::state::StoredState;
use pitlane_model::text::words::format_size;
use pitlane_model::time::Period;

use crate::view::DecisionView;

/// The rate is averaged over this many recent restore tests, so that one nearly empty disk does not set it and a
/// replaced server's rate ages out.
const RESTORE_TESTS_AVERAGED: usize = 5;

/// Estimates how long a restore of `bytes` between two storages takes. A measured rate takes precedence over a
/// configured one.
pub(crate) fn estimate_restore_time(
    bytes: u64,
    source_storage: &str,
    target_storage: &str,
    view: &DecisionView,
) -> RestoreTime {
    let (source_storage, unknown) =
        (storage_name_of_volume(source_storage), |basis| RestoreTime { at_least: None, basis });
    match (
        measured_bytes_per_sec(source_storage, target_storage, view),
        configured_bytes_per_sec(source_storage, target_storage, view),
    ) {
        _ if bytes == 0 => unknown("the size of its disks is not known".to_owned()),
        (Some(rate), _) => restore_time_at_rate(bytes, rate, "as measured"),
        (None, Some(rate)) => restore_time_at_rate(bytes, rate, "as declared"),
        (None, None) => unknown(format!("no rate from {source_storage} to {target_storage} is measured or declared")),
    }
}

/// The guest's newest restore test. A test of an earlier guest with the same ID does not count.
pub(crate) fn newest_test_of<'s>(recovery_info: &GuestRecoveryInfo, state: &'s StoredState) -> Option<&'s RestoreTest> {
    let is_own = |test: &&RestoreTest| test.guest == recovery_info.guest && Some(test.at) >= recovery_info.created_at;
    state.trials.iter().filter(is_own).max_by_key(|test| test.at)
}

pub(crate) fn restore_time_at_rate(bytes: u64, bytes_per_sec: u64, rate_origin: &str) -> RestoreTime {
    let at_least = Some(Period::secs((bytes / bytes_per_sec.max(1)).max(1)));
    RestoreTime {
        at_least,
        basis: format!("{} of disks at {}/s {rate_origin}", format_size(bytes), format_size(bytes_per_sec)),
    }
}

fn measured_bytes_per_sec(source_storage: &str, target_storage: &str, view: &DecisionView) -> Option<u64> {
    let of_pair = view.state.trials.iter().filter(|trial| trial.from == source_storage && trial.to == target_storage);
    let mut worked: Vec<_> =
        of_pair.filter_map(|trial| Some((Reverse(trial.at), trial.bytes, trial.took?.0.as_secs()))).collect();
    worked.sort();
    worked.truncate(RESTORE_TESTS_AVERAGED);
    let bytes = worked.iter().fold(0, |sum: u64, (_, bytes, _)| sum.saturating_add(*bytes));
    bytes.checked_div(worked.iter().map(|(.., secs)| secs).sum()).filter(|rate| *rate > 0)
}

fn configured_bytes_per_sec(source_storage: &str, target_storage: &str, view: &DecisionView) -> Option<u64> {
    let fitting = view
        .rules
        .recovery
        .rates
        .iter()
        .filter(|rate| rate.from == source_storage && rate.to.as_ref().is_none_or(|name| name == target_storage));
    let closest = fitting.max_by_key(|rate| rate.to.is_some());
    closest.map(|one| one.rate).or(view.rules.limits.recovery.restore_rate).filter(|rate| *rate > 0)
}
