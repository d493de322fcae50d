//! Dates log entries by pitlane's clock. A BMC's clock may be years off, but it measures the time between its entries
//! correctly unless it is set.

use std::time::Duration;

use pitlane_model::time::{Time, age_at, time_after};

use crate::view::ConversionResult;

/// If the log was read within this time, apart from the poll interval, its new entries count as having just happened.
/// It covers the age of the stored time of the last read, and a restart.
pub(super) const TIMELY_WITHIN: Duration = Duration::from_secs(15 * 60);

/// Returns a time for each entry, in order and never after `now`. `created` has the BMC's times.
///
/// After a long gap, a clock that fits the gap is trusted. Otherwise the entries are dated as early as they can be, so
/// that an old burst does not count as a recent one.
pub(super) fn date_entries(created: &[Option<Time>], last_read_at: Time, now: Time, poll_every: Duration) -> Vec<Time> {
    let mut offsets = Vec::new();
    let mut span = Duration::ZERO;
    let mut previous = None;
    // A longer step is the BMC's clock being set, as when a server boots and the clock leaves 1970.
    let step_max = age_at(now, last_read_at) + TIMELY_WITHIN;
    for time in created {
        let step = time.zip(previous).map(|(time, previous)| age_at(time, previous));
        span += step.filter(|step| *step <= step_max).unwrap_or_default();
        previous = time.or(previous);
        offsets.push(span);
    }

    let latest_start = now.checked_sub(span).or_fallback(Time::UNIX_EPOCH).max(Time::UNIX_EPOCH);
    let fits_gap = |time: &Time| time_after(*time, TIMELY_WITHIN) >= last_read_at && age_at(*time, now) < TIMELY_WITHIN;
    let start = match created.first().copied().flatten().filter(fits_gap) {
        _ if age_at(now, last_read_at) <= TIMELY_WITHIN + poll_every => latest_start,
        Some(by_bmc_clock) => by_bmc_clock.min(latest_start),
        None => last_read_at.min(latest_start),
    };

    offsets.into_iter().map(|offset| time_after(start, offset).min(now)).collect()
}
