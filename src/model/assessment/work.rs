//! What a case is doing while nobody has to act.

use crate::case::{Case, Phase, Worker};
use crate::wait::{DrainWait, Wait};

impl Case {
    /// A headline such as `The guests of pve2 are moving`.
    pub fn describe_current_work(&self) -> String {
        let node = &self.node;
        match (&self.phase, self.in_place_kind()) {
            _ if let Some(work) = self.active_helper_work() => format!("{node} {}", work.describe_activity()),
            (Phase::Proving { .. }, _) if let Worker::Helper(_) = self.worker() => {
                format!("pitlane checks that {node} is healthy")
            }
            (Phase::Proving { cancelled: Some(_), .. }, _) => {
                format!("Aborted. pitlane checks that {node} is healthy")
            }
            (Phase::HandedOver { claim: Some(_), .. }, _) => {
                format!("The work on {node} is done, and pitlane verifies the repair")
            }
            _ if let Some(Wait::Drain(DrainWait::GuestsStartedAtBoot { .. })) = self.wait => {
                format!("{node} is switched on again: report when the work is done")
            }
            (Phase::HandedOver { .. }, Some(kind)) => format!("A {kind} of {node} is being replaced"),
            (Phase::HandedOver { .. }, None) => format!("{node} is handed over for the work"),
            (Phase::Proving { .. }, Some(kind)) => format!("pitlane watches the new {kind} of {node}"),
            (Phase::Proving { .. }, None) => format!("pitlane watches the repair of {node}"),
            (Phase::GivingBack { .. }, _) => format!("pitlane returns {node} to service"),
            (_, Some(kind)) => format!("pitlane prepares to replace a {kind} of {node}"),
            (_, None) => format!("The guests of {node} are moving"),
        }
    }
}
