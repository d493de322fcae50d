//! The clock of one process in a story: the service's own correction, over the clocks of a simulated machine.

use std::sync::Arc;
use std::time::Duration;

use jiff::SignedDuration;
use pitlane::model::time::{Time, age};
use pitlane::ports::{Clock, CorrectedClock};
use pitlane::sim::SimulatedPorts;

pub struct ProcessClock {
    ports: SimulatedPorts,
    corrected: CorrectedClock,
}

impl ProcessClock {
    pub fn start(ports: &SimulatedPorts) -> Arc<Self> {
        let corrected = CorrectedClock::new(Arc::new(MachineClock(ports.clone())));
        Arc::new(Self { ports: ports.clone(), corrected })
    }
}

impl Clock for ProcessClock {
    /// The simulated ports date their readings by this time, as the real adapters do.
    fn now(&self) -> Time {
        let now = self.corrected.now();
        let mut world = self.ports.world();
        world.our_clock = now.as_second() - world.now.as_second();
        world.ours()
    }

    fn ran(&self) -> Duration {
        // A turn asks for this before it reads the store, whose clock is the world's.
        self.now();
        self.corrected.ran()
    }

    fn corrected(&self) -> Option<&CorrectedClock> {
        Some(&self.corrected)
    }
}

struct MachineClock(SimulatedPorts);

impl Clock for MachineClock {
    fn now(&self) -> Time {
        let world = self.0.world();
        world.now + SignedDuration::from_secs(world.machine_clock)
    }

    fn ran(&self) -> Duration {
        let world = self.0.world();
        age(world.now, Time::UNIX_EPOCH) - Duration::from_secs(world.machine_suspended)
    }
}
