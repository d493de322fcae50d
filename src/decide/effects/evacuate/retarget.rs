//! After a failed move, tries another target of the approved plan before trying the same one again.
//!
//! A failed target is given up for good, so that no guest alternates between two bad ones; a guest that has failed at
//! all targets keeps the last. A move that pitlane cancelled does not count against its target.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::Phase;
use pitlane_model::ids::GuestId;
use pitlane_model::owed::GuestLocation;
use pitlane_model::step_key::StepKey;
use pitlane_model::time::Time;
use pitlane_model::wait::Wait;

use super::drain_progress::DrainProgress;
use super::replan::adopt_moves;
use crate::plan::{MOVE_FAILED, PlanWithProblems, PriorPlan, TargetScope, replan_drain};
use crate::turn::CaseContext;

/// Records the target of the failed move that was requested at `since`.
pub(crate) fn record_failed_target(turn: &mut CaseContext, course: &mut DrainProgress, id: GuestId, since: Time) {
    let cancelled = turn.last_attempt(&StepKey::CancelMigration(id)).is_some_and(|attempt| attempt.at >= since);
    let to = match turn.case.owed.guests.get(&id).map(|debt| &debt.at) {
        Some(GuestLocation::Leaving { to: Some(to), .. }) if !cancelled => to.clone(),
        _ => return,
    };
    if let Phase::Draining { failed_at, .. } = &mut turn.case.phase {
        failed_at.entry(id).or_default().insert(to);
        course.failed_at.clone_from(failed_at);
    }
}

/// Seeks other targets for guests whose planned target has failed. Returns the guests that may start: to a new target,
/// or to the same one if every alternative would take another guest's place.
pub(crate) fn retarget_failed_moves(turn: &mut CaseContext, course: &mut DrainProgress) -> BTreeSet<GuestId> {
    let mut wanting = std::mem::take(&mut course.seek_other_target);
    let retried = wanting.clone();
    course.no_other_target.extend(&retried);
    // The loop terminates, because each pass removes at least one guest that finds no target.
    while !wanting.is_empty() {
        // If replanning is not possible in this turn, the guests keep their targets.
        let Ok(found) = plan_other_targets(turn, course, &wanting) else { break };
        let planned: BTreeSet<GuestId> = found.plan.moves.iter().map(|m| m.guest).collect();
        let costs = |wait: &Wait| match wait {
            Wait::NoTarget { guest, .. } | Wait::HaOverfills { guest, .. } => {
                !wanting.contains(guest) && !course.lost.contains_key(guest)
            }
            _ => false,
        };
        if found.unplaced.iter().any(costs) {
            break;
        }
        if wanting.is_subset(&planned) {
            let mut changed = adopt_moves(turn, course, found.plan.moves);
            course.lost.retain(|id, _| !changed.contains(id));
            changed.extend(retried);
            return changed;
        }
        wanting.retain(|id| planned.contains(id));
    }
    retried
}

fn plan_other_targets(
    turn: &CaseContext,
    course: &DrainProgress,
    wanting: &BTreeSet<GuestId>,
) -> Result<PlanWithProblems, Wait> {
    let policy = turn.view.case_policy(&turn.case)?;
    let mut lost: BTreeMap<GuestId, String> = wanting.iter().map(|id| (*id, MOVE_FAILED.to_owned())).collect();
    lost.extend(course.lost.clone());
    let (approved, moves, failed_at) = (&course.plan, &course.moves, &course.failed_at);
    let prior = PriorPlan { approved, moves, lost: &lost, failed_at, within: TargetScope::Approved };
    replan_drain(&turn.case, policy, &turn.view_with_new_moves(), &prior)
}
