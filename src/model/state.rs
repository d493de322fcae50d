//! The stored state, and the decision by which one turn changes it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::access::ReportedAccessLoss;
use super::assessment::{ClusterAssessment, LostQuorum};
use super::attendance::Attendance;
use super::call::{Call, JobStart};
use super::case::Case;
use super::case::time_box::TimeBox;
use super::cluster_stop::{ClusterStop, StopAction, StopOrder};
use super::customers::{AnswerHistory, CustomerLetter, CustomerOutlook, RoundOwnerHints};
use super::fan_watch::KnownFanSource;
use super::fault::{Fault, FaultKey, UnmappedAlert};
use super::guest_watch::GuestWatch;
use super::ids::{CaseId, GuestId, NodeName, RequestId};
use super::journal::JournalEntry;
use super::need::PagedNeed;
use super::notice::{ChannelName, FailingChannel, Notice, NoticeId};
use super::observed::{ClusterSnapshot, GuestKind};
use super::patches::ClusterPatchState;
use super::pause::OperatorPause;
use super::plan::Plan;
use super::rates::MigrationRates;
use super::record::{Record as _, RecordWrite};
use super::recovery::{
    AutomaticRecoveryStage, CardCounts, GuestTakeover, Outage, PowerCall, RestoreCallAction, RestoreTest,
    RestoreTestLedger, SignsOfLife, VendorCase, VendorEntry,
};
use super::request::{OperatorRequest, RequestReply};
use super::rounds::Round;
use super::rounds::schedule::ScheduleLedger;
use super::rules::ProofCheck;
use super::rules::shared_budget::BudgetSlot;
use super::status_page::maintenance::PublicMaintenance;
use super::step::{AttemptLog, Step};
use super::text::words::format_guest_ids;
use super::time::{Period, Time};
use super::verdict::Verdict;
use super::wait::NodeOutCause;

/// All stored data that a decision needs.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct StoredState {
    /// The open cases.
    pub cases: Vec<Case>,
    /// The recently closed cases, oldest first. They are included for as long as faults are retained.
    pub past: Vec<ClosedCase>,
    /// The earlier, closed cases of each node that has an open case, oldest first. They go as far back as any policy
    /// may need.
    #[serde(default)]
    pub earlier: Vec<ArchivedCase>,
    /// The unanswered requests, oldest first.
    pub requests: Vec<OperatorRequest>,
    pub paused: Option<OperatorPause>,
    /// The last attempt of each step of the open cases.
    pub ledger: AttemptLog,
    /// The number that the next case gets.
    pub next_case: u64,
    /// The IDs of the notices that were already issued. The set covers open cases, and otherwise goes back as far as
    /// faults are retained.
    #[serde(rename = "told", default)]
    pub issued_notices: BTreeSet<NoticeId>,
    /// What operators were paged for. A need may have ended since the last turn; see [`PagedNeed::lasts`].
    #[serde(skip)]
    pub needs: Vec<PagedNeed>,
    #[serde(skip)]
    pub reported_access_losses: Vec<ReportedAccessLoss>,
    #[serde(skip)]
    pub known_fan_sources: Vec<KnownFanSource>,
    /// Those of the open cases, and of closed ones whose guests are still watched.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub guest_watches: Vec<GuestWatch>,
    /// The channels to which notices cannot be delivered.
    #[serde(default)]
    pub silent: BTreeMap<ChannelName, FailingChannel>,
    /// The migration speeds of this cluster.
    #[serde(default)]
    pub rates: MigrationRates,
    /// The public maintenances of the open cases and unfinished rounds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub maintenances: Vec<PublicMaintenance>,
    /// Their letters, and those of outages. Like all customer data, they are left out when the API shows a turn.
    #[serde(skip)]
    pub letters: Vec<CustomerLetter>,
    #[serde(skip)]
    pub answers: Vec<AnswerHistory>,
    #[serde(skip)]
    pub owner_hints: Vec<RoundOwnerHints>,
    /// The round that is running.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round: Option<Round>,
    /// The rounds that wait for their date, earliest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub upcoming_rounds: Vec<Round>,
    #[serde(default, skip_serializing_if = "ScheduleLedger::is_unused")]
    pub schedules: ScheduleLedger,
    /// The outages, oldest first. They are not serialized because they name customers.
    #[serde(skip)]
    pub outages: Vec<Outage>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub takeovers: Vec<GuestTakeover>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub trials: Vec<RestoreTest>,
    #[serde(default, skip_serializing_if = "RestoreTestLedger::is_unused")]
    pub test_ledger: RestoreTestLedger,
    #[serde(skip)]
    pub card_counts: CardCounts,
    /// The vendor support cases of the open cases.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub vendors: Vec<VendorCase>,
    #[serde(default, skip_serializing_if = "ClusterPatchState::is_empty")]
    pub patches: ClusterPatchState,
    /// The last stop of the whole cluster, which may have ended; see [`Self::stop_in_force`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster_stop: Option<ClusterStop>,
    /// An order to stop the cluster that waits for its second person, or has waited in vain.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub first_stop_order: Option<StopOrder>,
    #[serde(skip)]
    pub attendance: Attendance,
}

impl StoredState {
    /// The stop of the whole cluster, from its order until the end of the start.
    pub fn stop_in_force(&self) -> Option<&ClusterStop> {
        self.cluster_stop.as_ref().filter(|stop| stop.is_in_force())
    }

    /// Whether other nodes may be compared with this one, because no case is changing it.
    pub fn is_reference_node(&self, node: &NodeName) -> bool {
        !self.cases.iter().any(|case| &case.node == node && (case.is_holding_node() || case.is_updated_in_place()))
    }

    /// The running round, and then the upcoming ones.
    pub fn unfinished_rounds(&self) -> impl Iterator<Item = &Round> {
        self.round.iter().chain(&self.upcoming_rounds)
    }

    pub fn owner_hints_of(&self, round: &Round) -> Option<&RoundOwnerHints> {
        let key = round.key();
        self.owner_hints.iter().find(|hints| hints.round == key)
    }

    pub fn vendor_entry(&self, case: CaseId) -> Option<&VendorEntry> {
        self.vendors.iter().find(|vendor| vendor.case == case).map(|vendor| &vendor.entry)
    }

    /// Whether the guest is part of an outage that is not closed.
    pub fn is_in_outage(&self, guest: GuestId) -> bool {
        self.outages.iter().any(|outage| !outage.response.is_closed() && outage.find_restore(guest).is_some())
    }

    /// The headline of each node's newest visible outage. Only a node that `cluster` lists as online is said to be back.
    pub fn outage_headlines(&self, cluster: Option<&ClusterSnapshot>) -> BTreeMap<NodeName, String> {
        let is_true =
            |outage: &Outage| outage.is_cause_present() || cluster.is_some_and(|seen| seen.is_online(&outage.node));
        let shown = self.outages.iter().filter(|outage| outage.is_reported_or_in_recovery() && is_true(outage));
        shown.map(|outage| (outage.node.clone(), self.outage_headline(outage))).collect()
    }

    /// The most urgent fact about the outage's node.
    pub fn outage_headline(&self, outage: &Outage) -> String {
        if let Some(takeover) = self.takeover_of_answering_node(outage) {
            return takeover.describe_risk_while_offline();
        }
        match self.guests_that_may_run_twice(&outage.node) {
            Some(guests) => {
                let guests: Vec<GuestId> = guests.iter().copied().collect();
                format!("{} is back and was never off: {} may run twice", outage.node, format_guest_ids(&guests))
            }
            None if outage.only_failback_remains() && !self.is_reference_node(&outage.node) => {
                format!("{} is back, but not in service yet", outage.node)
            }
            None => outage.headline(),
        }
    }

    /// What was taken from the outage's node, if it is offline and operators were paged that it is alive.
    pub(crate) fn takeover_of_answering_node(&self, outage: &Outage) -> Option<&GuestTakeover> {
        let takeover = self.takeovers.iter().find(|takeover| takeover.node == outage.node);
        takeover.filter(|one| one.signs == SignsOfLife::PagedAsAlive && outage.is_node_offline())
    }

    /// The guests that were taken from the node, if it has rejoined without a reboot.
    pub fn guests_that_may_run_twice(&self, node: &NodeName) -> Option<&BTreeSet<GuestId>> {
        let takeover = self.takeovers.iter().find(|takeover| &takeover.node == node)?;
        (takeover.rejoined_at.is_some() && takeover.uptime_secs_when_paged.is_some()).then_some(&takeover.guests)
    }
}

/// The summary that is kept of a recently closed case.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClosedCase {
    pub case: CaseId,
    pub node: NodeName,
    pub faults: BTreeSet<FaultKey>,
    pub closed_at: Time,
    /// When the drain began, if there was one. The daily budget counts these.
    pub drained_at: Option<Time>,
    /// The same for every case, also one that the daily budget does not count.
    #[serde(skip)]
    pub out_since: Option<Time>,
    /// The case was cancelled. Its faults do not open a new case, although they were not repaired.
    #[serde(default)]
    pub called_off: bool,
}

/// The long-term summary of a closed case, used to detect recurring faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ArchivedCase {
    pub case: CaseId,
    pub node: NodeName,
    pub faults: BTreeSet<FaultKey>,
    pub closed_at: Time,
    /// When the drain began, if there was one.
    pub drained_at: Option<Time>,
    /// The part was repaired, and the proof passed.
    #[serde(rename = "served")]
    pub was_repair_verified: bool,
    /// An alarm opened the case, not a person.
    pub by_alarm: bool,
}

/// How long archived cases are considered. No policy's window may be longer.
pub const ARCHIVED_AGE_MAX: Period = Period::hours(400 * 24);
/// The maximum number of archived cases that are considered, newest first.
pub const ARCHIVED_COUNT_MAX: usize = 500;

/// What one turn decided. Cases, journal entries, steps and replies are committed together, before any step is
/// executed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TurnDecision {
    /// New and changed cases, each with the revision at which it was read (0 for a new one).
    pub cases: Vec<Case>,
    pub notes: Vec<JournalEntry>,
    /// Notices to store with the journal entries, once per ID, and to deliver afterwards.
    #[serde(default)]
    pub notices: Vec<Notice>,
    /// The needs of the pages that this turn has raised, also of those that were sent before. They become `records`.
    #[serde(skip)]
    pub needs: Vec<PagedNeed>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub records: Vec<RecordWrite>,
    /// The steps, in the order of execution.
    pub steps: Vec<Step>,
    /// The calls of the script `pitlane-restore`, which follow the steps. They belong to no case.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restore_calls: Vec<Call<RestoreCallAction>>,
    /// The calls of the script `pitlane-work` that belong to no case. They follow the steps too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub work_calls: Vec<Call<JobStart>>,
    /// The power commands for BMCs, which precede the steps.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub power_calls: Vec<PowerCall>,
    /// The calls that stop or start the whole cluster. A turn that has them has no others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stop_calls: Vec<Call<StopAction>>,
    pub replies: BTreeMap<RequestId, RequestReply>,
    /// The change that a pause or resume request makes to the kill switch; `None` if there is no change.
    pub pause: Option<Option<OperatorPause>>,
    /// The IDs of silences that pitlane created and that no case owes. They are ended after the steps. The list is not
    /// stored, because the next turn can observe them again and ending a silence twice is harmless.
    #[serde(default)]
    pub leaked: BTreeSet<String>,
    /// The slots in shared budgets that this cluster should hold. New ones are claimed before the commit, and others
    /// are released after it.
    #[serde(default)]
    pub places: Vec<BudgetSlot>,
    /// Results for display, which are not stored.
    #[serde(rename = "show")]
    pub display: DisplayState,
    /// The maximum time until the next turn. Zero means immediately, because the cluster is expected to have changed.
    pub pace: Period,
}

/// The results of a turn for the front ends. They are never an input to a later decision.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct DisplayState {
    /// It is about the state that the turn has stored, so the loop has it made after the commit.
    #[serde(skip)]
    pub assessment: ClusterAssessment,
    /// What the assessment takes from the turn itself.
    #[serde(skip)]
    pub lost_quorum: Option<LostQuorum>,
    /// Why nodes count as out that are online, and that no case has taken out.
    #[serde(skip)]
    pub out_causes: BTreeMap<NodeName, NodeOutCause>,
    /// How long the migration of each moving guest is expected to take. The loop polls more often near its end.
    #[serde(skip)]
    pub migration_times: BTreeMap<GuestId, Period>,
    pub faults: Vec<Fault>,
    /// The faults that closed cases have handled. A fault is listed for as long as it remains stored.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub repaired: Vec<Fault>,
    /// The first thousand unmapped alerts.
    pub unplaced: Vec<UnmappedAlert>,
    /// The number of further unmapped alerts, by category.
    #[serde(default)]
    pub unplaced_more: BTreeMap<String, usize>,
    /// The reasons why alerts may be missing or unmapped.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub alerts_unseen: Vec<String>,
    pub verdicts: BTreeMap<NodeName, Verdict>,
    /// The failed nodes whose guests pitlane can bring back itself.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub automatic_recoveries: BTreeMap<NodeName, AutomaticRecoveryStage>,
    /// The plans of cases that have not begun, for which approval is requested.
    #[serde(default)]
    pub plans: BTreeMap<NodeName, Plan>,
    /// For each handed-over case, either the time at which its node was found safe to switch off, or the reason why it
    /// is not safe. A result is shown for at most 15 s.
    pub safe_to_power_off: BTreeMap<CaseId, Result<Time, String>>,
    /// The maintenance time limit of each case that has changes to undo.
    #[serde(default)]
    pub time_boxes: BTreeMap<CaseId, TimeBox>,
    /// For each in-place repair, either the time at which the disk was found safe to remove, or the reason why it is
    /// not safe. A result is shown for at most 15 s.
    #[serde(default)]
    pub safe_to_pull: BTreeMap<CaseId, Result<Time, String>>,
    /// The state of each check, for the cases in `Proving`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub proofs: BTreeMap<CaseId, Vec<ProofCheckStatus>>,
    /// The pauses in milliseconds that this turn has added to the guests' moves.
    #[serde(skip)]
    pub new_pauses: Vec<(GuestKind, u64)>,
    /// The affected customers of each case that has not begun, and of each round by its announcement's number.
    #[serde(skip)]
    pub outlooks: BTreeMap<CaseId, CustomerOutlook>,
}

/// The state of one check of a proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProofCheckStatus {
    pub check: ProofCheck,
    /// Why the check does not pass yet; `None` if it passes.
    pub why: Option<String>,
}
