//! The stored form of a round. Released versions store a round's states as separate fields, and every version must be
//! able to read those records. The state enums are therefore converted to and from these fields.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::{
    ApprovedRoundPlan, PlanOffer, Round, RoundAnnouncement, RoundDate, RoundEnd, RoundHalt, RoundNode, RoundPlan,
    RoundPlanState, RoundPreparation, RoundStatus, ScheduleOrigin,
};
use crate::case::CaseCancellation;
use crate::fault::FaultKey;
use crate::ids::{Person, PlanHash};
use crate::revision::LastDecision;
use crate::rules::rounds::RoundFile;
use crate::time::Time;
use crate::timeline::TimelineEntry;
use crate::wait::Wait;

/// A round as it is stored. `halt` and `end` are never both set. `first_approver` is set only if there is a plan.
#[derive(Serialize, Deserialize)]
pub(super) struct StoredRound {
    file: RoundFile,
    by: Person,
    started_at: Time,
    yes: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    agreed_plan: Option<PlanHash>,
    nodes: Vec<RoundNode>,
    offer: Option<RoundPlan>,
    first_approver: Option<Person>,
    approved: Option<ApprovedRoundPlan>,
    halt: Option<RoundHalt>,
    stop: Option<CaseCancellation>,
    end: Option<RoundEnd>,
    wait: Option<Wait>,
    known_faults: BTreeSet<FaultKey>,
    story: Vec<TimelineEntry>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    date: Option<RoundDate>,
    #[serde(default, skip_serializing_if = "RoundPreparation::is_unused")]
    preparation: RoundPreparation,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    schedule: Option<ScheduleOrigin>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    announcement: Option<RoundAnnouncement>,
    /// The halts that were added to `halt`, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    later_halts: Vec<RoundHalt>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    last_decision: Option<LastDecision>,
}

impl From<StoredRound> for Round {
    fn from(stored: StoredRound) -> Self {
        let plan = match (stored.approved, stored.offer, stored.first_approver) {
            (None, None, _) => RoundPlanState::Planning,
            (None, Some(plan), first_approver) => RoundPlanState::Offered(PlanOffer { plan, first_approver }),
            (Some(approved), None, None) => RoundPlanState::Approved(approved),
            (Some(approved), Some(plan), first_approver) => {
                RoundPlanState::ChangeOffered { approved, offer: PlanOffer { plan, first_approver } }
            }
            (Some(approved), None, Some(first_approver)) => {
                RoundPlanState::ChangeAbandoned { approved, first_approver }
            }
        };
        let halts: Vec<_> = stored.halt.into_iter().chain(stored.later_halts).collect();
        let status = match (stored.end, stored.stop) {
            (None, None) if halts.is_empty() => RoundStatus::Running,
            (None, None) => RoundStatus::Halted(halts),
            (None, Some(request)) => RoundStatus::Stopping { request, halts },
            (Some(end), stop_request) => RoundStatus::Ended { end, stop_request },
        };
        Self {
            file: stored.file,
            by: stored.by,
            started_at: stored.started_at,
            is_approved_in_advance: stored.yes,
            agreed_plan: stored.agreed_plan,
            nodes: stored.nodes,
            plan,
            status,
            wait: stored.wait,
            known_faults: stored.known_faults,
            journal: stored.story,
            date: stored.date,
            preparation: stored.preparation,
            schedule: stored.schedule,
            announcement: stored.announcement,
            last_decision: stored.last_decision,
        }
    }
}

impl From<Round> for StoredRound {
    fn from(round: Round) -> Self {
        let (approved, offer, first_approver) = match round.plan {
            RoundPlanState::Planning => (None, None, None),
            RoundPlanState::Offered(offer) => (None, Some(offer.plan), offer.first_approver),
            RoundPlanState::Approved(approved) => (Some(approved), None, None),
            RoundPlanState::ChangeOffered { approved, offer } => {
                (Some(approved), Some(offer.plan), offer.first_approver)
            }
            RoundPlanState::ChangeAbandoned { approved, first_approver } => {
                (Some(approved), None, Some(first_approver))
            }
        };
        Self {
            file: round.file,
            by: round.by,
            started_at: round.started_at,
            yes: round.is_approved_in_advance,
            agreed_plan: round.agreed_plan,
            nodes: round.nodes,
            offer,
            first_approver,
            approved,
            halt: round.status.halts().first().cloned(),
            stop: round.status.stop_request().cloned(),
            end: round.status.round_end().cloned(),
            wait: round.wait,
            known_faults: round.known_faults,
            story: round.journal,
            date: round.date,
            preparation: round.preparation,
            schedule: round.schedule,
            announcement: round.announcement,
            later_halts: round.status.halts().iter().skip(1).cloned().collect(),
            last_decision: round.last_decision,
        }
    }
}

#[cfg(test)]
mod tests;
