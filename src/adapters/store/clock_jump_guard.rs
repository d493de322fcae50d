//! Keeps long-term data from being deleted just after the clock jumped forward: deletion is irreversible and never
//! urgent.
//!
//! The clock is checked once an hour. If it is more than two days past the previous check, either it was set forward or
//! pitlane was not running, and the two cannot be told apart. Deletion then pauses for a week, which leaves time to
//! notice a wrong clock.

use std::time::Duration;

use pitlane_model::time::{Time, time_after};

const JUMP_THRESHOLD: Duration = Duration::from_secs(2 * 24 * 3600);
const PAUSE_AFTER_JUMP: Duration = Duration::from_secs(7 * 24 * 3600);

/// The state that is stored between two checks for a clock jump.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ClockJumpGuard {
    pub(super) checked_at: Option<Time>,
    pub(super) paused_until: Option<Time>,
}

impl ClockJumpGuard {
    /// The keys under which `checked_at` and `paused_until` are stored in the `meta` table.
    pub(super) const KEYS: [&str; 2] = ["kept_asked_at", "kept_rests_until"];

    /// Returns whether data may be deleted at `now`, and the state to store for the next check.
    #[must_use]
    pub(super) fn may_delete_and_next_state(self, now: Time) -> (bool, Self) {
        let checked_at = Some(now);
        let Some(last) = self.checked_at else { return (true, Self { checked_at, paused_until: None }) };
        if now > time_after(last, JUMP_THRESHOLD) {
            return (false, Self { checked_at, paused_until: Some(time_after(now, PAUSE_AFTER_JUMP)) });
        }
        // If the clock was set back, cancel the pause: its end was computed from a wrong time.
        let paused_until = self.paused_until.filter(|_| now >= last);
        let paused_until = paused_until.filter(|until| *until > now);
        (paused_until.is_none(), Self { checked_at, paused_until })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: u64 = 24 * 3600;

    fn time_at(secs: u64) -> Time {
        time_after(Time::UNIX_EPOCH, Duration::from_secs(secs))
    }

    /// For each of these consecutive check times, whether deletion is allowed.
    fn is_deletion_allowed_at_each(check_times_secs: &[u64]) -> Vec<bool> {
        let mut guard = ClockJumpGuard::default();
        let ask = |secs: &u64| {
            let (may_delete, next) = guard.may_delete_and_next_state(time_at(*secs));
            guard = next;
            may_delete
        };
        check_times_secs.iter().map(ask).collect()
    }

    #[test]
    fn deletion_is_allowed_while_the_clock_advances_normally() {
        assert_eq!(is_deletion_allowed_at_each(&[0, 3600, 7200, 7200 + 2 * DAY]), [true; 4]);
    }

    #[test]
    fn a_clock_jump_pauses_deletion_for_a_week() {
        let leapt = 500 * DAY;
        let hours = [0, leapt, leapt + DAY, leapt + 3 * DAY - 1, leapt + 5 * DAY - 2, leapt + 7 * DAY - 3];
        assert_eq!(is_deletion_allowed_at_each(&hours), [true, false, false, false, false, false]);
        let days: Vec<u64> = (0..=8).map(|day| leapt + day * DAY).collect();
        let after = is_deletion_allowed_at_each(&[&[0][..], &days].concat());
        assert_eq!(after, [true, false, false, false, false, false, false, false, true, true]);
    }

    #[test]
    fn correcting_the_clock_ends_the_pause() {
        assert_eq!(is_deletion_allowed_at_each(&[3600, 500 * DAY, 7200, 10_800]), [true, false, true, true]);
    }
}
