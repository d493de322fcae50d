//! A round (rolling update) is a series of cases, one per node, in which the node's helper does the work instead of a
//! technician.

mod announcement;
mod cephfs;
mod date;
mod download;
mod event;
mod forecast;
mod halts;
mod headline;
mod in_place_update;
mod node_boot;
mod order;
pub mod own_check;
mod plan;
mod plan_state;
mod precedent;
mod revision;
pub mod schedule;
mod soaks;
mod status;
mod stored;
mod summary;
pub mod supervision;

use std::collections::{BTreeMap, BTreeSet};

pub use announcement::RoundAnnouncement;
pub use cephfs::MultiMdsFilesystems;
pub use date::{PlanningPass, RoundDate, RoundPreparation};
pub use download::{DownloadStage, PackageDownload};
pub use event::RoundEvent;
pub use forecast::NodeSlot;
pub use halts::RoundHalt;
pub use in_place_update::{InPlaceUpdateEvent, warn_of_guests_on_node};
pub use node_boot::{BootTrust, NodeBoot, UptimeSample};
pub use order::CephRank;
pub use plan::{PlannedDowntime, RoundNodePlan, RoundPlan};
pub use plan_state::{ApprovedRoundPlan, PlanOffer, RoundPlanState};
pub use precedent::{PrecedentEvidence, PrecedentOutlook};
use serde::{Deserialize, Serialize};
pub use soaks::SOAK_OF_LATER_NODE;
pub use status::{RoundEnd, RoundEnding, RoundStatus};
use stored::StoredRound;
pub use summary::{GuestOutcome, RoundSummaryLine};

use super::case::Case;
use super::case::rounds::WorkResult;
use super::fault::FaultKey;
use super::ids::{CaseId, NodeName, Person, PlanHash};
use super::record::Record;
use super::revision::LastDecision;
use super::rules::rounds::schedule::UpdateSchedule;
use super::rules::rounds::{RoundFile, StandingApproval};
use super::time::Time;
use super::timeline::TimelineEntry;
use super::wait::Wait;

/// A rolling update. This record is written only during a turn. Of a cluster's unfinished rounds, all but one at most are
/// [upcoming](Self::is_upcoming).
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "StoredRound", into = "StoredRound")]
pub struct Round {
    pub file: RoundFile,
    pub by: Person,
    pub started_at: Time,
    /// The person who started the round approves its first plan in advance.
    pub is_approved_in_advance: bool,
    /// The same, but only if the first plan has this hash.
    pub agreed_plan: Option<PlanHash>,
    /// The nodes, in the order of the work once the round is planned.
    pub nodes: Vec<RoundNode>,
    pub plan: RoundPlanState,
    pub status: RoundStatus,
    pub wait: Option<Wait>,
    /// Faults that existed when the round was approved or began, or that have halted it before. They do not halt it.
    pub known_faults: BTreeSet<FaultKey>,
    /// The round's own journal entries. Those about its nodes belong to their cases.
    pub journal: Vec<TimelineEntry>,
    /// `None` if the round begins as soon as it is approved.
    pub date: Option<RoundDate>,
    pub preparation: RoundPreparation,
    /// `None` if a person started the round.
    pub schedule: Option<ScheduleOrigin>,
    /// `None` unless there is a status page and the round is planned to drain a node.
    pub announcement: Option<RoundAnnouncement>,
    pub last_decision: Option<LastDecision>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RoundNode {
    pub node: NodeName,
    pub state: RoundNodeState,
    /// What the round will do on this node; `None` until the node's guests have been read.
    pub plan: Option<RoundNodePlan>,
    /// The node's cases in this round, oldest first.
    pub cases: Vec<CaseId>,
    /// When the node's guests began to migrate, or its update in place began.
    #[serde(rename = "left_at")]
    pub work_began_at: Option<Time>,
    /// Every member's uptime in seconds when this node was done.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub uptimes_when_done: BTreeMap<NodeName, u64>,
    #[serde(default, skip_serializing_if = "NodeBoot::is_unused")]
    pub boot: NodeBoot,
    pub result: WorkResult,
    #[serde(default, skip_serializing_if = "own_check::NodeCheck::is_unused")]
    pub check: own_check::NodeCheck,
    /// `None` until the node is drained.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub guest_outcome: Option<GuestOutcome>,
    /// How often an operator has asked for the node's work again.
    #[serde(default, skip_serializing_if = "is_default")]
    pub retries: usize,
    #[serde(default, skip_serializing_if = "supervision::NodeSupervision::is_unused")]
    pub supervision: supervision::NodeSupervision,
    /// The round has aborted the node's case before its work, because an earlier node has failed.
    #[serde(default, skip_serializing_if = "is_default")]
    pub is_given_back: bool,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "is")]
pub enum RoundNodeState {
    Waiting,
    /// The work is finished. If `watched` is set and the node goes down or gets worse, the round halts.
    Done {
        at: Time,
        watched: bool,
    },
    Skipped {
        why: String,
    },
}

/// Operators' requests about rounds. `round` is the round's name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "do")]
pub enum RoundRequest {
    Start {
        file: Box<RoundFile>,
        #[serde(default)]
        yes: bool,
        /// Approves the first plan if it has this hash.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        hash: Option<PlanHash>,
        /// The round's date.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        at: Option<Time>,
    },
    Reschedule {
        round: String,
        at: Time,
    },
    /// Plans an upcoming round again.
    Replan {
        round: String,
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
    /// Saves a schedule, in place of a saved one with the same name.
    SaveSchedule {
        schedule: Box<UpdateSchedule>,
    },
    RemoveSchedule {
        name: String,
    },
}

impl Round {
    pub fn name(&self) -> &str {
        &self.file.round
    }

    /// Whether `name` is the round's name or its key, which distinguishes rounds with the same name.
    pub fn has_name_or_key(&self, name: &str) -> bool {
        self.name() == name || self.key() == name
    }

    /// The plan that awaits approval, or else the approved one.
    pub fn latest_plan(&self) -> Option<&RoundPlan> {
        self.plan.pending_offer().map(|offer| &offer.plan).or(self.plan.approved_plan().map(|approved| &approved.plan))
    }

    /// The approved plan; or the plan with which the round began, while its new date awaits approval.
    pub fn plan_in_use(&self) -> Option<&RoundPlan> {
        match self.plan.approved_plan() {
            Some(approved) => Some(&approved.plan),
            None if self.has_begun() => self.latest_plan(),
            None => None,
        }
    }

    /// Ends the round. That lifts its halts and drops a changed plan that awaits approval.
    pub fn end_with(&mut self, end: RoundEnd) {
        self.status = RoundStatus::Ended { end, stop_request: self.status.stop_request().cloned() };
        self.plan.abandon_changed_plan_at_round_end();
        for entry in &mut self.nodes {
            entry.supervision = Default::default();
        }
    }

    /// The nodes that are neither done nor skipped, including the one being worked on.
    pub fn remaining_nodes(&self) -> impl Iterator<Item = &RoundNode> {
        self.nodes.iter().filter(|node| node.state == RoundNodeState::Waiting)
    }

    /// The open case of the node that is being worked on or is next.
    pub fn current_case<'c>(&self, open_cases: &'c [Case]) -> Option<&'c Case> {
        let is_listed = |case: &Case| self.nodes.iter().any(|entry| entry.cases.contains(&case.id));
        open_cases.iter().find(|case| !self.status.has_ended() && case.belongs_to_round() && is_listed(case))
    }

    pub fn node_mut(&mut self, name: &NodeName) -> Option<&mut RoundNode> {
        self.nodes.iter_mut().find(|node| &node.node == name)
    }

    /// When each node was done, earliest first.
    pub fn completion_times(&self) -> Vec<Time> {
        let mut all: Vec<Time> = self.nodes.iter().filter_map(RoundNode::done_at).collect();
        all.sort();
        all
    }
}

impl RoundNode {
    /// Whether the node may have rebooted since the round finished it.
    pub fn is_boot_in_doubt(&self) -> bool {
        self.boot.trust == BootTrust::InDoubt && self.is_supervised()
    }

    pub fn done_at(&self) -> Option<Time> {
        match self.state {
            RoundNodeState::Done { at, .. } => Some(at),
            _ => None,
        }
    }
}

impl Record for Round {
    const KIND: &'static str = "round";

    fn key(&self) -> String {
        format!("{}-{}", self.name(), self.started_at.strftime("%Y%m%d-%H%M%S"))
    }

    /// No case has this number. It lets the store find the letters and the maintenance of a round.
    fn owning_case(&self) -> Option<CaseId> {
        self.announcement_number()
    }

    fn is_unfinished_work(&self) -> bool {
        !self.status.has_ended()
    }
}

/// The schedule that started a round.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScheduleOrigin {
    pub name: String,
    /// A copy of the schedule's standing approval. It follows changes of the schedule.
    pub standing_approval: Option<StandingApproval>,
}

impl ScheduleOrigin {
    /// The name under which the schedule starts and approves rounds.
    pub fn acting_person(&self) -> Person {
        format!("schedule {}", self.name).as_str().into()
    }
}
