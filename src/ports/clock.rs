//! The clock of a running service. A cluster's turns, background tasks, adapters, store and web pages all share it. It
//! follows a jump of the machine's clock only if the members' clocks confirm the new time.

use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use pitlane_model::clock::{ClockCheck, ClockCorrection, ClockStatus};
use pitlane_model::locks::MutexExt;
use pitlane_model::time::{Time, time_after};

/// The source of the current time. Stories provide their own.
pub trait Clock: Send + Sync {
    fn now(&self) -> Time;

    /// How long this clock has been running, measured by a monotonic clock. If `now` advances by a different amount,
    /// the time was changed.
    fn monotonic_elapsed(&self) -> Duration {
        static STARTED_AT: std::sync::OnceLock<std::time::Instant> = std::sync::OnceLock::new();
        STARTED_AT.get_or_init(std::time::Instant::now).elapsed()
    }

    /// Returns this clock as a [`CorrectedClock`], or `None` if it is trusted without correction.
    fn as_corrected_clock(&self) -> Option<&CorrectedClock> {
        None
    }
}

/// The machine's clock with a [`ClockCorrection`].
pub struct CorrectedClock {
    machine: Arc<dyn Clock>,
    correction: Mutex<ClockCorrection>,
}

impl CorrectedClock {
    pub fn new(machine_clock: Arc<dyn Clock>) -> Self {
        Self { machine: machine_clock, correction: Mutex::default() }
    }

    pub fn due_clock_comparison(&self) -> Option<ClockCheck> {
        self.now_and_locked_correction().1.due_clock_comparison()
    }

    /// Corrects the clock by how far the members' clocks are ahead; see [`ClockCorrection::correct_from_member_clocks`].
    pub fn apply_member_offsets(&self, members_ahead_secs: &[i64], newest_stored: Option<Time>) {
        self.now_and_locked_correction().1.correct_from_member_clocks(members_ahead_secs, newest_stored);
    }

    pub fn status(&self) -> ClockStatus {
        self.now_and_locked_correction().1.status()
    }

    /// Reads the machine's clocks under the lock, so that the readings of two threads cannot be applied out of order.
    fn now_and_locked_correction(&self) -> (Time, MutexGuard<'_, ClockCorrection>) {
        let mut correction = self.correction.lock_ignoring_poison();
        (correction.record_reading(self.machine.now(), self.machine.monotonic_elapsed()), correction)
    }
}

impl Clock for CorrectedClock {
    fn now(&self) -> Time {
        self.now_and_locked_correction().0
    }

    fn monotonic_elapsed(&self) -> Duration {
        self.machine.monotonic_elapsed()
    }

    fn as_corrected_clock(&self) -> Option<&CorrectedClock> {
        Some(self)
    }
}

impl dyn Clock + '_ {
    /// Whether the clock still has to be compared with the members' clocks, after the process started or the machine's
    /// clock jumped. Tasks that act on time alone wait for that comparison.
    pub fn needs_comparison_with_member_clocks(&self) -> bool {
        self.as_corrected_clock().and_then(CorrectedClock::due_clock_comparison) == Some(ClockCheck::New)
    }

    /// Returns the latest possible current time, for judging whether a "safe to power off" message has expired. If the
    /// machine's clock has jumped forward, the machine may have been suspended. So the whole jump is counted until the
    /// members have been asked for their time.
    pub fn latest_possible_now(&self) -> Time {
        let ahead = self
            .as_corrected_clock()
            .filter(|_| self.needs_comparison_with_member_clocks())
            .map_or(0, |clock| clock.status().machine_ahead);
        time_after(self.now(), Duration::from_secs(u64::try_from(ahead).unwrap_or(0)))
    }
}
