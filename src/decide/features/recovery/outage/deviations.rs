//! Compares a guest that a person has recovered with its plan. The person may have pasted an older plan, or have gone
//! their own way, and the plan's statements about the data then do not hold.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestSetup;
use pitlane_model::recovery::{DataState, GuestRecoveryInfo, GuestRestore, RestoreMethod, RestorePlan, RestoreResult};
use pitlane_model::time::{Time, is_within_last};

use crate::features::recovery::guest_identity::{is_being_restored, is_id_reused, last_config_read_time};
use crate::features::recovery::plan::RecoveryFacts;

/// A recovered guest's configuration is read within this time. Later differences are ordinary changes.
const COMPARED_FOR: Duration = Duration::from_secs(180);

/// Makes `node` the plan's target. The plan's commands run only on its own target, so on any other node the guest's
/// data comes from elsewhere.
pub(super) fn record_actual_target(restore: &mut GuestRestore, node: &NodeName) {
    let plan = &mut restore.restore_plan;
    let is_as_planned = plan.target.replace(node.clone()).is_none_or(|planned| &planned == node);
    let is_chosen_by_ha = plan.way == RestoreMethod::Ha;
    // The plan's data state holds if pitlane's own job brought the guest there. A guest at home has its own disks.
    if (is_as_planned && !is_chosen_by_ha) || restore.execution.was_placed_by_job || node == &restore.recovery_info.node
    {
        return;
    }

    let replica = restore.recovery_info.replicas.iter().find(|job| job.target.as_ref() == Some(node));
    match plan.way {
        RestoreMethod::Ha if matches!(plan.data, DataState::AsOf(_)) => {
            plan.data = replica.and_then(|job| job.synced).map_or(DataState::Unknown, DataState::AsOf);
        }
        RestoreMethod::Restore { .. } => plan.data = DataState::Unknown,
        RestoreMethod::Replica { .. } => match replica {
            Some(replica) if plan.data != DataState::Unknown => {
                plan.way = RestoreMethod::Replica { job: replica.job.clone() };
                plan.data = replica.synced.map_or(DataState::Unknown, DataState::AsOf);
            }
            _ => record_unknown_method(plan),
        },
        RestoreMethod::Ha | RestoreMethod::Move | RestoreMethod::None { .. } => {}
    }
}

/// Corrects the plan of a guest that has just come back with other disks than planned.
pub(super) fn record_actual_disks(restore: &mut GuestRestore, outage_start: Time, facts: &RecoveryFacts) {
    let has_just_arrived = restore.progress.result() != Some(RestoreResult::AtHome)
        && restore.recovered_at().is_some_and(|at| is_within_last(facts.view.now, at, COMPARED_FOR));
    // pitlane's own job follows the plan.
    if !has_just_arrived || restore.execution.was_placed_by_job {
        return;
    }

    let Some(current) = facts.guests.get(&restore.recovery_info.guest) else { return };
    let Some(started_at) = restore.progress.started_at() else { return };
    // The catalog may read a moved file before a turn notices the move.
    let moved_after = if current.node == restore.config_node { started_at } else { outage_start };
    if last_config_read_time(current, facts.cluster) < Some(moved_after) || is_being_restored(current) {
        return;
    }

    // What runs under the ID is another guest, so this one was not recovered.
    if is_new_guest(current, restore) {
        restore.progress.end_with(RestoreResult::Skipped, facts.view.now);
        return;
    }

    match restore.restore_plan.way {
        RestoreMethod::Restore { .. } => {
            record_unrestored_disks(restore, &current.setup);
            if is_id_reused(restore, current) {
                restore.restore_plan.data = DataState::Unknown;
            }
        }
        RestoreMethod::Move | RestoreMethod::Replica { .. } => {
            // A restore gives every disk a new name, because the old volumes or their replicas are still there.
            let old_disks = &restore.recovery_info.setup.disks;
            if !old_disks.is_empty() && !old_disks.iter().any(|disk| current.setup.has_disk_with(&disk.volume)) {
                record_unknown_method(&mut restore.restore_plan);
            }
        }
        RestoreMethod::Ha | RestoreMethod::None { .. } => {}
    }
}

/// Proxmox offers the ID of a parked guest to the next new one. An operator's word or choice outweighs the comparison.
fn is_new_guest(current: &GuestRecoveryInfo, restore: &GuestRestore) -> bool {
    restore.progress.result() == Some(RestoreResult::Elsewhere)
        && restore.chosen_backup.is_none()
        && current.name != restore.recovery_info.name
        && current.history.predecessor.is_some()
        && is_id_reused(restore, current)
}

fn record_unknown_method(plan: &mut RestorePlan) {
    plan.way = RestoreMethod::None { why: "it was recovered in another way than planned".to_owned() };
    plan.data = DataState::Unknown;
}

fn record_unrestored_disks(restore: &mut GuestRestore, current: &GuestSetup) {
    let old = &restore.recovery_info;
    let plan = &mut restore.restore_plan;
    let Some(backup) = old.content_of_planned_backup(plan) else { return };
    let planned_data = plan.data;
    for disk in &old.setup.disks {
        let Some((held, _)) = old.find_disk_in_backup(disk, &backup, planned_data) else { continue };
        let is_restored = current.disks.iter().any(|new| new.key == held.key);
        if is_restored || plan.unrecovered_disks.contains(&disk.key) {
            continue;
        }
        plan.unrecovered_disks.push(disk.key.clone());
        // If the content was a guess, this may still be the planned backup.
        if !backup.is_guess {
            plan.data = DataState::Unknown;
            let planned_backup = plan.backup_or_replica_id().cloned();
            plan.backups_of_lost_disks.extend(planned_backup.map(|volume| (disk.key.clone(), volume)));
        }
    }
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::GuestId;
    use pitlane_model::observed::ReplicationJob;

    use super::*;
    use crate::fixture::{running_vm_on, secs_after_noon};

    #[test]
    fn an_ha_guest_has_the_data_of_the_replica_on_its_new_node() {
        let mut guest = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve2"));
        guest.replicas.push(ReplicationJob {
            job: "101-0".to_owned(),
            guest: GuestId(101),
            target: Some("pve3".into()),
            disabled: false,
            synced: Some(secs_after_noon(60)),
            failed: 0,
            error: None,
            interval: None,
            runs: Default::default(),
        });
        for (node, data) in [("pve3", DataState::AsOf(secs_after_noon(60))), ("pve1", DataState::Unknown)] {
            let mut restore = GuestRestore::new(guest.clone());
            restore.restore_plan = RestorePlan::new(RestoreMethod::Ha, None, DataState::AsOf(secs_after_noon(0)));
            record_actual_target(&mut restore, &node.into());
            assert_eq!(restore.restore_plan.data, data);
        }
    }

    #[test]
    fn the_age_of_a_copy_holds_only_on_the_planned_node() {
        let copied = DataState::AsOf(secs_after_noon(0));
        let replica = RestoreMethod::Replica { job: "101-0".to_owned() };
        let backup = RestoreMethod::Restore { from: "pbs".to_owned(), volume: None, to: "tank".to_owned() };
        let cases = [
            (&replica, "pve3", copied, "start its replica on pve3"),
            (&replica, "pve1", DataState::Unknown, "recovered manually"),
            (&backup, "pve3", copied, "restore from pbs to tank on pve3"),
            (&backup, "pve1", DataState::Unknown, "restore from pbs to tank on pve1"),
        ];
        for (method, node, data, description) in cases {
            let guest = GuestRecoveryInfo::from_listed_guest(GuestId(101), &running_vm_on("pve2"));
            let mut restore = GuestRestore::new(guest);
            restore.restore_plan = RestorePlan::new(method.clone(), None, copied);
            restore.restore_plan.target = Some("pve3".into());
            restore.progress.end_with(RestoreResult::Elsewhere, secs_after_noon(60));
            record_actual_target(&mut restore, &node.into());
            assert_eq!(restore.data_state_after_recovery(), data);
            assert_eq!(restore.describe_method_used(), description);
        }
    }
}
