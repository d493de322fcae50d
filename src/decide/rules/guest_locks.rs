//! Tells a guest's lock that a running task holds from one that only a person can remove.

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, GuestKind, NodeDetail};
use pitlane_model::time::{Time, is_within_last};
use pitlane_model::wait::{GuestWait, Wait};

use crate::view::{DecisionView, Reading};

/// Guests and tasks are read one after the other, so a listed lock may belong to a task that has ended within this
/// time.
const TASK_JUST_ENDED: Duration = Duration::from_secs(60);

/// The wait for a locked guest. It distinguishes a lock that a running task holds from one that a dead task left
/// behind. A running task that names no guest may hold the lock too, because a backup task for many guests names none.
pub(crate) fn wait_reason_for_locked_guest(
    now: Time,
    id: GuestId,
    guest: &Guest,
    lock: &str,
    detail: &NodeDetail,
) -> Wait {
    let lock = lock.to_owned();
    let kind = guest.kind;
    let node = guest.node.clone();
    let about = |of: Option<GuestId>| of.is_none() || of == Some(id);
    let works_on_guest = detail.tasks.iter().any(|task| task.is_running() && about(task.guest));
    let ended = detail.tasks.iter().filter(|task| task.guest == Some(id));
    let since = ended.filter_map(|task| task.ended.as_ref().map(|end| end.at)).max();

    let backups = detail.tasks.iter().filter(|task| lock == "backup" && task.kind == "vzdump" && about(task.guest));
    let backup_ended = backups.filter_map(|task| task.ended.as_ref().map(|end| end.at)).max();
    if works_on_guest || since.max(backup_ended).is_some_and(|end| is_within_last(now, end, TASK_JUST_ENDED)) {
        return GuestWait::GuestLocked { guest: id, lock, kind: Some(kind), node: Some(node), has_no_task: false }
            .into();
    }
    GuestWait::LockLeftBehind { guest: id, lock, kind, node, since }.into()
}

/// The wait for a lock that holds up a step. Its name is the same whether or not the node's tasks were read.
pub(crate) fn guest_locked_wait(id: GuestId, guest: &Guest, lock: &str, view: &DecisionView) -> Wait {
    let has_no_task = view.node_detail(&guest.node).is_known_and("a task may hold the lock", |detail| {
        let reason = wait_reason_for_locked_guest(view.now, id, guest, lock, detail);
        matches!(reason, Wait::Guest(GuestWait::LockLeftBehind { .. }))
    });

    let kind = Some(guest.kind);
    let node = Some(guest.node.clone());
    GuestWait::GuestLocked { guest: id, lock: lock.to_owned(), kind, node, has_no_task }.into()
}

/// When the last backup or snapshot that may have locked the guest ended; `now` while one runs.
pub(crate) fn find_end_of_locking_tasks(now: Time, id: GuestId, detail: &NodeDetail) -> Option<Time> {
    let locking = detail.tasks.iter().filter(|task| task.kind == "vzdump" || task.kind.ends_with("snapshot"));
    let of_guest = locking.filter(|task| task.guest.is_none_or(|guest| guest == id));
    of_guest.map(|task| task.ended.as_ref().map_or(now, |end| end.at)).max()
}

/// The backup of a stopped VM runs it paused, and stops it before the lock ends. Proxmox lists it as running meanwhile.
pub(crate) fn may_run_only_for_backup(kind: GuestKind, lock: Option<&str>) -> bool {
    kind == GuestKind::Qemu && lock == Some("backup")
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::PveTask;

    use super::*;
    use crate::fixture::{migration_task, node_detail_with_tasks, running_vm_on, secs_after_noon};

    #[test]
    fn a_backup_of_many_guests_that_has_just_ended_may_still_show_its_lock() {
        let backup = PveTask { kind: "vzdump".to_owned(), guest: None, ..migration_task(0, Some((100, "OK"))) };
        let detail = node_detail_with_tasks(vec![backup]);
        let guest = running_vm_on("pve1");
        let wait_at =
            |secs, lock| wait_reason_for_locked_guest(secs_after_noon(secs), GuestId(7), &guest, lock, &detail);

        assert_eq!(wait_at(101, "backup").name(), "guest-locked");
        assert_eq!(wait_at(200, "backup").name(), "lock-left-behind");
        assert_eq!(wait_at(101, "snapshot").name(), "lock-left-behind");
    }
}
