//! Where a reading comes from.

use std::fmt;

use serde::{Deserialize, Serialize};

/// What is being looked at.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Source {
    Cluster,
    SecondMember,
    Ha,
    HaRules,
    Votes,
    Privileges,
    Node,
    Guest,
    Ceph,
    OkToStop,
    #[serde(rename = "hand")]
    Helper,
    Sensor,
    WorkOrder,
    Alarms,
    Inventory,
    Bmc,
    Survey,
    Storages,
    Places,
    Customers,
    Software,
}

impl Source {
    /// As it stands in a stored subject. The root helper's file is `pitlane-hand`.
    pub(super) fn stored(self) -> String {
        if self == Self::Helper { "Hand".to_owned() } else { format!("{self:?}") }
    }

    /// What to check when it cannot be seen.
    pub(super) fn remedy(self) -> &'static str {
        match self {
            Self::Ceph | Self::OkToStop => "check Ceph's monitors and pitlane's key",
            Self::Helper => "check the SSH key and that pitlane-hand is installed on the members",
            Self::Alarms => "check that every Alertmanager answers; pitlane drain NODE --when-clear goes without it",
            Self::Sensor => "check the sensor's source and the policy's sensor query",
            Self::Bmc => {
                "check the BMC and its account; pitlane accept CASE bmc (or led) --reason … goes on without it"
            }
            Self::WorkOrder => "check the ticket system; a technician can say pitlane done CASE meanwhile",
            Self::Survey => "check that the members and the backup storage answer",
            Self::Customers => "check customers.file or customers.url; pitlane doctor tries it",
            Self::Software => {
                "check hand.work_key, and that pitlane-work is installed on the node (docs/ROUNDS-ACCESS.md)"
            }
            _ => "check that the members answer and that the token is valid",
        }
    }
}

impl fmt::Display for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Cluster => "the cluster",
            Self::SecondMember => "a second member",
            Self::Ha => "HA",
            Self::HaRules => "HA's rules",
            Self::Votes => "the votes",
            Self::Privileges => "our token's privileges",
            Self::Node => "the node",
            Self::Guest => "the guest",
            Self::Ceph => "Ceph",
            Self::OkToStop => "Ceph's ok-to-stop",
            Self::Helper => "the root helper",
            Self::Sensor => "the sensor",
            Self::WorkOrder => "the work order",
            Self::Alarms => "Alertmanager",
            Self::Inventory => "the list of parts",
            Self::Bmc => "the BMC",
            Self::Survey => "backups, replication and processors",
            Self::Storages => "who serves and uses the storages",
            Self::Places => "the shared budgets",
            Self::Customers => "the list of customers",
            Self::Software => "the node's packages",
        })
    }
}
