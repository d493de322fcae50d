//! After a failed move, tries another target of the approved plan before trying the same one again.
//!
//! A failed target is given up for good, so that no guest alternates between two bad ones; a guest that has failed at
//! all targets keeps the last. A move that pitlane cancelled does not count against its target.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::owed::GuestLocation;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::Time;
use pitlane_model::wait::{ApprovalWait, HaWait, TargetWait, Wait};

use super::drain_progress::DrainProgress;
use super::replan::adopt_moves_and_list_retargeted_guests;
use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::move_retries::failed_moves;
use crate::rules::capacity::targets_of_moving_guests;
use crate::rules::drain_plan::{
    MOVE_FAILED, PlanWithProblems, PriorPlan, TargetScope, plan_drain_without_targets, replan_drain,
};

/// One failure may be chance, and a new plan may have to wait for a person.
const FAILURES_BEFORE_NEW_PLAN: u32 = 2;

/// Asks for a new plan if a guest keeps failing at targets that no guest has reached, and other nodes have room. That
/// happens once in a case, so that a guest which is itself the cause is not tried on every node.
///
/// # Errors
/// The approved plan has to be replaced.
pub(crate) fn ensure_approved_targets_work(context: &mut CaseContext, progress: &DrainProgress) -> Result<(), Wait> {
    let owed = &context.case.owed;
    let is_moving = owed
        .guests
        .values()
        .any(|debt| matches!(debt.at, GuestLocation::Leaving { .. } | GuestLocation::Returning { .. }));
    // A case gets only one new plan.
    let has_new_plan = !owed.failed_targets.is_empty();
    if is_moving || has_new_plan {
        return Ok(());
    }

    let was_reached = |target: &NodeName| {
        owed.guests.values().any(|debt| matches!(&debt.at, GuestLocation::Away { node } if node == target))
    };
    // A second failure at the same target shows that the approved plan has no other for this guest.
    let has_untried_target = |id: GuestId, targets: &BTreeSet<NodeName>| {
        progress.may_try_other_target(id)
            && failed_moves(context, id).is_some_and(|tries| tries.failed as usize <= targets.len())
    };
    let failing = progress.failed_at.iter().find(|(id, targets)| {
        owed.guests.get(*id).is_some_and(|debt| debt.at == GuestLocation::OnNode)
            && failed_moves(context, **id).is_some_and(|tries| tries.failed >= FAILURES_BEFORE_NEW_PLAN)
            && !has_untried_target(**id, targets)
            && !targets.iter().any(was_reached)
    });
    let Some((guest, targets)) = failing else { return Ok(()) };

    // In the turn that finds the failure, the planner would still take the guest for one that is on its way.
    if targets_of_moving_guests(context.view).contains_key(guest) {
        return Ok(());
    }

    let policy = context.view.case_policy(&context.case)?;
    // If unknown, the approved plan goes on.
    let Ok(Some(_)) = plan_drain_without_targets(&context.case, targets, policy, context.view) else {
        return Ok(());
    };
    context.case.owed.failed_targets.clone_from(targets);
    Err(ApprovalWait::OutsideApproval { guest: *guest }.into())
}

/// Failed moves are counted for each phase. A plan with other targets must not allow a container more restarts.
pub(crate) fn carry_tries_into_new_plan(case: &mut Case) {
    // Only a case whose plan was replaced for failing targets has any.
    if !case.owed.failed_targets.is_empty() {
        case.owed.tries.values_mut().for_each(|tries| tries.phase = case.phase.since());
    }
}

/// Records the target of the failed move that was requested at `requested_at`.
pub(crate) fn record_failed_target(
    context: &mut CaseContext,
    progress: &mut DrainProgress,
    id: GuestId,
    requested_at: Time,
) {
    let cancelled =
        context.last_attempt(&StepKey::CancelMigration(id)).is_some_and(|attempt| attempt.at >= requested_at);
    let to = match context.case.owed.guests.get(&id).map(|debt| &debt.at) {
        Some(GuestLocation::Leaving { to: Some(to), .. }) if !cancelled => to.clone(),
        _ => return,
    };
    if let Phase::Draining { failed_at, .. } = &mut context.case.phase {
        failed_at.entry(id).or_default().insert(to);
        progress.failed_at.clone_from(failed_at);
    }
}

/// Seeks other targets for guests whose planned target has failed. Returns the guests that may start: to a new target,
/// or to the same one if every alternative would take another guest's place.
pub(crate) fn retarget_failed_moves(context: &mut CaseContext, progress: &mut DrainProgress) -> BTreeSet<GuestId> {
    let mut guests_to_retarget = std::mem::take(&mut progress.seek_other_target);
    let retried = guests_to_retarget.clone();
    progress.no_other_target.extend(&retried);

    // The loop terminates, because each pass removes at least one guest that finds no target.
    while !guests_to_retarget.is_empty() {
        // If unknown, the guests keep their targets.
        let Ok(found) = replan_without_failed_targets(context, progress, &guests_to_retarget) else { break };
        let planned: BTreeSet<GuestId> = found.plan.moves.iter().map(|m| m.guest).collect();

        let costs = |wait: &Wait| match wait {
            Wait::Target(TargetWait::NoTarget { guest, .. }) | Wait::Ha(HaWait::HaOverfills { guest, .. }) => {
                !guests_to_retarget.contains(guest) && !progress.lost_targets.contains_key(guest)
            }
            _ => false,
        };
        // The new targets would leave another guest without a place.
        if found.unplaced.iter().any(costs) {
            break;
        }

        if guests_to_retarget.is_subset(&planned) {
            let mut changed = adopt_moves_and_list_retargeted_guests(context, progress, found.plan.moves);
            progress.lost_targets.retain(|id, _| !changed.contains(id));
            changed.extend(retried);
            return changed;
        }
        guests_to_retarget.retain(|id| planned.contains(id));
    }
    retried
}

fn replan_without_failed_targets(
    context: &CaseContext,
    progress: &DrainProgress,
    guests_to_retarget: &BTreeSet<GuestId>,
) -> Result<PlanWithProblems, Wait> {
    let policy = context.view.case_policy(&context.case)?;
    let mut lost: BTreeMap<GuestId, String> =
        guests_to_retarget.iter().map(|id| (*id, MOVE_FAILED.to_owned())).collect();
    lost.extend(progress.lost_targets.clone());
    let approved = &progress.plan;
    let moves = &progress.moves;
    let failed_at = &progress.failed_at;
    let prior = PriorPlan { approved, moves, lost: &lost, failed_at, within: TargetScope::Approved };
    replan_drain(&context.case, policy, context.view, &prior)
}
