//! A catalog of every call that pitlane can make to other systems, for auditors and for administrators who define its
//! roles.
//!
//! Each adapter derives its entries from the same data that its client uses, so the catalog cannot omit a call. No
//! decision depends on it.

use std::fmt;

use serde::{Deserialize, Serialize};

/// One call that pitlane can make to another system.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ExternalCall {
    pub system: ExternalSystem,
    /// The HTTP method, `run` for a program, or `mail` for a message.
    pub method: String,
    /// The HTTP path, or the program with its arguments. Placeholders are in capitals: `NODE`, `VMID`.
    pub path: String,
    /// Every parameter that may be sent, in order. Empty for programs, whose arguments are all in `path`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parameters: Vec<String>,
    pub effect: CallEffect,
    /// The required privilege, as the other system names it.
    pub needs: String,
}

/// The system that receives a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ExternalSystem {
    Proxmox,
    /// The root helper on a member.
    #[serde(rename = "hand")]
    Helper,
    Ceph,
    Bmc,
    Prometheus,
    Alertmanager,
    RequestTracker,
    /// A ticket system whose calls are defined by a template.
    TicketTemplate,
    Mail,
    /// A webhook that receives notices.
    Notify,
    /// The static copy of the status page.
    StatusCopy,
    CustomerList,
    /// The OpenID Connect provider with which people sign in.
    IdentityProvider,
    /// Proxmox Backup Server.
    BackupServer,
}

/// The effect of a call on the other system.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CallEffect {
    /// Changes nothing.
    Read,
    /// Changes the cluster, or undoes such a change.
    Change,
    /// Sends a message to people or their systems.
    Tell,
}

impl fmt::Display for ExternalSystem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Proxmox => "proxmox",
            Self::Helper => "hand",
            Self::Ceph => "ceph",
            Self::Bmc => "bmc",
            Self::Prometheus => "prometheus",
            Self::Alertmanager => "alertmanager",
            Self::RequestTracker => "request-tracker",
            Self::TicketTemplate => "ticket-template",
            Self::Mail => "mail",
            Self::Notify => "notify",
            Self::StatusCopy => "status-copy",
            Self::CustomerList => "customer-list",
            Self::IdentityProvider => "identity-provider",
            Self::BackupServer => "backup-server",
        })
    }
}

impl fmt::Display for CallEffect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Read => "read",
            Self::Change => "change",
            Self::Tell => "tell",
        })
    }
}

impl ExternalCall {
    /// Creates a catalog entry without parameters. Pass `anybody` as `privilege` if the call needs no privilege.
    pub fn new(
        system: ExternalSystem,
        method: impl fmt::Display,
        path: impl Into<String>,
        effect: CallEffect,
        privilege: impl Into<String>,
    ) -> Self {
        let method = method.to_string();
        let path = path.into();
        let privilege = privilege.into();
        Self { system, method, path, parameters: Vec::new(), effect, needs: privilege }
    }
}
