//! Is anybody else working on the node's guests: a lock, a backup, a move that is not ours?

use std::time::Duration;

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, NodeDetail};
use pitlane_model::time::just;
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;

use super::question::{CheckResult, Question};
use crate::way::HIBERNATED;

/// The list of guests and the list of tasks are read one after the other: a lock may be gone by the second.
const TASK_JUST_ENDED: Duration = Duration::from_secs(60);

pub(super) fn check(q: &Question) -> Check {
    match q.view.seen.pve.nodes.get(q.node) {
        Some(seen) => q.answer(CheckName::Locks, seen, find(q)),
        None => q.answer(CheckName::Locks, &q.view.seen.pve.first, find(q)),
    }
}

fn find(q: &Question) -> Result<CheckResult, Wait> {
    let cluster = q.view.cluster()?;
    let detail = q.view.node(q.node)?;
    let running = detail.tasks.iter().filter(|task| task.runs());
    let mut result = CheckResult::new(format!("{} tasks running", running.clone().count()));
    let ours = |guest: GuestId| q.case.is_some_and(|case| case.owed.guests.contains_key(&guest));
    for (id, guest) in cluster.guests_on(q.node) {
        match &guest.lock {
            Some(lock) if lock == "migrate" && ours(*id) => {}
            // Hibernated: it stays aboard, and its lock with it.
            Some(lock) if lock == HIBERNATED || guest.template => {}
            Some(lock) => result.block(locked(q, *id, guest, lock, detail)),
            None => {}
        }
    }
    for task in running {
        match task.guest {
            _ if task.kind == "vzdump" => result.block(Wait::BackupRunning { node: q.node.clone() }),
            Some(guest) if task.moves(guest) && !ours(guest) => result.block(Wait::ForeignMove { guest }),
            _ => {}
        }
    }
    Ok(result)
}

/// Held by a task, or left behind by one that died. A backup of many guests names none of them.
fn locked(q: &Question, id: GuestId, guest: &Guest, lock: &str, detail: &NodeDetail) -> Wait {
    let (lock, kind, node) = (lock.to_owned(), guest.kind, guest.node.clone());
    let about = |of: Option<GuestId>| of.is_none() || of == Some(id);
    let works_on_guest = detail.tasks.iter().any(|task| task.runs() && about(task.guest));
    let ended = detail.tasks.iter().filter(|task| task.guest == Some(id));
    let since = ended.filter_map(|task| task.ended.as_ref().map(|end| end.at)).max();
    if works_on_guest || since.is_some_and(|since| just(q.view.now, since, TASK_JUST_ENDED)) {
        return Wait::GuestLocked { guest: id, lock, kind: Some(kind), node: Some(node) };
    }
    Wait::LockLeftBehind { guest: id, lock, kind, node, since }
}
