//! Recognises what an operator has done by hand in an outage: restored a guest under another ID, or moved its file.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::{Guest, is_task_time_at_or_after};
use pitlane_model::recovery::{GuestRestore, Outage, RestoreMethod, RestoreProgress};
use pitlane_model::time::age_at;

use crate::features::recovery::failback::command_to_park_file;
use crate::rules::capacity::last_listed_guest;
use crate::rules::node_off::ensure_not_restored_under_other_id;
use crate::view::{DecisionView, Reading};

const RESTORE_TASKS: [&str; 2] = ["qmrestore", "vzrestore"];
/// For so long after a file has moved, the node's tasks are asked for a restore. Their list forgets old ones.
const TASKS_TELL_FOR: Duration = Duration::from_secs(600);

/// A guest whose file is on the offline node cannot be back, unless it lives on under another ID.
pub(super) fn ensure_guest_may_be_back(
    restore: &GuestRestore,
    outage: &Outage,
    view: &DecisionView,
) -> Result<(), Message> {
    if is_on_offline_node(restore, outage, view) && ensure_not_restored_under_other_id(restore, outage, view).is_ok() {
        let guest = restore.recovery_info.guest;
        return Err(message!(
            "guest {guest} is still on {}, which is offline. If it stays down: [pitlane recovery skip {guest} --reason \
             TEXT]. If it runs outside this cluster, first run `{}` on any node, to park its file",
            outage.node,
            command_to_park_file(restore, outage)
        ));
    }
    ensure_no_second_instance_at_boot(restore, outage, view)
}

fn is_on_offline_node(restore: &GuestRestore, outage: &Outage, view: &DecisionView) -> bool {
    let listed = last_listed_guest(restore.recovery_info.guest, view);
    outage.is_node_offline() && listed.is_some_and(|listed| listed.node == outage.node)
}

/// A guest that lives on under another ID is not done while the returning node would start it beside that copy.
pub(super) fn ensure_no_second_instance_at_boot(
    restore: &GuestRestore,
    outage: &Outage,
    view: &DecisionView,
) -> Result<(), Message> {
    let node = &outage.node;
    if !is_on_offline_node(restore, outage, view) || !restore.recovery_info.setup.onboot {
        return Ok(());
    }
    ensure_not_restored_under_other_id(restore, outage, view).map_err(|copy| {
        let park = command_to_park_file(restore, outage);
        message!(
            "{}, and {node} would start the original too. First run `{park}` on any node, to park its file",
            copy.message()
        )
    })
}

/// Whether the guest's file has only been moved, to a node that lacks its data. The plan then goes on from there.
pub(super) fn is_file_moved_without_data(
    restore: &GuestRestore,
    listed: &Guest,
    outage: &Outage,
    view: &DecisionView,
) -> bool {
    let execution = &restore.execution;
    let is_moved_by_person =
        listed.node != restore.config_node && !execution.was_placed_by_job && !execution.has_unfinished_changes();
    if !is_moved_by_person || listed.lock.is_some() || listed.node == restore.recovery_info.node {
        return false;
    }

    let is_on_target = restore.restore_plan.target.as_ref() == Some(&listed.node);
    match restore.restore_plan.way {
        // For these methods, moving the file is the recovery itself.
        RestoreMethod::Ha | RestoreMethod::Move => false,
        RestoreMethod::Replica { .. } if is_on_target => false,
        // The pasted commands restore there, and may have done so between two turns.
        RestoreMethod::Restore { .. } if is_on_target => {
            find_node_with_unproven_restore(restore, outage).is_some()
                && view.node_detail(&listed.node).is_known_and("the guest counts as restored", |detail| {
                    let mut tasks =
                        detail.tasks.iter().filter(|task| is_task_time_at_or_after(task.started, outage.since));
                    !tasks.any(|task| {
                        task.guest == Some(restore.recovery_info.guest) && RESTORE_TASKS.contains(&&*task.kind)
                    })
                })
        }
        // A restore that was seen running has left this state.
        _ => restore.progress == RestoreProgress::Waiting,
    }
}

/// The node whose tasks tell whether a person has restored the guest there.
pub(crate) fn find_node_with_unproven_restore<'r>(restore: &'r GuestRestore, outage: &Outage) -> Option<&'r NodeName> {
    let RestoreProgress::Started { at } = restore.progress else { return None };
    let is_by_person = !restore.execution.was_placed_by_job && !restore.execution.has_unfinished_changes();
    if !is_by_person || !restore.is_from_backup() || age_at(outage.seen_at, at) >= TASKS_TELL_FOR {
        return None;
    }
    restore.restore_plan.target.as_ref()
}
