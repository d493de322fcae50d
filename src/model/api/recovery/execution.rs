//! What the command line, the API and the web UI show of a recovery that pitlane carries out itself.

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName, Person, PlanHash};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::on_off::OnOff;
use crate::recovery::{AutomaticRecoveryStage, PowerOrder, RecoveryApproval};
use crate::text::words::capitalize_first;
use crate::time::Time;

/// Whether pitlane may bring the guests of an outage back.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryApprovalView {
    /// The same as in the node's situation.
    pub stage: Option<AutomaticRecoveryStage>,
    /// What can be approved now. A guest that was planned again needs a new offer, so there can be one beside `given`.
    pub offer: Option<RecoveryOffer>,
    /// Why there is no offer, although guests wait for an approval.
    pub why_no_offer: Option<Message>,
    /// The approvals so far, oldest first.
    pub given: Vec<RecoveryApproval>,
    /// Why pitlane begins none of the approved guests at the moment, such as a pause.
    pub held_back: Option<Message>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecoveryOffer {
    pub hash: PlanHash,
    /// The guests that the approval covers, in the plan's order.
    pub guests: Vec<GuestId>,
    /// The data that they lose, in whole sentences.
    pub data_loss: Message,
    /// Faults of the targets, and replicas that cannot be used, in one sentence each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Message>,
    /// When the last of them would run if the plan were approved now.
    pub last_back_at: Option<Time>,
    /// Set if the policy requires two people, and this one has approved.
    pub first_approver: Option<Person>,
}

/// pitlane's part in the recovery of one guest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "stage")]
pub enum GuestExecutionView {
    /// pitlane cannot bring the guest back. The line's `todo` says what a person does.
    NeedsPerson { why: Message },
    /// pitlane brings the guest back once the plan is approved.
    Offered,
    /// The guest is approved. `waits_for` completes the sentence "It waits for …".
    Queued { waits_for: String },
    /// `step` is a phrase such as "restoring the backup". `percent` is the progress of a restore.
    Running { node: NodeName, since: Time, step: String, steps_done: usize, steps: usize, percent: Option<u8> },
    /// The job has succeeded. The line is done once the guest has been listed as running for a moment.
    Finished { at: Time },
    /// `lines` end the job's log. `recovery retry` runs what remains. If `has_next_copy`, `recovery failed` plans with
    /// another backup. If `lacks_room`, it plans the same backup with another storage or node.
    Failed {
        node: NodeName,
        at: Time,
        step: String,
        cause: String,
        lines: Vec<String>,
        has_next_copy: bool,
        /// When that backup or replica was made, if it is known.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        next_copy_at: Option<Time>,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        lacks_room: bool,
    },
}

impl GuestExecutionView {
    /// Whether pitlane is working on the guest or is about to.
    pub fn is_in_progress(&self) -> bool {
        matches!(self, Self::Queued { .. } | Self::Running { .. } | Self::Finished { .. })
    }
}

impl ToMessage for GuestExecutionView {
    fn to_message(&self) -> Message {
        match self {
            Self::NeedsPerson { why } => message!("pitlane cannot bring it back: {}.", why.to_one_line()),
            Self::Offered => message!("pitlane brings it back once the plan is approved."),
            Self::Queued { waits_for } => message!("Approved. It waits for {waits_for}."),
            Self::Running { node, step, percent, .. } => {
                let percent = percent.map(|percent| message!(": {percent} %")).unwrap_or_default();
                message!("{} on {node}{percent}.", capitalize_first(step))
            }
            Self::Finished { .. } => message!("Its job has succeeded; pitlane checks the result."),
            Self::Failed { node, step, cause, .. } => message!("It failed on {node} while {step}: {cause}."),
        }
    }
}

display_as_message!(GuestExecutionView);

/// What an operator can do about the power of a node that has a power account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PowerControl {
    /// The power state, if the BMC has just reported it together with the right serial number.
    pub state: Option<OnOff>,
    pub off: PowerOffer,
    pub on: PowerOffer,
    /// The latest order of this outage.
    pub order: Option<PowerOrder>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PowerOffer {
    /// Why the order would be refused; `None` if it is possible.
    pub refusal: Option<Message>,
    /// The healthy guests that switching off stops, or the guests that the node starts after it is switched on.
    pub guests: Vec<GuestId>,
    /// The node is online, so the request needs `even_if_online`, and `guests` as its `stop_guests`.
    pub even_if_online: bool,
}
