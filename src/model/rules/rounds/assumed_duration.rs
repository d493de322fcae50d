//! How long the work on one node is assumed to take before it has been measured.

use std::time::Duration;

use super::{RoundFile, RoundWork};

/// The assumed duration of the helper's job on a node, used until a node of this round has been measured.
const ASSUMED_JOB_TIME: Duration = Duration::from_secs(300);
const ASSUMED_REBOOT_TIME: Duration = Duration::from_secs(300);
/// The time to set and release HA maintenance and noout.
pub(crate) const ASSUMED_FLAG_TIME: Duration = Duration::from_secs(120);

impl RoundFile {
    /// How long the first node takes without its migrations, until one has been measured.
    pub(crate) fn assumed_node_duration(&self, reboots: bool) -> Duration {
        self.assumed_work_duration(reboots).saturating_add(self.full_soak().0)
    }

    /// The same without the soak.
    pub(crate) fn assumed_work_duration(&self, reboots: bool) -> Duration {
        ASSUMED_FLAG_TIME
            + ASSUMED_JOB_TIME * u32::from(self.work != RoundWork::Reboot)
            + ASSUMED_REBOOT_TIME * u32::from(reboots)
    }
}
