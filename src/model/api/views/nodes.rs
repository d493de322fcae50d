//! A summary of each member, for `GET /api/v1/nodes` and the overview.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::PartHistory;
use crate::case::schedule::find_acting_case;
use crate::case::{Case, PhaseName};
use crate::ids::{CaseId, NodeName};
use crate::node_state::{NodeCondition, NodeSituation};
use crate::observation::Observed;
use crate::observed::{ClusterSnapshot, NodeCapacity, PowerState};
use crate::text::sanitize::join_into_one_line;
use crate::text::words::format_list;
use crate::time::Time;
use crate::turn_snapshot::{LastKnownCluster, TurnSnapshot};
use crate::verdict::{CheckAnswer, Verdict};
use crate::wait::{AccessWait, BudgetWait, Wait};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeSummary {
    pub name: NodeName,
    /// `situation` reduced to one word.
    pub state: NodeDisplayState,
    pub situation: NodeSituation,
    /// Whether the node's case has taken it out of service. This can be true even while `state` is `NeedsPerson`.
    #[serde(default)]
    pub out: bool,
    /// `None` if the cluster cannot be read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub online: Option<bool>,
    /// The node's open case.
    pub case: Option<CaseId>,
    /// The phase of the node's open case.
    #[serde(default)]
    pub phase: Option<PhaseName>,
    /// Whether the case updates its node in place. Its guests are then on the node in every phase.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub updated_in_place: bool,
    /// The node's guest count and memory use. `None` if the cluster does not report its capacity.
    pub load: Option<NodeLoad>,
    /// How many of the node's OSDs are up. `None` if it has none or Ceph cannot be read.
    pub osds: Option<OsdCount>,
    /// The node's most recent fault, if it had one in the last few days. One that still fires is preferred.
    pub last_fault: Option<LastFault>,
    /// The latest verdict on this node. `None` if there is none of the last five minutes, if a node has left or returned
    /// since, or if the cluster cannot be read.
    pub verdict: Option<LastVerdict>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeDisplayState {
    /// A person has to act.
    NeedsPerson,
    /// The node is, or may soon be, out of service because of its case.
    Out,
    /// The node stays in service while a disk is replaced.
    DiskChange,
    /// The node stays in service while another part is replaced.
    PartChange,
    NotSeen,
    /// The node's case is waiting until the node may be drained.
    Waits,
    /// The node has a fault that is not confirmed yet.
    Watched,
    InService,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NodeLoad {
    pub guests: usize,
    pub stopped: usize,
    /// Total memory in bytes, as Proxmox reports it.
    pub memory: u64,
    pub memory_used: u64,
    /// Seconds since boot.
    pub uptime: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OsdCount {
    pub up: usize,
    pub all: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastFault {
    /// The failed part, such as `fan FAN3`.
    pub what: String,
    /// When the latest failure began.
    pub at: Time,
    pub fires: bool,
}

/// The latest answer to whether a node may be drained.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastVerdict {
    pub at: Time,
    pub answer: VerdictOutcome,
    /// The first reason against a drain; empty if the verdict is clear.
    pub why: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VerdictOutcome {
    Yes,
    No,
    /// The drain is blocked while another node is out.
    NotNow,
    /// The drain is blocked because something could not be read.
    Unseen,
}

impl VerdictOutcome {
    pub fn from_verdict(verdict: &Verdict) -> Self {
        let reasons = verdict.blocking_reasons();
        let unseen = |wait: &Wait| matches!(wait, Wait::Access(AccessWait::CannotSee { .. }));
        if verdict.is_clear() {
            Self::Yes
        } else if reasons
            .iter()
            .any(|wait| matches!(wait, Wait::Budget(BudgetWait::NodesOut { .. } | BudgetWait::DomainOut { .. })))
        {
            Self::NotNow
        } else if !reasons.is_empty() && reasons.iter().all(unseen)
            || verdict.checks.iter().all(|check| check.answer != CheckAnswer::Block)
        {
            Self::Unseen
        } else {
            Self::No
        }
    }
}

impl From<&Verdict> for LastVerdict {
    fn from(verdict: &Verdict) -> Self {
        let reasons = verdict.blocking_reasons();
        let is_out = |wait: &Wait| match wait {
            Wait::Budget(BudgetWait::NodesOut { out, .. }) if out.len() > 1 => {
                Some(format!("{} are out", format_list(out)))
            }
            Wait::Budget(BudgetWait::NodesOut { out, .. }) => Some(format!("{} is out", format_list(out))),
            Wait::Budget(BudgetWait::DomainOut { out, .. }) => Some(format!("{out} is out")),
            _ => None,
        };
        let first = || reasons.first().map(|wait| join_into_one_line(&wait.to_string()));
        let why = reasons.iter().find_map(is_out).or_else(first).unwrap_or_default();
        Self { at: verdict.at, answer: VerdictOutcome::from_verdict(verdict), why }
    }
}

impl TurnSnapshot {
    /// Returns the last known state of the cluster, for display when `observed` could not read the cluster. `observed`
    /// is the observation of the turn after this snapshot.
    pub fn last_known_cluster(&self, observed: &Observed) -> Option<Arc<LastKnownCluster>> {
        if observed.pve.first.last_value().is_some() {
            return None;
        }
        match (self.observed.pve.first.last_value(), self.observed.pve.first.observed_at()) {
            (Some(cluster), Some(at)) => Some(Arc::new(LastKnownCluster { at, cluster: cluster.clone() })),
            _ => self.last_seen.clone(),
        }
    }

    /// A summary of each member, sorted by name.
    pub fn node_summaries(&self, last_verdict_of: impl Fn(&NodeName) -> Option<LastVerdict>) -> Vec<NodeSummary> {
        self.node_summaries_with_cases(&self.state.cases, last_verdict_of)
    }

    /// Like [`Self::node_summaries`], for a caller that has read the open cases from the store since this turn.
    pub fn node_summaries_with_cases(
        &self,
        open_cases: &[Case],
        last_verdict_of: impl Fn(&NodeName) -> Option<LastVerdict>,
    ) -> Vec<NodeSummary> {
        let now_seen = self.observed.pve.first.last_value();
        let Some(cluster) = now_seen.or(self.last_seen.as_ref().map(|last| &last.cluster)) else {
            return Vec::new();
        };
        let parts = self.part_histories();
        let loads = sum_node_loads(cluster);
        let changed = self.last_availability_change();
        let line = |name: &NodeName| {
            let case = find_acting_case(open_cases, name);
            let situation = self.node_situation(name, case);
            // Proxmox goes on listing the guests of a node that was switched off as they were.
            let is_switched_off = situation.condition == NodeCondition::ClusterStopped
                && !now_seen.is_some_and(|cluster| cluster.is_online(name));
            NodeSummary {
                online: now_seen.map(|cluster| cluster.is_online(name)),
                name: name.clone(),
                state: NodeDisplayState::from_situation(&situation),
                situation,
                out: case.is_some_and(|case| case.is_holding_node() && case.in_place.is_none()),
                case: case.map(|case| case.id),
                phase: case.map(|case| case.phase.name()),
                updated_in_place: case.is_some_and(Case::is_updated_in_place),
                load: loads.get(name).copied().filter(|_| !is_switched_off),
                osds: self.count_osds(name),
                last_fault: find_last_fault(&parts, name),
                verdict: self
                    .display
                    .verdicts
                    .get(name)
                    // The verdict on an in-place disk repair says nothing about draining the node.
                    .filter(|_| case.is_none_or(|case| case.in_place.is_none()))
                    .map(LastVerdict::from)
                    .or_else(|| last_verdict_of(name))
                    .filter(|verdict| Some(verdict.at) >= changed && now_seen.is_some_and(|cluster| cluster.quorate)),
            }
        };
        cluster.nodes.keys().map(line).collect()
    }

    /// The last time at which any node failed, left service, returned to it, or changed phase while out of service. Verdicts on
    /// other nodes from before that time are outdated.
    fn last_availability_change(&self) -> Option<Time> {
        let out = self.state.cases.iter().filter(|case| case.is_holding_node()).map(|case| case.phase.since());
        let failed = self.state.outages.iter().map(|outage| outage.since);
        out.chain(failed).chain(self.state.past.iter().map(|closed| closed.closed_at)).max()
    }

    fn count_osds(&self, node: &NodeName) -> Option<OsdCount> {
        let ceph = self.observed.ceph.last_value()?;
        let osds: Vec<_> = ceph.crush_buckets_of_node(node).flat_map(|host| ceph.osds_on_host(host)).collect();
        let up = osds.iter().filter(|(_, osd)| osd.up).count();
        (!osds.is_empty()).then_some(OsdCount { up, all: osds.len() })
    }
}

impl NodeDisplayState {
    fn from_situation(situation: &NodeSituation) -> Self {
        match situation.condition {
            _ if situation.needs_operator() => Self::NeedsPerson,
            NodeCondition::Failed if situation.case.is_some() => Self::Out,
            NodeCondition::Failed | NodeCondition::NotSeen => Self::NotSeen,
            NodeCondition::Out | NodeCondition::ClusterStopped => Self::Out,
            NodeCondition::DiskChange => Self::DiskChange,
            NodeCondition::PartChange => Self::PartChange,
            NodeCondition::Waits => Self::Waits,
            NodeCondition::Watched => Self::Watched,
            NodeCondition::InService => Self::InService,
        }
    }
}

/// Leaves out the nodes whose size is unknown.
fn sum_node_loads(cluster: &ClusterSnapshot) -> BTreeMap<&NodeName, NodeLoad> {
    let mut loads = BTreeMap::new();
    for (name, row) in &cluster.nodes {
        if let Some(NodeCapacity { memory, memory_used, uptime, .. }) = row.capacity {
            loads.insert(name, NodeLoad { guests: 0, stopped: 0, memory, memory_used, uptime });
        }
    }
    for guest in cluster.guests.values().filter(|guest| !guest.template) {
        if let Some(load) = loads.get_mut(&guest.node) {
            load.guests += 1;
            load.stopped += usize::from(guest.power == PowerState::Stopped);
        }
    }
    loads
}

fn find_last_fault(parts: &[PartHistory], node: &NodeName) -> Option<LastFault> {
    let of_node = parts.iter().filter(|history| &history.part.node == node);
    let failures = of_node.filter_map(|history| Some((history.failed.last()?.from, history)));
    let (at, history) = failures.max_by_key(|(at, history)| (history.fires, *at))?;
    let what = join_into_one_line(&format!("{} {}", history.part.class, history.part.component));
    Some(LastFault { what, at, fires: history.fires })
}
