//! How each member stands, in a line: `GET /api/v1/nodes`, and the overview.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{PartHistory, Shown};
use crate::case::{Case, Phase, PhaseName};
use crate::ids::{CaseId, NodeName};
use crate::observed::{Observed, Opinion, Power};
use crate::plain::one_line;
use crate::time::Time;
use crate::verdict::{Answer, Verdict};
use crate::wait::Wait;
use crate::words::list;

/// What a member said of the cluster when it could be seen last.
#[derive(Clone, Debug, PartialEq)]
pub struct LastSeen {
    pub at: Time,
    pub cluster: Opinion,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeLine {
    pub name: NodeName,
    pub state: NodeState,
    /// Its case has taken it out of service, also if `state` says that a person is needed.
    #[serde(default)]
    pub out: bool,
    /// Its open case.
    pub case: Option<CaseId>,
    /// Where that is.
    #[serde(default)]
    pub phase: Option<PhaseName>,
    /// `None`: the cluster does not say.
    pub load: Option<Load>,
    /// `None`: it has none, or Ceph cannot be seen.
    pub osds: Option<OsdCount>,
    /// Of the last days.
    pub last_fault: Option<LastFault>,
    /// When it was judged last; `None`: not since this service started, or since another node left or came back.
    pub verdict: Option<LastVerdict>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeState {
    /// A person has to act.
    NeedsPerson,
    /// Because of its case it is, or may soon be, out of service.
    Out,
    /// It works on while one of its disks is changed.
    DiskChange,
    NotSeen,
    /// Its case waits until it may leave.
    Waits,
    /// Something failed, and is not yet confirmed.
    Watched,
    InService,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Load {
    pub guests: usize,
    pub stopped: usize,
    /// Bytes, as Proxmox shows them.
    pub memory: u64,
    pub memory_used: u64,
    /// Seconds since it was started.
    pub uptime: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OsdCount {
    pub up: usize,
    pub all: usize,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastFault {
    /// `fan FAN3`.
    pub what: String,
    /// When it began last.
    pub at: Time,
    pub fires: bool,
}

/// May it leave?
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastVerdict {
    pub at: Time,
    pub answer: May,
    /// The first reason against it; empty for a yes.
    pub why: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum May {
    Yes,
    No,
    /// Only because another node is out.
    NotNow,
    /// Something could not be seen, so: no.
    Unseen,
}

impl May {
    pub fn of(verdict: &Verdict) -> Self {
        let reasons = verdict.reasons();
        let unseen = |wait: &Wait| matches!(wait, Wait::CannotSee { .. });
        if verdict.clear() {
            Self::Yes
        } else if reasons.iter().any(|wait| matches!(wait, Wait::NodesOut { .. } | Wait::DomainOut { .. })) {
            Self::NotNow
        } else if !reasons.is_empty() && reasons.iter().all(unseen)
            || verdict.checks.iter().all(|check| check.answer != Answer::Block)
        {
            Self::Unseen
        } else {
            Self::No
        }
    }
}

impl From<&Verdict> for LastVerdict {
    fn from(verdict: &Verdict) -> Self {
        let reasons = verdict.reasons();
        let is_out = |wait: &Wait| match wait {
            Wait::NodesOut { out, .. } if out.len() > 1 => Some(format!("{} are out", list(out))),
            Wait::NodesOut { out, .. } => Some(format!("{} is out", list(out))),
            Wait::DomainOut { out, .. } => Some(format!("{out} is out")),
            _ => None,
        };
        let first = || reasons.first().map(|wait| one_line(&wait.to_string()));
        let why = reasons.iter().find_map(is_out).or_else(first).unwrap_or_default();
        Self { at: verdict.at, answer: May::of(verdict), why }
    }
}

impl Shown {
    /// What people are shown while the cluster cannot be seen: how it was. `observed`: what the next turn sees.
    pub fn remembered(&self, observed: &Observed) -> Option<Arc<LastSeen>> {
        if observed.pve.first.any_age().is_some() {
            return None;
        }
        match (self.observed.pve.first.any_age(), self.observed.pve.first.at()) {
            (Some(cluster), Some(at)) => Some(Arc::new(LastSeen { at, cluster: cluster.clone() })),
            _ => self.last_seen.clone(),
        }
    }

    /// A line for each member, in the order of their names.
    pub fn nodes(&self, judged: impl Fn(&NodeName) -> Option<LastVerdict>) -> Vec<NodeLine> {
        let now_seen = self.observed.pve.first.any_age();
        let Some(cluster) = now_seen.or(self.last_seen.as_ref().map(|last| &last.cluster)) else {
            return Vec::new();
        };
        let parts = self.parts();
        let changed = self.out_changed();
        let line = |name: &NodeName| {
            let case = self.state.cases.iter().find(|case| &case.node == name);
            let seen = now_seen.is_some() && cluster.online(name);
            NodeLine {
                name: name.clone(),
                state: state(case, seen),
                out: case.is_some_and(|case| case.holds_the_node() && case.in_place.is_none()),
                case: case.map(|case| case.id),
                phase: case.map(|case| case.phase.name()),
                load: load(cluster, name),
                osds: self.osds(name),
                last_fault: last_fault(&parts, name),
                verdict: self
                    .show
                    .verdicts
                    .get(name)
                    // That of a disk change says nothing about the whole node.
                    .filter(|_| case.is_none_or(|case| case.in_place.is_none()))
                    .map(LastVerdict::from)
                    .or_else(|| judged(name))
                    .filter(|verdict| Some(verdict.at) >= changed),
            }
        };
        cluster.nodes.keys().map(line).collect()
    }

    /// When a node last left, changed hands or came back: what was judged of the others before counts no more.
    fn out_changed(&self) -> Option<Time> {
        let out = self.state.cases.iter().filter(|case| case.holds_the_node()).map(|case| case.phase.since());
        out.chain(self.state.past.iter().map(|closed| closed.closed_at)).max()
    }

    fn osds(&self, node: &NodeName) -> Option<OsdCount> {
        let ceph = self.observed.ceph.any_age()?;
        let osds: Vec<_> = ceph.hosts_of(node).flat_map(|host| ceph.osds_of(host)).collect();
        let up = osds.iter().filter(|(_, osd)| osd.up).count();
        (!osds.is_empty()).then_some(OsdCount { up, all: osds.len() })
    }
}

fn state(case: Option<&Case>, seen: bool) -> NodeState {
    match case {
        Some(case) if case.needs_a_person() => NodeState::NeedsPerson,
        Some(case) if case.holds_the_node() && case.in_place.is_some() => NodeState::DiskChange,
        Some(case) if case.holds_the_node() => NodeState::Out,
        _ if !seen => NodeState::NotSeen,
        Some(Case { phase: Phase::Preparing { .. }, .. }) => NodeState::Waits,
        Some(Case { phase: Phase::Confirming { .. }, .. }) => NodeState::Watched,
        _ => NodeState::InService,
    }
}

fn load(cluster: &Opinion, node: &NodeName) -> Option<Load> {
    let capacity = cluster.nodes.get(node)?.capacity?;
    let guests: Vec<_> = cluster.guests_on(node).filter(|(_, guest)| !guest.template).collect();
    let stopped = guests.iter().filter(|(_, guest)| guest.power == Power::Stopped).count();
    Some(Load {
        guests: guests.len(),
        stopped,
        memory: capacity.memory,
        memory_used: capacity.memory_used,
        uptime: capacity.uptime,
    })
}

fn last_fault(parts: &[PartHistory], node: &NodeName) -> Option<LastFault> {
    let of_node = parts.iter().filter(|history| &history.part.node == node);
    let (at, history) = of_node
        .filter_map(|history| Some((history.failed.last()?.from, history)))
        .max_by_key(|(at, _)| *at)?;
    let what = one_line(&format!("{} {}", history.part.class, history.part.component));
    Some(LastFault { what, at, fires: history.fires })
}
