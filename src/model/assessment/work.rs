//! What a case is doing while no operator has to act.

use crate::case::{Case, Phase, Worker};
use crate::wait::{DrainWait, Wait};

impl Case {
    /// Why the health checks have failed, while the technician has the node again because of that.
    pub fn describe_failed_repair(&self) -> Option<&str> {
        let order = self.owed.work_order.as_ref().filter(|order| order.has_repair_failed)?;
        matches!(self.phase, Phase::HandedOver { claim: None, cancelled: None, .. }).then_some(&order.why)
    }

    /// Whether the case was opened for its node's failure, and has no other work.
    pub fn is_only_for_failure(&self) -> bool {
        matches!(self.phase, Phase::Preparing { .. })
            && self.owed.work_order.is_some()
            && self.owed.is_settled_except_work_order()
            && self.faults.is_empty()
            && self.work.is_none()
            && self.schedule.is_empty()
    }

    /// A headline such as `pve2 waits for its date`, for a case that has not begun.
    pub fn describe_waiting(&self) -> String {
        let node = &self.node;
        match self.in_place_kind() {
            _ if matches!(self.phase, Phase::Confirming { .. }) => format!("pitlane confirms an alert of {node}"),
            _ if self.schedule.pending_date().is_some() => format!("{node} waits for its date"),
            _ if self.is_updated_in_place() => format!("{node} waits until it can be updated in place"),
            Some(kind) => format!("{node} waits until its {kind} can be replaced"),
            None => format!("{node} waits until it can be drained"),
        }
    }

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
