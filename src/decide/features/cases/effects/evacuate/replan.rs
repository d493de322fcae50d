//! Replans when a target becomes unavailable during a drain, keeping finished, running and promised moves.
//!
//! The approval covers moving each guest, by the same method, to any target of the plan, so those are tried first. A
//! person is asked again only if none of them fits and another node would.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::DrainEvent;
use pitlane_model::plan::PlannedMigration;
use pitlane_model::wait::{ApprovalWait, TargetWait, Wait};

use super::drain_progress::DrainProgress;
use crate::features::case_context::CaseContext;
use crate::rules::drain_plan::{MOVE_FAILED, PriorPlan, TargetScope, replan_drain};
use crate::rules::targets::find_faulty_targets;
use crate::view::Reading;

/// Finds new targets for guests that lost theirs. Returns the guests whose target changed, and why the others have
/// none.
///
/// # Errors
/// Something that the planner needs is not observed.
pub(crate) fn replan_lost_targets(
    context: &mut CaseContext,
    progress: &mut DrainProgress,
) -> Result<(BTreeSet<GuestId>, Vec<Wait>), Wait> {
    let policy = context.view.case_policy(&context.case)?;
    let view = context.view;
    let approved = &progress.plan;
    let moves = &progress.moves;
    let lost = &progress.lost_targets;
    let nowhere = BTreeMap::new();
    let prior = |within, failed_at| PriorPlan { approved, moves, lost, failed_at, within };

    let mut inside = replan_drain(&context.case, policy, view, &prior(TargetScope::Approved, &progress.failed_at))?;
    if !progress.failed_at.is_empty() && lost.keys().any(|id| planned_target(&inside.plan.moves, *id).is_none()) {
        // A target at which a move has failed is still better than none.
        inside = replan_drain(&context.case, policy, view, &prior(TargetScope::Approved, &nowhere))?;
    }

    let mut waits = Vec::new();
    let without: Vec<GuestId> =
        lost.keys().copied().filter(|id| planned_target(&inside.plan.moves, *id).is_none()).collect();
    if !without.is_empty() {
        let anywhere = replan_drain(&context.case, policy, view, &prior(TargetScope::Anywhere, &nowhere))?;
        for id in without {
            let left = |wait: &&Wait| matches!(wait, Wait::Target(TargetWait::NoTarget { guest, .. }) if *guest == id);
            waits.push(match (planned_target(&anywhere.plan.moves, id), anywhere.unplaced.iter().find(left)) {
                (Some(_), _) => ApprovalWait::OutsideApproval { guest: id }.into(),
                (None, Some(why)) => why.clone(),
                (None, None) => TargetWait::NoTarget { guest: id, blockers: Vec::new(), help: None }.into(),
            });
        }
    }

    let changed = adopt_moves_and_list_retargeted_guests(context, progress, inside.plan.moves);
    progress.lost_targets.clear();
    Ok((changed, waits))
}

/// Makes `moves` the drain's current moves, and journals each changed target with its reason. Returns the guests whose
/// target changed.
pub(crate) fn adopt_moves_and_list_retargeted_guests(
    context: &mut CaseContext,
    progress: &mut DrainProgress,
    moves: Vec<PlannedMigration>,
) -> BTreeSet<GuestId> {
    let mut changed = BTreeSet::new();
    // The planner has just read the faults, so they are known.
    let faulty = find_faulty_targets(Some(&context.case.node), context.view)
        .if_known("the gate checks the target again")
        .unwrap_or_default();

    for new in &moves {
        let Some(old) = progress.planned_move(new.guest).filter(|old| old.to != new.to) else { continue };
        changed.insert(new.guest);

        let failed = progress.failed_at.get(&new.guest).is_some_and(|nodes| nodes.contains(&old.to));
        let why = progress.lost_targets.get(&new.guest).or(progress.closed.get(&old.to)).cloned();
        let why = why.or_else(|| faulty.get(&old.to).map(|fault| fault.why.clone()));
        let why = why.or(failed.then(|| MOVE_FAILED.to_owned()));

        let guest = new.guest;
        let name = new.name.clone();
        let from = old.to.clone();
        let to = new.to.clone();
        context.record_event(DrainEvent::Replanned { guest, name, from, to, why });
    }

    if !changed.is_empty() {
        // Finished and running moves stay in the list, because other moves name them as predecessors.
        progress.moves.retain(|old| planned_target(&moves, old.guest).is_none());
        progress.moves.extend(moves);
        if let Phase::Draining { replanned_moves: stored, .. } = &mut context.case.phase {
            stored.clone_from(&progress.moves);
        }
    }
    changed
}

fn planned_target(moves: &[PlannedMigration], id: GuestId) -> Option<NodeName> {
    moves.iter().find(|m| m.guest == id).map(|m| m.to.clone())
}
