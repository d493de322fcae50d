//! What the front ends display: the responses of the operators' API.
//!
//! Nothing here is an input to a decision. Everything is a copy that records when it was true.

mod access;
mod clusters;
mod history;
mod moves;
mod nodes;
mod owed;
mod running_migrations;

use std::collections::{BTreeMap, BTreeSet};

pub use clusters::ClusterSummary;
pub use history::{FailurePeriod, PartHistory};
pub use moves::{GuestMove, MoveProgress, collect_guest_moves, end_guest_moves};
pub use nodes::{LastFault, LastVerdict, NodeDisplayState, NodeLoad, NodeSummary, OsdCount, VerdictOutcome};
pub use owed::OwedView;
pub use running_migrations::RunningMigration;
use serde::{Deserialize, Serialize};

use super::recovery::RunningRestoreTest;
use super::rights::TokenRights;
use crate::assessment::ClusterAssessment;
use crate::assessment::Concern;
use crate::case::time_box::TimeBox;
use crate::case::{Case, PhaseName};
use crate::fault::{Fault, UnmappedAlert};
use crate::guest_watch::MovedGuest;
use crate::ids::{CaseId, GuestId, NodeName, RequestId};
use crate::journal::JournalEntry;
use crate::message::{Message, message};
use crate::node_state::{CustomerObjection, NodeSituation};
use crate::observation::Observed;
use crate::pause::OperatorPause;
use crate::plan::{Plan, PlanEffect};
use crate::rates::DrainTimes;
use crate::recovery::RedCause;
use crate::request::RequestReply;
use crate::revision::Revision;
use crate::rules::{AutomationMode, Rules, SiteFeatures};
use crate::state::{DisplayState, ProofCheckStatus, StoredState};
use crate::time::{Period, Time, age_at};
use crate::verdict::Verdict;

/// The verdict and the plan for one node, computed on request.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct VerdictWithPlan {
    pub verdict: Verdict,
    /// What pitlane would do; `None` if no plan can be made.
    pub plan: Option<Plan>,
    /// The verdict and plan for replacing disks while the node stays in service. Set if the node's case has such a
    /// repair and it has not begun.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_place: Option<Box<VerdictWithPlan>>,
    /// What the plan does to guests and nodes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub effect: Option<PlanEffect>,
    /// The verdict and plan for a drain that an operator requests. Set only if `verdict` is for a case opened by an
    /// alarm and a manual drain would differ.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub manual_drain: Option<Box<VerdictWithPlan>>,
    /// If the verdict is no, and would be yes with some guests shut down instead of moved: all of these guests.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub clear_if_shut_down: BTreeSet<GuestId>,
}

impl VerdictWithPlan {
    pub fn new(verdict: Verdict, plan: Option<Plan>) -> Self {
        Self { verdict, plan, in_place: None, effect: None, manual_drain: None, clear_if_shut_down: BTreeSet::new() }
    }

    /// The verdict and plan that apply to `pitlane drain`.
    pub fn for_manual_drain(&self) -> &Self {
        self.manual_drain.as_deref().unwrap_or(self)
    }
}

/// The response of `GET /api/v1/status`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ServiceStatus {
    pub version: String,
    /// The service's current time. All ages are computed from it, never from the client's clock.
    pub now: Time,
    pub mode: AutomationMode,
    pub site: SiteFeatures,
    /// Neither the monitor nor another system can report a hardware fault.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub lacks_alert_source: bool,
    /// Work orders go to a ticket system or a mailbox.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_ticket_system: bool,
    /// The loop is running, the store works, and the last turn observed the cluster.
    pub ready: bool,
    /// The loop is running, whether or not it can observe the cluster.
    pub turns: bool,
    /// Why the last turn could not observe the cluster. This tells a service that cannot see the cluster from one that
    /// has nothing to do.
    pub blind: Option<String>,
    /// Why the last attempted turn ended without a decision.
    pub failing: Option<String>,
    /// The instance that leads the cluster, if it is another one. A non-leading instance still accepts requests and
    /// alerts, and shows the stored state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub led_by: Option<String>,
    /// The members that the last turn saw; empty if it could not observe the cluster.
    #[serde(default)]
    pub members: Vec<NodeName>,
    /// What is wrong or under way, the worst first.
    #[serde(default)]
    pub assessment: ClusterAssessment,
    /// The state of each node, and who has to act.
    #[serde(default)]
    pub nodes: Vec<NodeSituation>,
    /// Known members that are not queried, with the reason.
    pub not_asked: BTreeMap<NodeName, String>,
    /// The endpoints, helpers or Ceph that a drain needs and the service cannot use, each with what to do.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub access_warnings: Vec<Message>,
    /// The nodes in service whose failed fan would or might go unnoticed, with the reason and what to do.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub watch_warnings: Vec<Message>,
    /// Pinned certificates of members that were replaced or will be soon, each with what to do.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pin_warnings: Vec<String>,
    /// Set if the Proxmox token expires soon or has expired, with what to do.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub token_warning: Option<String>,
    /// The missing and the dangerous privileges of the Proxmox token; `None` if they have not been read yet.
    pub token: Option<TokenRights>,
    /// The number of stored webhook deliveries that could not be parsed; `None` if the store could not be read.
    pub unreadable: Option<u64>,
    /// The active configuration; `None` for an instance without a configuration file.
    pub config: Option<ActiveConfig>,
    /// When the last turn ended; `None` before the first turn.
    pub turn_at: Option<Time>,
    pub pace: Period,
    pub paused: Option<OperatorPause>,
    pub kill_file: bool,
    /// The paths of the kill files that exist.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub kill_files: Vec<String>,
    /// The summary line of the unfinished round.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round: Option<Message>,
    /// The headline of each node's outage.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub outages: BTreeMap<NodeName, String>,
    #[serde(default)]
    pub red_cards: usize,
    /// The most frequent cause among `red_cards`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub red_cause: Option<RedCause>,
    /// The restore tests whose copy may exist.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restore_tests: Vec<RunningRestoreTest>,
    pub cases: Vec<CaseListEntry>,
    pub faults: Vec<Fault>,
    pub unplaced: Vec<UnmappedAlert>,
    /// The number of unmapped alerts that were left out of the list.
    #[serde(default)]
    pub unplaced_more: usize,
    /// The reasons why alerts may be missing or unmapped, each with its remedy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub alerts_unseen: Vec<String>,
    /// The revision of each thing that a request can change.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub revisions: BTreeMap<String, Revision>,
}

/// The active configuration, and the result of the last attempt to reload it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActiveConfig {
    /// Since when this configuration has been active.
    pub since: Time,
    /// Configuration keys whose new values are valid but take effect only after a restart.
    pub needs_restart: Vec<String>,
    /// What was missing in the ticket system when this configuration was activated, each item with its remedy. Until it
    /// is fixed, work orders appear on the built-in board.
    #[serde(default)]
    pub tickets_lack: Vec<String>,
    /// The notes of `config check` that the last reload has added.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub new_notes: Vec<String>,
    /// Set if the last reload found mistakes, so the previous configuration stays active.
    pub refused: Option<RefusedConfig>,
}

/// A configuration that was rejected on reload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RefusedConfig {
    pub at: Time,
    /// All mistakes, each as `file:line:column: what to write instead`.
    pub mistakes: Vec<String>,
}

/// The response of `GET /api/v1/alerts/unreadable`: webhook deliveries that could not be parsed and are kept for
/// inspection.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadableDeliveries {
    /// The total number of stored deliveries.
    pub count: u64,
    pub newest: Vec<UnreadableDelivery>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadableDelivery {
    pub at: Time,
    pub why: String,
    /// The size of the whole body in bytes.
    pub size: u64,
    /// The start of the body, with invalid text shown as replacement characters.
    pub beginning: String,
}

/// A case summarized for a list.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CaseListEntry {
    pub id: CaseId,
    pub node: NodeName,
    pub phase: PhaseName,
    /// Whether the case updates its node in place. Its guests are then on the node in every phase.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub updated_in_place: bool,
    pub since: Time,
    /// How long the case has been in its phase, by the service's clock.
    pub age: Period,
    pub opened_at: Time,
    /// What the case is waiting for, or how it ended.
    pub text: Message,
    /// The planned and the actual duration of the drain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub took: Option<DrainTimes>,
    /// The time limit of the maintenance and the latest safe abort. Set while the case has changes to undo.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_box: Option<TimeBox>,
}

impl CaseListEntry {
    pub fn from_case(case: &Case, now: Time) -> Self {
        let text = match (&case.phase, &case.wait) {
            (crate::case::Phase::Closed { ending, .. }, _) => message!("{ending}").to_one_line(),
            (_, Some(wait)) => {
                // The guests come first, because a list cuts the text to its width.
                let down = case.owed.describe_down_guests().map(|down| down + "; ").unwrap_or_default();
                message!("{down}{wait}").to_one_line()
            }
            (_, None) => case.owed.describe_down_guests().unwrap_or_default().into(),
        };
        Self {
            id: case.id,
            node: case.node.clone(),
            phase: case.phase.name(),
            updated_in_place: case.is_updated_in_place(),
            since: case.phase.since(),
            age: Period::secs(age_at(now, case.phase.since()).as_secs()),
            opened_at: case.opened_at,
            text,
            took: case.drain_timer,
            time_box: None,
        }
    }

    pub fn phase_label(&self) -> String {
        self.phase.label_for_work(self.updated_in_place)
    }

    /// Adds the maintenance's time limit, as computed by the last turn.
    #[must_use]
    pub fn with_time_box(self, display: &DisplayState) -> Self {
        Self { time_box: display.time_boxes.get(&self.id).copied(), ..self }
    }
}

/// The response of `GET /api/v1/cases/ID`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CaseView {
    /// The service's current time. Clients use it instead of their own clock to compute the age of `safe_to_power_off`
    /// and `safe_to_pull`.
    pub now: Time,
    pub case: Case,
    pub site: SiteFeatures,
    /// The state of the case's node, and who has to act; `None` once the case is closed.
    #[serde(default)]
    pub situation: Option<NodeSituation>,
    /// What is true of the case, who must act, and the next step; `None` once the case is closed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub concern: Option<Concern>,
    /// What customers object to, in their words. Empty for callers who may not see customer data.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub objections: Vec<CustomerObjection>,
    /// How many customers get a letter when the plan is approved; `None` if there is no such plan or no customer list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub letters_on_approval: Option<usize>,
    /// pitlane is installed on the node, and the work may switch it off.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub takes_pitlane_down: bool,
    /// The guest in which pitlane is configured to run.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own_guest: Option<GuestId>,
    pub story: Vec<JournalLine>,
    /// When pitlane determined that the machine may be switched off, which is at most 15 s ago. Otherwise, the reason
    /// why it may not be switched off.
    pub safe_to_power_off: Result<Time, String>,
    /// Like `safe_to_power_off`, for disks that are repaired in place; `None` if there are none.
    #[serde(default)]
    pub safe_to_pull: Option<Result<Time, String>>,
    /// How many of the guests have left or returned, during a drain or a failback.
    pub progress: Option<MoveProgress>,
    /// The maintenance's time limit, as computed by the last turn. Set while the case has changes to undo.
    #[serde(default)]
    pub time_box: Option<TimeBox>,
    /// The state of each check while the repair is being proved.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub proof: Vec<ProofCheckStatus>,
    /// The guests' migrations in order, during a drain or a failback.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub moves: Vec<GuestMove>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub running_migrations: Vec<RunningMigration>,
    /// The pause and the sign of life of each move so far.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub moved_guests: Vec<MovedGuest>,
    /// The link of the job sheet, while there is one. Only the API sets it, and only for callers who may use the sheet.
    /// Without a configured public URL it is a path.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sheet_link: Option<String>,
    /// The steps of the work order, while there is one. Only the API sets them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub checklist: Vec<ChecklistStep>,
}

/// One step of a work order, and whether the technician has ticked it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChecklistStep {
    pub text: String,
    pub done: bool,
}

/// A journal entry with its rendered text.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct JournalLine {
    /// The journal's sequence number.
    pub seq: u64,
    pub at: Time,
    pub text: Message,
    pub note: JournalEntry,
}

impl From<(u64, JournalEntry)> for JournalLine {
    fn from((seq, entry): (u64, JournalEntry)) -> Self {
        Self { seq, at: entry.at, text: entry.what.message().to_one_line(), note: entry }
    }
}

/// The body of `202 Accepted`: the request is stored, and the next turn answers it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestReceipt {
    pub request: RequestId,
}

/// The response of `GET /api/v1/requests/ID`. `reply` is `None` until the request is decided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestStatus {
    pub request: RequestId,
    pub reply: Option<RequestReply>,
}

/// The inputs of one turn, with which its decision can be repeated. This is the bug report that `GET /api/v1/observed`
/// returns and `pitlane explain` reads.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct RecordedTurn {
    pub state: StoredState,
    pub observed: Observed,
    pub rules: Rules,
}
