//! Detects that the process was suspended, and logs this to explain the gap in its activity. No decision depends on it,
//! because readings that are too old are fetched again anyway.
//!
//! A clock jump is not reported here. The next observation detects it, and the turn logs it.

use std::time::{Duration, Instant};

/// The loop sleeps for at most ten seconds at a time, so a gap longer than this means that the process or its machine
/// was suspended.
pub(super) const SUSPENDED_AFTER: Duration = Duration::from_secs(60);

/// The time of the last heartbeat, by a monotonic clock that keeps running while the process is stopped.
pub(super) struct Heartbeat(Instant);

impl Heartbeat {
    pub(super) fn starting_at(now: Instant) -> Self {
        Self(now)
    }

    /// Records a heartbeat, and returns a log message if more than `max_gap` has passed since the previous one. Callers
    /// pass a large `max_gap` after a turn, which may be slow, and a small one after a sleep.
    pub(super) fn record_beat_and_describe_stall(&mut self, now: Instant, max_gap: Duration) -> Option<String> {
        let passed = now.duration_since(self.0);
        self.0 = now;
        (passed > max_gap).then(|| {
            let secs = passed.as_secs();
            format!("this process was suspended for {secs} s (it or its host was stopped); everything is read again")
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_pause_is_reported_once_and_a_short_one_never() {
        let began = Instant::now();
        let mut heartbeat = Heartbeat::starting_at(began);
        let later = |secs| began + Duration::from_secs(secs);
        assert_eq!(heartbeat.record_beat_and_describe_stall(later(10), SUSPENDED_AFTER), None);
        assert_eq!(heartbeat.record_beat_and_describe_stall(later(610), Duration::MAX), None, "a turn took its time");
        let stop = heartbeat.record_beat_and_describe_stall(later(1210), SUSPENDED_AFTER).expect("a stop");
        assert!(stop.contains("was suspended for 600 s"), "{stop}");
        assert_eq!(heartbeat.record_beat_and_describe_stall(later(1220), SUSPENDED_AFTER), None);
    }
}
