//! The clock of a running service. The turns, the tasks beside them, the adapters, the store and the pages of one cluster share it,
//! so none of them sees a step of the machine's clock that the members do not confirm.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use pitlane_model::clock::{ClockCheck, ClockCorrection, ClockStatus};
use pitlane_model::time::{Time, after};

use super::Clock;

/// The machine's clock with a [`ClockCorrection`].
pub struct CorrectedClock {
    machine: Arc<dyn Clock>,
    correction: Mutex<ClockCorrection>,
}

impl CorrectedClock {
    pub fn new(machine: Arc<dyn Clock>) -> Self {
        Self { machine, correction: Mutex::default() }
    }

    pub fn due_check(&self) -> Option<ClockCheck> {
        self.read().1.due_check()
    }

    /// As [`ClockCorrection::compare`].
    pub fn compare(&self, members_ahead: &[i64], newest_stored: Option<Time>) {
        self.read().1.compare(members_ahead, newest_stored);
    }

    pub fn status(&self) -> ClockStatus {
        self.read().1.status()
    }

    /// The machine's clocks are read under the lock, so that readings of two threads cannot arrive in the wrong order.
    fn read(&self) -> (Time, MutexGuard<'_, ClockCorrection>) {
        let mut correction = self.correction.lock().unwrap_or_else(PoisonError::into_inner);
        (correction.read(self.machine.now(), self.machine.ran()), correction)
    }
}

impl Clock for CorrectedClock {
    fn now(&self) -> Time {
        self.read().0
    }

    fn ran(&self) -> Duration {
        self.machine.ran()
    }

    fn corrected(&self) -> Option<&CorrectedClock> {
        Some(self)
    }
}

impl dyn Clock + '_ {
    /// The process has just begun, or the machine's clock was just set, and the members were not asked yet. Tasks that act on
    /// time alone wait for that.
    pub fn needs_check(&self) -> bool {
        self.corrected().and_then(CorrectedClock::due_check) == Some(ClockCheck::New)
    }

    /// For the age of "safe to power off". Until the members are asked, a step forward may be a suspension, and count in full.
    pub fn latest_possible_now(&self) -> Time {
        let ahead =
            self.corrected().filter(|_| self.needs_check()).map_or(0, |clock| clock.status().machine_ahead);
        after(self.now(), Duration::from_secs(u64::try_from(ahead).unwrap_or(0)))
    }
}
