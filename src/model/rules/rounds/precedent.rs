//! Which other cluster of the fleet, its precedent, must have run the same packages before a round begins.

use std::collections::{BTreeMap, BTreeSet};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{ChangeKind, RoundFile, RoundRules};
use crate::ids::ClusterName;
use crate::time::Period;

const DURATION_MAX: Period = Period::hours(90 * 24);
const KINDS_OF_PACKAGES: [ChangeKind; 4] =
    [ChangeKind::Packages, ChangeKind::Kernel, ChangeKind::Proxmox, ChangeKind::Ceph];

/// Another cluster of the fleet that has to run the packages first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(rename = "After")]
pub struct FleetPrecedent {
    /// The other cluster's name.
    pub cluster: ClusterName,
    /// How long it must have run them.
    #[serde(rename = "for")]
    pub duration: Period,
    /// Wait only for these kinds of package: `kernel`, `proxmox`, `ceph`, or `packages` for the rest. Default: all.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub changes: BTreeSet<ChangeKind>,
}

impl FleetPrecedent {
    pub fn applies_to(&self, kind: ChangeKind) -> bool {
        self.changes.is_empty() || self.changes.contains(&kind)
    }

    /// The remedy for a value that is wrong in any fleet.
    pub(super) fn find_invalid_value(&self) -> Option<&'static str> {
        let name = self.cluster.as_str();
        if name.is_empty() || !name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_') {
            return Some("write the cluster's name as in the name of its file, such as cluster: staging");
        }
        if self.duration > DURATION_MAX {
            return Some("write a time of 90d or less, such as for: 7d");
        }
        let is_of_packages = self.changes.iter().all(|kind| KINDS_OF_PACKAGES.contains(kind));
        (!is_of_packages).then_some("changes may name only kernel, proxmox, ceph and packages")
    }
}

/// What a cluster's configuration knows of the fleet that it belongs to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FleetPeers {
    pub own: ClusterName,
    pub clusters: BTreeMap<ClusterName, FleetPeer>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FleetPeer {
    pub has_work_key: bool,
    /// The clusters that the schedules in its configuration wait for.
    pub waits_for: BTreeSet<ClusterName>,
}

impl RoundRules {
    /// Why the file cannot wait for the cluster that its `after` names, with the remedy.
    pub fn find_precedent_mistake(&self, file: &RoundFile) -> Option<String> {
        self.why_cannot_wait_for(&file.after.as_ref().filter(|after| after.find_invalid_value().is_none())?.cluster)
    }

    pub fn why_cannot_wait_for(&self, other: &ClusterName) -> Option<String> {
        let Some(fleet) = &self.fleet else {
            let remedy = "take it out, or see docs/reference/multi-cluster.md";
            return Some(format!("this service manages one cluster, so there is no other to wait for; {remedy}"));
        };
        match fleet.clusters.get(other) {
            _ if *other == fleet.own => {
                Some(format!("{other} is this cluster itself; name another, or use first.soak"))
            }
            None => Some(format!("there is no cluster {other}; its file would be {other}.yaml")),
            Some(peer) if !peer.has_work_key => {
                Some(format!("pitlane cannot read the packages of cluster {other}; set hand.work_key in {other}.yaml"))
            }
            Some(_) if fleet.does_wait_for_own_cluster(other) => Some(format!(
                "a schedule of {other} in turn waits for {}, directly or through others, so neither would begin; \
                 take one after out",
                fleet.own
            )),
            Some(_) => None,
        }
    }
}

impl FleetPeers {
    fn does_wait_for_own_cluster(&self, start: &ClusterName) -> bool {
        let mut reached = BTreeSet::new();
        let mut next = vec![start];
        while let Some(name) = next.pop() {
            if reached.insert(name) {
                next.extend(self.clusters.get(name).into_iter().flat_map(|peer| &peer.waits_for));
            }
        }
        reached.contains(&self.own)
    }
}
