//! Authorization: the rights of each role, and the right that each request needs. Only the hash of a token is stored.

use std::collections::BTreeSet;

use crate::ids::ClusterName;
use crate::recovery::RecoveryRequest;
use crate::request::RequestKind;
use crate::roles::{AccessRight, Role};
use crate::rounds::RoundRequest;

impl AccessRight {
    /// The right that a request needs.
    pub fn required_for(request: &RequestKind) -> Self {
        match request {
            RequestKind::Done { leave_guests: true, .. } | RequestKind::Done { leave_containers: true, .. } => {
                Self::Operate
            }
            RequestKind::Done { .. } | RequestKind::Note { .. } | RequestKind::Vendor { .. } => Self::Report,
            RequestKind::Conversation { action, .. } if action.is_by_operator() => Self::Operate,
            RequestKind::Conversation { .. } => Self::Report,
            RequestKind::Approve { .. }
            | RequestKind::ApproveInPlace { .. }
            | RequestKind::Round(RoundRequest::Approve { .. })
            | RequestKind::Recovery(RecoveryRequest::Approve { .. }) => Self::Approve,
            RequestKind::Drain { .. }
            | RequestKind::Schedule { .. }
            | RequestKind::Proceed { .. }
            | RequestKind::Abort { .. }
            | RequestKind::Retire { .. }
            | RequestKind::Accept { .. }
            | RequestKind::Heal { .. }
            | RequestKind::Retry { .. }
            | RequestKind::Pause { .. }
            | RequestKind::Round(_)
            | RequestKind::Recovery(_)
            | RequestKind::Cluster(_)
            | RequestKind::Resume => Self::Operate,
        }
    }
}

/// An API token, identified by its SHA-256 hash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownToken {
    /// The token's name, which the journal records as the author of a request.
    pub name: String,
    pub role: Role,
    pub sha256: [u8; 32],
    /// The clusters of a fleet for which the token is valid; `None` means all.
    pub clusters: Option<BTreeSet<ClusterName>>,
}

/// A client with a verified certificate whose name is listed in the configuration. Only the listener creates this
/// value; it is never derived from the contents of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KnownClient {
    /// The client's name, which the journal records as the author of a request.
    pub name: String,
    pub role: Role,
}
