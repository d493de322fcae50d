//! Recognises what an operator has done by hand in an outage: restored a guest under another ID, or moved its file.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::message::{Message, message};
use pitlane_model::observed::{Guest, PowerState, is_task_time_at_or_after};
use pitlane_model::recovery::{GuestRestore, Outage, RestoreMethod, RestoreProgress};
use pitlane_model::time::age_at;
use pitlane_model::wait::{GuestWait, Wait};

use super::failback::command_to_park_file;
use crate::capacity::last_listed_guest;
use crate::reading::{LastReading, Reading};
use crate::view::DecisionView;

const RESTORE_TASKS: [&str; 2] = ["qmrestore", "vzrestore"];
/// For so long after a file has moved, the node's tasks are asked for a restore. Their list forgets old ones.
const TASKS_TELL_FOR: Duration = Duration::from_secs(600);

/// Proxmox refuses an ID whose file is on a dead node, so people restore under a free one. Such a copy has appeared
/// since the failure with the guest's name or identity, or was started since with its identity.
pub(crate) fn ensure_not_restored_under_other_id(
    restore: &GuestRestore,
    outage: &Outage,
    view: &DecisionView,
) -> Result<(), Wait> {
    let own = &restore.recovery_info;
    let Some(cluster) = view.seen.pve.first.last_known("no job begins without a fresh guest list") else {
        return Ok(());
    };
    let catalog = view.seen.recovery_catalog.last_known("a guest that is unread is compared by its name");
    for (id, listed) in &cluster.guests {
        let saved = catalog.and_then(|catalog| catalog.guests.get(id));
        let has_identity = saved.is_some_and(|saved| saved.setup.identity.shares_uuid_or_mac_with(&own.setup.identity));
        let is_new = saved.is_none_or(|saved| saved.created_at >= Some(outage.since));
        let was_started =
            listed.power == PowerState::Running && listed.uptime < age_at(view.now, outage.since).as_secs();
        let is_copy = (is_new && (has_identity || listed.name == own.name)) || (was_started && has_identity);
        if is_copy && *id != own.guest && outage.find_restore(*id).is_none() {
            return Err(
                GuestWait::RestoredUnderOtherId { guest: own.guest, copy: *id, node: listed.node.clone() }.into()
            );
        }
    }
    Ok(())
}

/// A guest that lives on under another ID is not done while the returning node would start it beside that copy.
pub(super) fn ensure_no_second_instance_at_boot(
    restore: &GuestRestore,
    outage: &Outage,
    view: &DecisionView,
) -> Result<(), Message> {
    let node = &outage.node;
    let is_on_node = last_listed_guest(restore.recovery_info.guest, view).is_some_and(|listed| &listed.node == node);
    if !outage.is_node_offline() || !is_on_node || !restore.recovery_info.setup.onboot {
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
        listed.node != restore.folder && !execution.has_arrived && !execution.has_unfinished_changes();
    if !is_moved_by_person || listed.lock.is_some() || listed.node == restore.recovery_info.node {
        return false;
    }
    let is_on_target = restore.restore_plan.target.as_ref() == Some(&listed.node);
    match restore.restore_plan.way {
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
pub(super) fn find_node_with_unproven_restore<'r>(restore: &'r GuestRestore, outage: &Outage) -> Option<&'r NodeName> {
    let RestoreProgress::Started { at } = restore.progress else { return None };
    let is_by_person = !restore.execution.has_arrived && !restore.execution.has_unfinished_changes();
    if !is_by_person || !restore.is_from_backup() || age_at(outage.seen_at, at) >= TASKS_TELL_FOR {
        return None;
    }
    restore.restore_plan.target.as_ref()
}
