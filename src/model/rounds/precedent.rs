//! A round that waits until another cluster of the fleet, its precedent, has run the same packages.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::ids::NodeName;
use crate::observed::software::PackageVersions;
use crate::patches::{ClusterPatchState, NodePackages};
use crate::time::Time;

/// What the other cluster has stored about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PrecedentEvidence {
    pub summary: ClusterPatchState,
    pub packages: Arc<BTreeMap<NodeName, NodePackages>>,
    /// The packages of each of its halted rounds, by the round's name. A round that only reboots has none.
    pub halted_rounds: BTreeMap<String, PackageVersions>,
}

/// When the other cluster will have run the packages for long enough.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PrecedentOutlook {
    MetFrom(Time),
    Unknown,
}
