//! What the approval of a rolling update, or its schedule's standing approval, means for the drain of one node.

use pitlane_model::case::Case;
use pitlane_model::harm::DowntimeKind;
use pitlane_model::plan::{Plan, PlanApproval};
use pitlane_model::rounds::{PlannedDowntime, Round};
use pitlane_model::rules::rounds::StandingApproval;
use pitlane_model::wait::{CephWait, Wait, WarningKind};

use crate::rules::consent::classify_in_update;
use crate::view::{DecisionView, Reading};

/// Derives an approval of a node's drain plan from the approval of its round. Returns `None` if the plan causes a kind
/// of downtime that was not approved for the round, or has a warning that needs a person who has not seen it.
pub(crate) fn approval_from_round(case: &Case, plan: &Plan, view: &DecisionView) -> Option<PlanApproval> {
    let round = view.state.round.as_ref().filter(|_| case.belongs_to_round() && !case.has_old_approval)?;
    // An approval to update the node in place does not cover a drain.
    let approved = round.plan.approved_plan().filter(|approved| !approved.plan.in_place.contains(&case.node))?;

    let is_accepted = |warning: &Wait| match warning {
        // Dead OSDs may be the first sign of a failing controller, so a person looks at the node when its turn comes.
        Wait::Ceph(CephWait::OwnDaemonsDown { .. }) => false,
        _ if classify_in_update(warning, &round.file) == WarningKind::Harmless => true,
        _ => warning.consent_keys().iter().all(|key| approved.plan.needs_person.contains(key)),
    };
    if !plan.warnings.iter().all(is_accepted) {
        return None;
    }

    let covered = PlannedDowntime::from_plan(
        plan,
        view.cluster().if_known("a plan is only made in a turn that sees the cluster"),
    )
    .0
    .into_iter()
    .all(|(guest, kind)| approved.plan.downtime.covers_guest(guest, kind) || covers_downtime(round, kind));

    let mut approval = PlanApproval { hash: plan.approval_hash(), ..approved.approval.clone() };
    let wants_two = view
        .case_policy(case)
        .is_known_and("the approval names one person only", |policy| policy.respond.second_person);
    if wants_two && is_approved_by_configuration(round, view) {
        approval.second = Some(approval.by.clone());
    } else if wants_two && !case.schedule.timing_changes.is_zero() {
        // One person has given this node another time than the one that two approved.
        return None;
    }
    covered.then_some(approval)
}

/// Whether the round's schedule, and no person, approved the plan that is in force.
pub(crate) fn is_approved_by_schedule(round: &Round) -> bool {
    let both = round.schedule.as_ref().zip(round.plan.approved_plan());
    both.is_some_and(|(schedule, approved)| approved.approval.by == schedule.acting_person())
}

/// Whether the round is approved by a schedule of the configuration, which also stands for a second person.
pub(super) fn is_approved_by_configuration(round: &Round, view: &DecisionView) -> bool {
    is_approved_by_schedule(round)
        && round.schedule.as_ref().is_some_and(|schedule| view.rules.rounds.has_configured_schedule(&schedule.name))
}

/// Whether the standing approval covers this downtime, which a node's drain plan has and the round's plan lacks.
pub(super) fn covers_downtime(round: &Round, kind: DowntimeKind) -> bool {
    standing_approval_of(round).is_some_and(|standing| standing.covers_downtime(kind))
}

pub(crate) fn standing_approval_of(round: &Round) -> Option<&StandingApproval> {
    round.schedule.as_ref()?.standing_approval.as_ref()
}
