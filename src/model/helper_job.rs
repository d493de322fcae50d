//! The jobs that a node's helper runs for a round.

use serde::{Deserialize, Serialize};

/// A job that the helper starts on a node. The node refuses it if the hash does not match its pending upgrade or its
/// script.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "job")]
pub enum HelperJob {
    Upgrade {
        hash: String,
    },
    Script {
        name: String,
        hash: String,
    },
    Reboot,
    // The jobs below run while the node has guests.
    /// Fetches the package lists.
    Refresh,
    /// Fetches the packages of the pending upgrade, and installs nothing.
    Download,
    /// An upgrade of packages that guests do not depend on.
    InPlace {
        hash: String,
    },
    /// One of the operator's own checks.
    Check {
        name: String,
        hash: String,
    },
}

impl HelperJob {
    pub fn kind(&self) -> HelperJobKind {
        match self {
            Self::Upgrade { .. } => HelperJobKind::Upgrade,
            Self::Script { .. } => HelperJobKind::Script,
            Self::Reboot => HelperJobKind::Reboot,
            Self::Refresh => HelperJobKind::Refresh,
            Self::Download => HelperJobKind::Download,
            Self::InPlace { .. } => HelperJobKind::InPlace,
            Self::Check { .. } => HelperJobKind::Check,
        }
    }

    pub fn name(&self) -> &'static str {
        self.kind().name()
    }
}

/// A [`HelperJob`] without its arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HelperJobKind {
    Upgrade,
    Script,
    Reboot,
    Refresh,
    Download,
    InPlace,
    Check,
}

impl HelperJobKind {
    pub(crate) const ALL: [Self; 7] =
        [Self::Upgrade, Self::Script, Self::Reboot, Self::Refresh, Self::Download, Self::InPlace, Self::Check];

    /// The job's name, which is part of stored step keys and of metric labels.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Upgrade => "upgrade",
            Self::Script => "script",
            Self::Reboot => "reboot",
            Self::Refresh => "refresh",
            Self::Download => "download",
            Self::InPlace => "installation",
            Self::Check => "check",
        }
    }
}
