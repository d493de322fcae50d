//! Replaces a plan that has not begun once its obstacle is gone, a replica has become usable, or its backup is denied
//! to the nodes. Other plans stay as they are, because an operator may be reading or approving them.

use pitlane_model::recovery::{GuestRestore, Outage, RestoreMethod, RestorePlan};

use super::capacity::RecoveryCapacity;
use super::descriptions::is_planned_backup_denied;
use super::facts::RecoveryFacts;
use super::find_restore_plan;

/// Call it after all guests are planned, so that a new plan takes only room that no other guest counts on.
pub(crate) fn improve_waiting_plans(outages: &mut [Outage], facts: &RecoveryFacts) {
    let restores = || outages.iter().filter(|outage| outage.is_cause_present()).flat_map(|outage| &outage.lines);
    if !restores().any(|restore| may_improve(restore, facts)) {
        return;
    }

    let mut capacity = RecoveryCapacity::new(facts);
    // A blocked restore must not compete with the space that is reserved for its own disks.
    for restore in restores().filter(|restore| !is_blocked(restore)) {
        capacity.reserve_capacity_for_open_restore(restore);
    }

    for outage in outages.iter_mut().filter(|outage| outage.is_cause_present()) {
        let loss = facts.loss_in_outage(outage);
        let since = outage.since;
        let is_offline = outage.is_node_offline();
        for restore in outage.lines.iter_mut().filter(|restore| may_improve(restore, facts)) {
            let best = find_restore_plan(restore, &loss, since, is_offline, &capacity, facts);
            if is_improvement(&best, restore, facts) {
                restore.restore_plan = best;
            } else if !is_blocked(restore) {
                // The plan stays, and its room was reserved above.
                continue;
            } else if best.has_same_effect_as(&restore.restore_plan) {
                restore.restore_plan.obstacle = best.obstacle;
                restore.restore_plan.remedy = best.remedy;
            }
            capacity.reserve_capacity_for_open_restore(restore);
        }
    }
}

fn is_improvement(plan: &RestorePlan, restore: &GuestRestore, facts: &RecoveryFacts) -> bool {
    let can_start = plan.target.is_some() && plan.obstacle.is_none();
    if has_unused_replica(restore) && matches!(plan.way, RestoreMethod::Replica { .. }) {
        // An approved plan is not given up for a replica that cannot start.
        return can_start || restore.execution.approved.is_none();
    }
    if is_planned_backup_denied(restore, facts) && plan.attempt_id() != restore.restore_plan.attempt_id() {
        return can_start;
    }
    is_blocked(restore) && can_start && !(plan.is_overbooked && restore.restore_plan.is_overbooked)
}

fn may_improve(restore: &GuestRestore, facts: &RecoveryFacts) -> bool {
    is_blocked(restore)
        || has_unused_replica(restore)
        || (has_replaceable_plan(restore) && is_planned_backup_denied(restore, facts))
}

fn is_blocked(restore: &GuestRestore) -> bool {
    has_replaceable_plan(restore) && (restore.restore_plan.obstacle.is_some() || restore.restore_plan.is_overbooked)
}

fn has_unused_replica(restore: &GuestRestore) -> bool {
    has_replaceable_plan(restore)
        && !restore.recovery_info.replicas.is_empty()
        && !matches!(restore.restore_plan.way, RestoreMethod::Replica { .. })
}

fn has_replaceable_plan(restore: &GuestRestore) -> bool {
    restore.may_be_replanned() && restore.execution.failure.is_none() && restore.restore_plan.target.is_some()
}
