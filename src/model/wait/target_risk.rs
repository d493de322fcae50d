//! What makes a node a doubtful target: the guest would arrive there, and could then come to harm unnoticed.

use serde::{Deserialize, Serialize};

use crate::ids::{GuestId, NodeName};

/// Do not rename the variants: their names are stored as part of keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TargetRisk {
    /// A power supply or a fan of the node is to be replaced in place. Other nodes are preferred, and nobody is asked.
    PartInRepair,
    /// The node runs without a spare part, such as its second power supply.
    LostRedundancy,
    /// The node did not list something that has to be compared.
    Unread,
    /// The guest may be cut off from its network, or lose its firewall.
    Network,
    /// The guest may miss a processor feature that it uses.
    Processor,
    /// The guest's disks may be copied onto the root file system.
    MissingMount,
    /// The only copy of the guest's disks would lie on a failing disk or pool.
    FailingDisk,
}

impl TargetRisk {
    /// Identifies what a person accepts with this risk. Later plans have other targets, so it names no more than the
    /// decision depends on.
    pub fn consent_key(self, guest: GuestId, node: &NodeName) -> String {
        match self {
            Self::PartInRepair | Self::LostRedundancy | Self::Unread => format!("{self:?}/{node}"),
            Self::Network => format!("{self:?}/{guest}"),
            Self::Processor | Self::MissingMount | Self::FailingDisk => format!("{self:?}/{guest}/{node}"),
        }
    }
}
