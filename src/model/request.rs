//! Operators' requests. The front ends store them, and only `decide` answers them.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::cluster_stop::ClusterRequest;
use super::conversation::{ConversationAction, WorkDecision};
use super::ids::{CaseId, GuestId, NodeName, Person, PlanHash, RequestId};
use super::recovery::{RecoveryRequest, VendorEntry};
use super::rounds::RoundRequest;
use super::time::{Period, Time};
use crate::message::Message;
use crate::revision::Revision;

/// How long a request that [expires](RequestKind::has_expiry) may wait for a turn. This is enough for a restart or for
/// another instance to take over.
pub const REQUEST_VALID_FOR: Period = Period::mins(10);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperatorRequest {
    pub id: RequestId,
    pub by: Person,
    pub at: Time,
    pub ask: RequestKind,
    /// What the person saw of the thing that the request changes, if they said so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revision: Option<Revision>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "ask")]
pub enum RequestKind {
    /// Drains this node. `yes` approves any plan in advance. The guests in `shut_down` are shut down instead of moved,
    /// besides those that an earlier request for the same case has named.
    Drain {
        node: NodeName,
        reason: String,
        yes: bool,
        #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
        shut_down: BTreeSet<GuestId>,
        /// The whole hash of a plan that the person has seen and approves. A service that does not know this field
        /// waits for [`Self::Approve`].
        #[serde(default, skip_serializing_if = "Option::is_none")]
        approved_plan: Option<PlanHash>,
        /// The person does the work, so no work order is written.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        no_ticket: bool,
    },
    /// Drains the node at a date, or reschedules work that has not begun. This is a separate variant so that an older
    /// service rejects it instead of draining at once.
    Schedule {
        node: NodeName,
        reason: String,
        yes: bool,
        at: Time,
        #[serde(default)]
        lasts: Option<Period>,
        #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
        shut_down: BTreeSet<GuestId>,
    },
    /// Continues the case although some customers have not answered. In an emergency, the case also ignores its
    /// scheduled date and the customers' objections.
    Proceed {
        case: CaseId,
        reason: String,
        #[serde(default)]
        emergency: bool,
    },
    Approve {
        case: CaseId,
        hash: PlanHash,
    },
    /// Instead of the drain, approves that the case's power supply or fan is replaced while the node runs.
    ApproveInPlace {
        case: CaseId,
    },
    Abort {
        case: CaseId,
        reason: String,
    },
    /// Reports the work as done. After a cancellation, `hands_off` confirms that nobody works on the machine.
    Done {
        case: CaseId,
        note: String,
        hands_off: bool,
        /// The moved guests stay where they are.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        leave_guests: bool,
        /// The moved containers stay where they run.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        leave_containers: bool,
    },
    Note {
        case: CaseId,
        text: String,
        /// Notifies an operator at once, because the author is waiting at the machine.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        call: bool,
    },
    /// A message between the technician and the operators, or another entry of the job sheet.
    Conversation {
        case: CaseId,
        #[serde(flatten)]
        action: ConversationAction,
    },
    /// Closes a case whose node will not return. `hands_off` confirms that nobody works on the machine.
    Retire {
        case: CaseId,
        reason: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        hands_off: bool,
    },
    /// Accepts a difference after the work. `part` names a part, another difference, a source (`bmc`), or `led`.
    Accept {
        case: CaseId,
        part: String,
        reason: String,
    },
    /// Releases noout although OSDs are down, so that Ceph heals.
    Heal {
        case: CaseId,
    },
    /// Retries the failed migrations and starts of one guest, or of all.
    Retry {
        case: CaseId,
        #[serde(default)]
        guest: Option<GuestId>,
    },
    Pause {
        reason: String,
    },
    Resume,
    Round(RoundRequest),
    Recovery(RecoveryRequest),
    /// Stops or starts the whole cluster.
    Cluster(ClusterRequest),
    /// Updates the vendor's support case.
    Vendor {
        case: CaseId,
        #[serde(flatten)]
        entry: Box<VendorEntry>,
    },
}

impl RequestKind {
    /// Whether the request expires after [`REQUEST_VALID_FOR`]. Requests that start or release something expire; those
    /// that stop work or record a fact never do.
    pub fn has_expiry(&self) -> bool {
        if let Self::Conversation { action, .. } = self {
            return matches!(action, ConversationAction::Answer { then: Some(WorkDecision::GoOn), .. });
        }
        !matches!(
            self,
            Self::Abort { .. }
                | Self::Pause { .. }
                | Self::Note { .. }
                | Self::Vendor { .. }
                | Self::Round(
                    RoundRequest::Pause { .. } | RoundRequest::Stop { .. } | RoundRequest::RemoveSchedule { .. }
                )
                | Self::Recovery(
                    RecoveryRequest::Stop { .. } | RecoveryRequest::Failed { .. } | RecoveryRequest::Tried { .. }
                )
        )
    }

    pub fn guests_to_shut_down(&self) -> &BTreeSet<GuestId> {
        static NONE: BTreeSet<GuestId> = BTreeSet::new();
        match self {
            Self::Drain { shut_down, .. } | Self::Schedule { shut_down, .. } => shut_down,
            _ => &NONE,
        }
    }

    /// The CLI command that makes this request, without options.
    pub fn cli_command(&self) -> String {
        match self {
            Self::Drain { node, .. } | Self::Schedule { node, .. } => format!("drain {node}"),
            Self::Proceed { case, .. } => format!("proceed {case}"),
            Self::Approve { case, .. } | Self::ApproveInPlace { case } => format!("approve {case}"),
            Self::Abort { case, .. } => format!("abort {case}"),
            Self::Done { case, .. } => format!("done {case}"),
            Self::Note { case, .. } => format!("note {case}"),
            Self::Conversation { case, action: ConversationAction::Answer { .. } } => format!("answer {case}"),
            Self::Conversation { case, .. } => format!("conversation {case}"),
            Self::Retire { case, .. } => format!("retire {case}"),
            Self::Accept { case, .. } => format!("accept {case}"),
            Self::Heal { case } => format!("heal {case}"),
            Self::Retry { case, .. } => format!("retry {case}"),
            Self::Vendor { case, .. } => format!("vendor {case}"),
            Self::Pause { .. } => "pause".to_owned(),
            Self::Resume => "resume".to_owned(),
            Self::Cluster(ClusterRequest::Stop(_)) => "cluster stop".to_owned(),
            Self::Cluster(ClusterRequest::Start { .. }) => "cluster start".to_owned(),
            Self::Round(request) => match request {
                RoundRequest::Start { file, .. } => format!("round start {}", file.round),
                RoundRequest::Approve { round, .. } => format!("round approve {round}"),
                RoundRequest::Reschedule { round, .. } => format!("round reschedule {round}"),
                RoundRequest::Replan { round } => format!("round replan {round}"),
                RoundRequest::Pause { round, .. } => format!("round pause {round}"),
                RoundRequest::Resume { round, .. } => format!("round resume {round}"),
                RoundRequest::Stop { round, .. } => format!("round stop {round}"),
                RoundRequest::Skip { round, node, .. } => format!("round skip {round} {node}"),
                RoundRequest::Again { round, node } => format!("round again {round} {node}"),
                RoundRequest::SaveSchedule { .. } => "round schedule add FILE".to_owned(),
                RoundRequest::RemoveSchedule { name } => format!("round schedule remove {name}"),
            },
            Self::Recovery(request) => match request {
                RecoveryRequest::Begin { node, .. } => format!("recovery begin {node}"),
                RecoveryRequest::Off { node, .. } => format!("recovery off {node}"),
                RecoveryRequest::Approve { node, .. } => format!("recovery approve {node}"),
                RecoveryRequest::Retry { guest } => format!("recovery retry {guest}"),
                RecoveryRequest::Failback { node, .. } => format!("recovery failback {node}"),
                RecoveryRequest::Stop { node } => format!("recovery stop {node}"),
                RecoveryRequest::PowerOff { node, .. } => format!("recovery power-off {node}"),
                RecoveryRequest::PowerOn { node } => format!("recovery power-on {node}"),
                RecoveryRequest::Close { node } => format!("recovery close {node}"),
                RecoveryRequest::Done { guest } => format!("recovery done {guest}"),
                RecoveryRequest::Failed { guest, .. } => format!("recovery failed {guest}"),
                RecoveryRequest::Choose { guest, backup } => format!("recovery choose {guest} {backup}"),
                RecoveryRequest::Skip { guest, .. } => format!("recovery skip {guest}"),
                RecoveryRequest::Test { guest } => format!("recovery test {guest}"),
                RecoveryRequest::Tried { guest, .. } => format!("recovery tried {guest}"),
            },
        }
    }
}

/// The answer to a request.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "reply")]
pub enum RequestReply {
    Accepted {
        case: Option<CaseId>,
    },
    Refused {
        #[serde(flatten, with = "crate::message::refusal_fields")]
        why: Message,
        /// The request's revision is no longer the current one, so sending it again would not help.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        outdated: bool,
    },
}
