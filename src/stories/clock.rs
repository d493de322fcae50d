//! The clock of a pitlane process in a story: the service's real clock correction on top of a simulated machine's
//! clocks.

use std::sync::Arc;
use std::time::Duration;

use jiff::SignedDuration;
use pitlane_model::time::{Time, age_at};
use pitlane_ports::{Clock, CorrectedClock};
use pitlane_sim::SimulatedPorts;

pub(crate) struct ProcessClock {
    ports: SimulatedPorts,
    corrected: CorrectedClock,
}

impl ProcessClock {
    pub(crate) fn new(ports: &SimulatedPorts) -> Arc<Self> {
        let corrected = CorrectedClock::new(Arc::new(MachineClock(ports.clone())));
        Arc::new(Self { ports: ports.clone(), corrected })
    }
}

impl Clock for ProcessClock {
    /// Also passes the time to the simulated ports, which timestamp their readings with it as the real adapters do.
    fn now(&self) -> Time {
        let now = self.corrected.now();
        let mut world = self.ports.lock_cluster();
        world.our_clock = now.as_second() - world.now.as_second();
        world.pitlane_now()
    }

    fn monotonic_elapsed(&self) -> Duration {
        // Update the simulated cluster's copy of this clock: a turn calls this method before it reads the store, which
        // uses that copy.
        self.now();
        self.corrected.monotonic_elapsed()
    }

    fn as_corrected_clock(&self) -> Option<&CorrectedClock> {
        Some(&self.corrected)
    }
}

struct MachineClock(SimulatedPorts);

impl Clock for MachineClock {
    fn now(&self) -> Time {
        let world = self.0.lock_cluster();
        world.now + SignedDuration::from_secs(world.machine_clock)
    }

    fn monotonic_elapsed(&self) -> Duration {
        let world = self.0.lock_cluster();
        age_at(world.now, Time::UNIX_EPOCH) - Duration::from_secs(world.machine_suspended)
    }
}
