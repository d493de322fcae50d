//! A case is one maintenance of one node. It is in a phase, and a phase is a desired state of the cluster.

mod allowed_requests;
pub mod checklist;
pub mod comparison;
mod conversation;
mod ending;
mod guest_choices;
mod in_place;
mod own_node;
pub mod parts;
mod person_needed;
mod phase_name;
mod revision;
pub mod rounds;
pub mod schedule;
mod soak;
pub mod time_box;
mod work_order_text;

use std::collections::{BTreeMap, BTreeSet};

pub use conversation::{ConversationState, OpenMessage, SheetLink};
pub use ending::CaseEnding;
pub use guest_choices::{GuestChoices, MovedContainer, MovedContainerState};
pub use in_place::{ChangedPart, InPlaceRepair};
use parts::CaseHardware;
pub use phase_name::PhaseName;
use rounds::{NodeWork, WorkStage};
use schedule::WorkSchedule;
use serde::{Deserialize, Serialize};
pub use soak::SoakProgress;
pub use work_order_text::{fill_work_order_text, fill_work_order_title};

use super::fault::FaultKey;
use super::ids::{CaseId, GuestId, NodeName, OsdId, Person, PlanHash, PolicyName};
use super::owed::Owed;
use super::plan::{PlanApproval, PlannedMigration};
use super::proof::{DrainClearance, DrainedProof, EmptyObservation, SettledProof};
use super::rates::DrainTimes;
use super::rules::{MANUAL_POLICY, Policy};
use super::time::{Period, Time};
use super::wait::Wait;
use crate::message::{Message, message};
use crate::revision::LastDecision;
use crate::wait::ApprovalWait;

/// No real case has the number 0, so no existing letter is mistaken for one about work that has no number yet.
pub const NO_CASE: CaseId = CaseId(0);

/// One maintenance of one node, from the first alarm until nothing is owed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Case {
    pub id: CaseId,
    pub node: NodeName,
    pub policy: PolicyName,
    pub origin: CaseOrigin,
    pub opened_at: Time,
    /// The faults that the alarms report. A further alarm for the same node is added here.
    pub faults: BTreeSet<FaultKey>,
    pub phase: Phase,
    /// Set if the node stays in service while a part is replaced. `None` if the whole node is drained.
    #[serde(default)]
    pub in_place: Option<InPlaceRepair>,
    pub owed: Owed,
    /// What currently blocks the case.
    pub wait: Option<Wait>,
    /// Whether the journal already records that the maintenance exceeded its time limit.
    pub overran: bool,
    /// Whether the journal already records that a cancellation can no longer restore everything within the time box.
    #[serde(rename = "late", default)]
    pub is_late_abort_journaled: bool,
    /// A person chose to let Ceph heal: noout is released although OSDs are down.
    #[serde(rename = "heal")]
    pub may_ceph_heal: bool,
    /// The planned and the actual duration of the drain.
    #[serde(rename = "took", default)]
    pub drain_timer: Option<DrainTimes>,
    /// Set while pitlane is paused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pause: Option<CasePause>,
    /// The machine's inventory of parts before the work.
    #[serde(default)]
    pub parts: CaseHardware,
    #[serde(default, skip_serializing_if = "SoakProgress::is_empty")]
    pub soak: SoakProgress,
    #[serde(default, skip_serializing_if = "WorkSchedule::is_empty")]
    pub schedule: WorkSchedule,
    #[serde(default, skip_serializing_if = "GuestChoices::is_empty")]
    pub guest_choices: GuestChoices,
    /// Set if the case belongs to a round. To tell the two kinds of case apart, use [`Case::worker`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub work: Option<Box<NodeWork>>,
    /// What the technician and the operators have left open, and the job sheet's link.
    #[serde(default, skip_serializing_if = "ConversationState::is_empty")]
    pub conversation: ConversationState,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_decision: Option<LastDecision>,
    /// The report of the work that last passed the checks, for the closing notice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proven_claim: Option<DoneClaim>,
    /// Whether the id in the case's ticket depends on `opened_at`. Cases that version 1.1.0 or older opened keep their ids.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_dated_ticket_id: bool,
    /// pitlane has not followed the case, so people may have undone or finished its work. No guest leaves the node before
    /// a person approves again, whatever the policy's mode.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_old_approval: bool,
    /// The drain's plan warned that DRBD is unread, and was cleared all the same. So the node may go off without that reading.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unread_drbd_accepted: bool,
    /// The person who asked for the drain does the work, and wants no ticket.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_ticket_declined: bool,
    /// Increases with each commit. A commit based on an older revision is refused.
    pub revision: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CasePause {
    pub since: Time,
    /// When the last guest arrived that was still on its way, or else `since`.
    pub idle_since: Time,
}

/// Who is meant to work on a case's node once it is drained.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Worker<'a> {
    /// A person, who gets a work order.
    Technician,
    /// The node's helper, because the case belongs to a round. If the helper's work fails, a technician may still get a
    /// work order; [`Case::active_helper_work`] tells whether the helper has the node at present.
    Helper(&'a NodeWork),
}

/// Why a case was opened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "origin")]
pub enum CaseOrigin {
    Alarm {
        fault: FaultKey,
    },
    /// A person requested the case. `yes` means that they approve any plan in advance.
    Person {
        by: Person,
        reason: String,
        yes: bool,
    },
}

/// The stage that a case has reached. Each phase holds exactly the data it needs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "phase")]
pub enum Phase {
    /// The fault is not yet confirmed. The cluster is not changed.
    Confirming {
        since: Time,
    },
    /// The fault is confirmed. The case waits until the node may be drained and the plan is approved.
    Preparing {
        since: Time,
        approval: Option<PlanApproval>,
        shown: Option<PlanHash>,
        /// Guests on other nodes that might be moved to make room. Their details are therefore read.
        #[serde(rename = "room", default)]
        displaceable_guests: BTreeSet<GuestId>,
    },
    /// The node is being drained: the Ceph manager is moved, HA maintenance and noout are set, and the guests are
    /// migrated.
    Draining {
        since: Time,
        clearance: DrainClearance,
        empty: Option<EmptyObservation>,
        /// The moves as replanned during the drain. Empty if the approved plan still applies.
        #[serde(rename = "course", default)]
        replanned_moves: Vec<PlannedMigration>,
        /// The targets to which a guest's migration failed. Other targets are tried first.
        #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
        failed_at: BTreeMap<GuestId, BTreeSet<NodeName>>,
    },
    /// The node is handed over to the technician.
    HandedOver {
        since: Time,
        handover: Handover,
        claim: Option<DoneClaim>,
        cancelled: Option<CaseCancellation>,
    },
    /// The work is reported as done. Nothing is released until the checks have passed for the whole soak.
    Proving {
        since: Time,
        handover: Handover,
        claim: DoneClaim,
        #[serde(rename = "good_since")]
        soaking_since: Option<Time>,
        cancelled: Option<CaseCancellation>,
    },
    /// Everything that is owed is restored. Successful, aborted and false-alarm cases all pass through this phase.
    GivingBack {
        since: Time,
        why: CaseEnding,
        clean_since: Option<Time>,
        handover: Option<Handover>,
        /// The moves that return the guests which pitlane migrates itself. Empty until they are planned.
        #[serde(rename = "course", default)]
        return_moves: Vec<PlannedMigration>,
    },
    /// The node failed while guests were on it. No new debts are taken.
    Stranded {
        since: Time,
        /// Set if the case was cancelled before the node failed. The node is then not drained again when it returns.
        #[serde(default)]
        cancelled: Option<CaseCancellation>,
    },
    Closed {
        at: Time,
        ending: CaseEnding,
        paid: SettledProof,
    },
}

/// How the node came to be handed over to the technician.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "came")]
pub enum Handover {
    Drained {
        proof: DrainedProof,
    },
    /// The node failed before it was drained; HA and operators recovered its guests.
    Died {
        at: Time,
    },
    /// Only a part is handed over. The node keeps running its guests and must not be switched off.
    InPlace {
        /// The OSDs on the disks that are replaced. Empty for any other part.
        osds: BTreeSet<OsdId>,
        /// All OSDs of the host at the handover. The same number must exist afterwards, though their IDs may differ.
        #[serde(rename = "beside")]
        host_osds_at_handover: BTreeSet<OsdId>,
    },
    /// The drain was cancelled while a technician had a work order and may be working on the machine. Guests may still
    /// be on the node. No new debts are taken, and existing ones are kept until the work is over.
    Halfway,
    /// Only the node's helper has the node, to install packages. The node keeps running its guests, and is not out of
    /// service.
    UpdatingInPlace,
}

impl Handover {
    /// Whether the node still runs guests. If so, it must not be switched off, and its failure strands them.
    pub fn is_node_in_service(&self) -> bool {
        matches!(self, Self::InPlace { .. } | Self::Halfway | Self::UpdatingInPlace)
    }
}

/// A technician's report that the work is done.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DoneClaim {
    pub by: Person,
    pub at: Time,
    pub note: String,
    #[serde(rename = "said", default)]
    pub source: ClaimSource,
}

/// Where the technician reported the work as done.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ClaimSource {
    /// The technician reported directly to pitlane.
    #[default]
    Here,
    /// The technician reported in the ticket system. A later change to the ticket can then withdraw the report.
    InTheTicket,
    /// Nobody has reported anything yet, but the part reads good again.
    Sensor,
}

/// A person's cancellation of a case after the node was handed over.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CaseCancellation {
    pub by: Person,
    pub at: Time,
    pub reason: String,
}

impl Case {
    /// A case that has no fault yet, and owes nothing.
    pub fn new(
        id: CaseId,
        node: NodeName,
        policy: PolicyName,
        origin: CaseOrigin,
        phase: Phase,
        opened_at: Time,
    ) -> Self {
        Self {
            id,
            node,
            policy,
            origin,
            opened_at,
            faults: Default::default(),
            phase,
            owed: Owed::default(),
            wait: None,
            overran: false,
            conversation: Default::default(),
            schedule: Default::default(),
            guest_choices: Default::default(),
            work: None,
            is_late_abort_journaled: false,
            may_ceph_heal: false,
            in_place: None,
            drain_timer: None,
            pause: None,
            soak: SoakProgress::default(),
            parts: Default::default(),
            last_decision: None,
            proven_claim: None,
            has_dated_ticket_id: true,
            has_old_approval: false,
            is_unread_drbd_accepted: false,
            is_ticket_declined: false,
            revision: 0,
        }
    }

    /// The case that a request to drain the node would open, for checks that come before that request.
    pub fn trial_of_manual_drain(node: NodeName, now: Time) -> Self {
        let origin = CaseOrigin::Person { by: "".into(), reason: String::new(), yes: false };
        Self::new(NO_CASE, node, MANUAL_POLICY.into(), origin, Phase::new_preparing(now), now)
    }

    pub fn is_open(&self) -> bool {
        !matches!(self.phase, Phase::Closed { .. })
    }

    /// The time from which tasks and reboots are attributed to this case. Scheduled work may be opened weeks ahead, so
    /// the time at which the work began is used if it is known. One minute is subtracted from that time, because the
    /// members' clocks may differ.
    pub fn active_since(&self) -> Time {
        let begun = self.schedule.begun_at.and_then(|at| at.checked_sub(jiff::SignedDuration::from_mins(1)).ok());
        begun.map_or(self.opened_at, |at| at.max(self.opened_at))
    }

    pub fn worker(&self) -> Worker<'_> {
        match &self.work {
            Some(work) => Worker::Helper(work),
            None => Worker::Technician,
        }
    }

    /// Whether the case is part of a round. Use this only to find such cases. Code that treats a round's case
    /// differently from a technician's should match on [`Case::worker`].
    pub fn belongs_to_round(&self) -> bool {
        matches!(self.worker(), Worker::Helper(_))
    }

    /// Whether only the service may advance the case. A round decides whether its node is emptied, so a command that
    /// runs no round can only return the node.
    pub fn needs_service(&self) -> bool {
        self.belongs_to_round() && (!self.is_holding_node() || matches!(self.phase, Phase::Draining { .. }))
    }

    /// Whether the case's drain counts against the daily limit on drains. The limit bounds the harm of a wrong alert
    /// rule, so it leaves out what a person has asked for.
    pub fn counts_against_daily_limit(&self) -> bool {
        matches!(self.origin, CaseOrigin::Alarm { .. }) && !self.belongs_to_round()
    }

    /// The round's work, if the node's helper rather than a technician is currently doing it.
    pub fn active_helper_work(&self) -> Option<&NodeWork> {
        let is_ready = matches!(
            self.phase,
            Phase::HandedOver { handover: Handover::Drained { .. } | Handover::UpdatingInPlace, .. }
        );
        match self.worker() {
            Worker::Technician => None,
            Worker::Helper(work) => {
                (is_ready && work.stage != WorkStage::Over && self.owed.work_order.is_none()).then_some(work)
            }
        }
    }

    /// How long the checks must keep passing in `Proving`.
    pub fn soak_period(&self, policy: &Policy) -> Period {
        match self.worker() {
            Worker::Technician => policy.prove.soak,
            Worker::Helper(work) => work.soak,
        }
    }

    /// The plan that can currently be approved, by a first or a second person.
    pub fn approvable_plan(&self) -> Option<&PlanHash> {
        match (&self.phase, &self.wait) {
            (Phase::Preparing { shown: Some(plan), approval: None, .. }, _) => Some(plan),
            (Phase::Preparing { shown: Some(plan), .. }, Some(Wait::Approval(ApprovalWait::SecondPerson { .. }))) => {
                Some(plan)
            }
            _ => None,
        }
    }

    /// Whether a person still has to approve the work. An approval for a date stands while the plan is made again, unless
    /// the case asks for a new one.
    pub fn lacks_approval(&self) -> bool {
        self.needs_approval() || (self.approvable_plan().is_some() && self.schedule.approval_for_date.is_none())
    }

    /// Whether a missing approval is what blocks the case. This is false for a case that waits for its date or for
    /// another node, although such a case can already be approved.
    pub fn needs_approval(&self) -> bool {
        let asks = matches!(
            self.wait,
            Some(Wait::Approval(ApprovalWait::Approval { .. } | ApprovalWait::SecondPerson { .. }))
        );
        asks && self.approvable_plan().is_some()
    }

    /// The case's cancellation, if it has not taken effect yet because somebody may be working on the machine. `None`
    /// once the case reaches `GivingBack`.
    pub fn pending_cancellation(&self) -> Option<&CaseCancellation> {
        match &self.phase {
            Phase::HandedOver { cancelled, .. } | Phase::Proving { cancelled, .. } => cancelled.as_ref(),
            Phase::Stranded { cancelled, .. } => cancelled.as_ref(),
            _ => None,
        }
    }

    /// `drain --now` gives up a date. Work without one waits for customers, which only `proceed` overrides.
    pub fn command_to_begin_at_once(&self) -> Message {
        match self.schedule.pending_date() {
            Some(_) => message!("[pitlane drain {} --now]", self.node),
            None => message!("[pitlane proceed {} --emergency --reason WHY]", self.id),
        }
    }

    /// Setting the same date again says that the case's faults can wait for it.
    pub fn command_to_keep_date(&self) -> Option<Message> {
        let begins = self.schedule.pending_date()?.begins.to_string();
        Some(message!("[pitlane drain {} --at {begins}]", self.node))
    }

    /// Whether the node is, or may soon be, out of service because of this case.
    pub fn is_holding_node(&self) -> bool {
        match self.phase {
            Phase::Confirming { .. } | Phase::Preparing { .. } | Phase::Closed { .. } => false,
            _ if self.is_changing_part_without_flags() => false,
            Phase::HandedOver { handover: Handover::UpdatingInPlace, .. }
            | Phase::Proving { handover: Handover::UpdatingInPlace, .. } => false,
            // If only the work order is still owed, the node is already back in service. The case may stay open just
            // because the ticket system is unreachable.
            Phase::GivingBack { .. } => !self.owed.is_settled_except_work_order(),
            _ => true,
        }
    }
}

impl Phase {
    /// A new `Preparing` phase without an approval.
    pub fn new_preparing(since: Time) -> Self {
        Self::Preparing { since, approval: None, shown: None, displaceable_guests: BTreeSet::new() }
    }

    /// The phase without its data.
    pub fn name(&self) -> PhaseName {
        match self {
            Self::Confirming { .. } => PhaseName::Confirming,
            Self::Preparing { .. } => PhaseName::Preparing,
            Self::Draining { .. } => PhaseName::Draining,
            Self::HandedOver { .. } => PhaseName::HandedOver,
            Self::Proving { .. } => PhaseName::Proving,
            Self::GivingBack { .. } => PhaseName::GivingBack,
            Self::Stranded { .. } => PhaseName::Stranded,
            Self::Closed { .. } => PhaseName::Closed,
        }
    }

    pub fn since(&self) -> Time {
        match self {
            Self::Confirming { since }
            | Self::Preparing { since, .. }
            | Self::Draining { since, .. }
            | Self::HandedOver { since, .. }
            | Self::Proving { since, .. }
            | Self::GivingBack { since, .. }
            | Self::Stranded { since, .. }
            | Self::Closed { at: since, .. } => *since,
        }
    }
}
