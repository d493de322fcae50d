//! The ways into the cluster that a drain needs, and what pitlane knows about their loss.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::message::{Message, message};
use crate::record::Record;
use crate::seen::PortError;
use crate::time::Time;

/// One way into the cluster.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AccessPath {
    Endpoint(NodeName),
    Helper(NodeName),
    Ceph,
}

impl AccessPath {
    pub fn node(&self) -> Option<&NodeName> {
        match self {
            Self::Endpoint(node) | Self::Helper(node) => Some(node),
            Self::Ceph => None,
        }
    }

    pub fn describe_failure(&self, why: &PortError) -> Message {
        message!("{} cannot be used: {}. To fix it: {}", self.to_string(), why.message(), self.remedy())
    }

    pub fn remedy(&self) -> Message {
        match self {
            Self::Endpoint(_) => message!(
                "check that pveproxy runs and that this host reaches its port; after a change of certificate or \
                 address, run [pitlane init root@NODE] and [pitlane reload]"
            ),
            Self::Helper(_) => message!(
                "check that root may log in by SSH from this host; [pitlane init root@NODE] renews the helper, its \
                 key and the host keys"
            ),
            Self::Ceph => message!("check [$ ceph status] on a node, and pitlane's access with [pitlane doctor]"),
        }
    }
}

impl fmt::Display for AccessPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Endpoint(node) => write!(f, "the API of {node}"),
            Self::Helper(node) => write!(f, "the helper on {node}"),
            Self::Ceph => f.write_str("Ceph"),
        }
    }
}

/// The last test of each path. A path that is not expected to work, as to a node that is offline, has no entry.
pub type AccessTests = BTreeMap<AccessPath, AccessTest>;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessTest {
    pub at: Time,
    pub failure: Option<AccessFailure>,
}

impl AccessTest {
    /// The failure, if the test before this one failed too.
    pub fn repeated_failure(&self) -> Option<&AccessFailure> {
        self.failure.as_ref().filter(|failure| failure.since < self.at)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessFailure {
    /// Every test has failed since then.
    pub since: Time,
    pub why: PortError,
}

/// A path of whose loss the operators were notified. The turn writes it, and removes it when the path works again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedAccessLoss {
    pub path: AccessPath,
}

impl Record for ReportedAccessLoss {
    const KIND: &'static str = "access-loss";

    fn key(&self) -> String {
        match &self.path {
            AccessPath::Endpoint(node) => format!("endpoint/{node}"),
            AccessPath::Helper(node) => format!("helper/{node}"),
            AccessPath::Ceph => "ceph".to_owned(),
        }
    }
}
