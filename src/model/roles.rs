//! The roles of people and tokens, and the rights of each role.

use serde::{Deserialize, Serialize};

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
