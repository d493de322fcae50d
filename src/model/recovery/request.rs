//! Operators' requests about a recovery.

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName, PlanHash};
use crate::time::Period;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "recovery")]
pub enum RecoveryRequest {
    /// Confirms the outage. This opens its case and informs the customers. The `storages` count as lost even if Proxmox
    /// lists them as working.
    Begin {
        node: NodeName,
        #[serde(default)]
        storages: Vec<String>,
    },
    /// The operator has verified that the machine with this serial number is off.
    Off {
        node: NodeName,
        serial: String,
    },
    /// Switches the node off through its BMC.
    PowerOff {
        node: NodeName,
        /// Allows it for a node that is online and has lost a storage.
        #[serde(default)]
        even_if_online: bool,
        /// The healthy guests of an online node that may be stopped.
        #[serde(default)]
        stop_guests: Vec<GuestId>,
    },
    /// Switches the node on through its BMC.
    PowerOn {
        node: NodeName,
    },
    /// Lets pitlane bring back the guests of the plan with this hash, and begins the recovery if nobody has.
    Approve {
        node: NodeName,
        plan: PlanHash,
    },
    /// Runs what remains of a guest's failed job.
    Retry {
        guest: GuestId,
    },
    /// Moves these guests back to the node, or all that pitlane can move if none is named.
    Failback {
        node: NodeName,
        #[serde(default)]
        guests: Vec<GuestId>,
    },
    /// Withdraws the approval, or the order to move back, for the guests that pitlane has not begun.
    Stop {
        node: NodeName,
    },
    Done {
        guest: GuestId,
    },
    /// The guest's backup or replica is unusable, so the next one is chosen.
    Failed {
        guest: GuestId,
        reason: String,
        /// The backup's volume ID or the replication job. The report is refused if the plan uses another.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        source: Option<String>,
    },
    /// Plans the guest's restore from the backup with this volume ID. `auto` leaves the choice to pitlane again.
    Choose {
        guest: GuestId,
        backup: String,
    },
    Skip {
        guest: GuestId,
        reason: String,
    },
    Close {
        node: NodeName,
    },
    /// Reports a restore test. If `took` is `None`, the test failed.
    Tried {
        guest: GuestId,
        from: String,
        to: String,
        took: Option<Period>,
    },
    /// Starts an automatic restore test of the guest, whatever the calendar and the daily budget say.
    Test {
        guest: GuestId,
    },
}

impl RecoveryRequest {
    /// All free text that the operator entered.
    pub fn user_texts(&self) -> Vec<&str> {
        match self {
            Self::Begin { node, storages } => storages.iter().map(String::as_str).chain([node.as_str()]).collect(),
            Self::Approve { node, plan } => vec![node.as_str(), plan.as_str()],
            Self::Off { node, serial } => vec![node.as_str(), serial],
            Self::Retry { .. } | Self::Done { .. } | Self::Test { .. } => Vec::new(),
            Self::Failed { reason, source, .. } => source.as_deref().into_iter().chain([reason.as_str()]).collect(),
            Self::Skip { reason, .. } => vec![reason],
            Self::PowerOff { node, .. }
            | Self::PowerOn { node }
            | Self::Failback { node, .. }
            | Self::Stop { node }
            | Self::Close { node } => {
                vec![node.as_str()]
            }
            Self::Choose { backup, .. } => vec![backup],
            Self::Tried { from, to, .. } => vec![from, to],
        }
    }
}
