//! Authorization: the rights of each role, and the right that each request needs. Only the hash of a token is stored.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::ids::ClusterName;
use crate::recovery::RecoveryRequest;
use crate::request::RequestKind;
use crate::rounds::RoundRequest;

/// What a token, a certificate or an account may do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// Deliver alerts, nothing else.
    Alerts,
    /// View everything, change nothing.
    Read,
    /// View everything, report work as done and add notes.
    Technician,
    /// View everything and approve plans, as the second person.
    Approve,
    /// Everything except delivering alerts.
    Operate,
}

/// What a token or a certificate allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AccessRight {
    DeliverAlerts,
    View,
    /// Report work as done, and add notes.
    Report,
    Approve,
    Operate,
}

impl Role {
    pub const ALL: [Self; 5] = [Self::Alerts, Self::Read, Self::Technician, Self::Approve, Self::Operate];

    pub fn name(self) -> &'static str {
        match self {
            Self::Alerts => "alerts",
            Self::Read => "read",
            Self::Technician => "technician",
            Self::Approve => "approve",
            Self::Operate => "operate",
        }
    }

    pub fn has_right(self, right: AccessRight) -> bool {
        match self {
            Self::Alerts => right == AccessRight::DeliverAlerts,
            Self::Read => right == AccessRight::View,
            Self::Technician => matches!(right, AccessRight::View | AccessRight::Report),
            Self::Approve => matches!(right, AccessRight::View | AccessRight::Approve),
            Self::Operate => right != AccessRight::DeliverAlerts,
        }
    }
}

impl AccessRight {
    /// The right that a request needs.
    pub fn required_for(request: &RequestKind) -> Self {
        match request {
            RequestKind::Done { .. } | RequestKind::Note { .. } | RequestKind::Vendor { .. } => Self::Report,
            RequestKind::Conversation { action, .. } if action.is_by_operator() => Self::Operate,
            RequestKind::Conversation { .. } => Self::Report,
            RequestKind::Approve { .. }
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
            | RequestKind::Resume => Self::Operate,
        }
    }

    /// The least privileged role that has this right.
    pub fn lowest_role(self) -> Role {
        match self {
            Self::DeliverAlerts => Role::Alerts,
            Self::View => Role::Read,
            Self::Report => Role::Technician,
            Self::Approve => Role::Approve,
            Self::Operate => Role::Operate,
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
