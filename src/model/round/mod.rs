//! A round is a list of cases, one for each node, in which the node's helper does the technician's work.

mod file;
mod forecast;
mod plan;
mod report;
mod view;
mod waiting;
mod work;

use std::collections::{BTreeMap, BTreeSet};

pub use file::{All, First, Nodes, Reboot, RoundFile, StopOn, Work, check_name};
pub use plan::{Downtime, NodePlan, Outage, RoundPlan};
pub use report::RoundReport;
use serde::{Deserialize, Serialize};
pub use view::{NodeProgress, RoundView};
pub use work::{Job, NodeWork, WorkResult, WorkStage};

use super::calendar::Calendar;
use super::case::{Approval, Cancelled, Case};
use super::fault::FaultKey;
use super::ids::{CalendarName, CaseId, NodeName, Person, PlanHash};
use super::record::Record;
use super::report::Line;
use super::time::Time;
use super::wait::Wait;

/// Written by the turns alone. A cluster has at most one that is not over.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Round {
    pub file: RoundFile,
    pub by: Person,
    pub started_at: Time,
    /// The person who started it approves its first plan unread.
    pub yes: bool,
    /// In the order of the work, once it is planned.
    pub nodes: Vec<RoundNode>,
    /// The plan that waits for an approval: the first one, or one with other packages.
    pub offer: Option<RoundPlan>,
    /// Who has approved the offer, where the policy wants a second person.
    pub first_approver: Option<Person>,
    pub approved: Option<ApprovedPlan>,
    /// No further node leaves until a person says so.
    pub halt: Option<Halt>,
    /// It ends when the node that is out is back.
    pub stop: Option<Cancelled>,
    pub end: Option<RoundEnd>,
    pub wait: Option<Wait>,
    /// Faults that were there when a person let it go on: they do not halt it.
    pub known_faults: BTreeSet<FaultKey>,
    /// Its own lines of the journal. Those of its nodes belong to their cases.
    pub story: Vec<Line>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ApprovedPlan {
    pub plan: RoundPlan,
    pub approval: Approval,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Halt {
    pub why: String,
    /// Only this node's failure halts it, so `skip` or `again` of that node lets it go on.
    pub node: Option<NodeName>,
    /// The work itself may be the cause, so a node that is out gets no further job either.
    pub holds_jobs: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundEnd {
    pub at: Time,
    pub how: RoundEnding,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RoundEnding {
    Finished,
    Stopped,
    /// Its plan has refusals; nothing was touched.
    Refused,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RoundNode {
    pub node: NodeName,
    pub state: NodeStanding,
    /// `None` until its guests were looked at.
    pub plan: Option<NodePlan>,
    /// Oldest first.
    pub cases: Vec<CaseId>,
    /// When its guests began to leave.
    pub left_at: Option<Time>,
    /// Every member's uptime in seconds when this node was done.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub uptimes_when_done: BTreeMap<NodeName, u64>,
    pub result: WorkResult,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "is")]
pub enum NodeStanding {
    Waiting,
    /// `watched`: if it goes down from now on, the round halts.
    Done {
        at: Time,
        watched: bool,
    },
    Skipped {
        why: String,
    },
}

/// What people ask about rounds. `round`: its name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "do")]
pub enum RoundAsk {
    Start {
        file: Box<RoundFile>,
        #[serde(default)]
        yes: bool,
    },
    Approve {
        round: String,
        hash: PlanHash,
    },
    Pause {
        round: String,
        reason: String,
    },
    Resume {
        round: String,
        #[serde(default)]
        reason: String,
    },
    Stop {
        round: String,
        reason: String,
    },
    Skip {
        round: String,
        node: NodeName,
        #[serde(default)]
        reason: String,
    },
    Again {
        round: String,
        node: NodeName,
    },
}

/// What the configuration says about rounds.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct RoundRules {
    /// The key for `pitlane-work` is configured.
    pub allowed: bool,
    pub calendars: Vec<Calendar>,
}

impl RoundRules {
    /// # Errors
    /// The file names a calendar that does not exist.
    pub fn calendar(&self, file: &RoundFile) -> Result<Option<&Calendar>, String> {
        let named = |name: &CalendarName| {
            let found = self.calendars.iter().find(|calendar| calendar.name == *name);
            found.ok_or_else(|| {
                format!("there is no calendar {name}; put {name}.calendar.yaml beside the policies")
            })
        };
        file.when.as_ref().map(named).transpose()
    }
}

impl Round {
    pub fn name(&self) -> &str {
        &self.file.round
    }

    /// By its name, or by its key, which tells rounds of one name apart.
    pub fn is_called(&self, name: &str) -> bool {
        self.name() == name || self.key() == name
    }

    /// The newest one.
    pub fn plan(&self) -> Option<&RoundPlan> {
        self.offer.as_ref().or(self.approved.as_ref().map(|approved| &approved.plan))
    }

    /// The nodes that are not done, with the one that is at work.
    pub fn waiting(&self) -> impl Iterator<Item = &RoundNode> {
        self.nodes.iter().filter(|node| node.state == NodeStanding::Waiting)
    }

    /// The case of the node that is at work, or next.
    pub fn own_case<'c>(&self, open: &'c [Case]) -> Option<&'c Case> {
        let is_listed = |case: &Case| self.nodes.iter().any(|entry| entry.cases.contains(&case.id));
        open.iter().find(|case| self.end.is_none() && case.work.is_some() && is_listed(case))
    }

    pub fn node_mut(&mut self, name: &NodeName) -> Option<&mut RoundNode> {
        self.nodes.iter_mut().find(|node| &node.node == name)
    }

    /// When each node was done, earliest first.
    pub fn done_at(&self) -> Vec<Time> {
        let mut all: Vec<Time> = self.nodes.iter().filter_map(RoundNode::done_at).collect();
        all.sort();
        all
    }
}

impl RoundNode {
    pub fn done_at(&self) -> Option<Time> {
        match self.state {
            NodeStanding::Done { at, .. } => Some(at),
            _ => None,
        }
    }
}

impl Record for Round {
    const KIND: &'static str = "round";

    fn key(&self) -> String {
        format!("{}-{}", self.name(), self.started_at.strftime("%Y%m%d-%H%M%S"))
    }

    fn pending(&self) -> bool {
        self.end.is_none()
    }
}
