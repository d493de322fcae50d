//! Checks that nobody else is working on the node's guests: no lock, no backup, and no migration that pitlane did not
//! start.

use pitlane_model::ids::{CaseId, GuestId};
use pitlane_model::owed::GuestLocation;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{GuestWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::guest_locks::wait_reason_for_locked_guest;
use crate::rules::migratability::HIBERNATED;

pub(super) fn check_locks(context: &CheckContext) -> VerdictCheck {
    match context.view.seen.pve.nodes.get(context.node) {
        Some(seen) => context.finish_check(CheckName::Locks, seen, evaluate_locks(context)),
        None => context.finish_check(CheckName::Locks, &context.view.seen.pve.first, evaluate_locks(context)),
    }
}

fn evaluate_locks(context: &CheckContext) -> Result<CheckResult, Wait> {
    let cluster = context.view.cluster()?;
    let detail = context.view.node_detail(context.node)?;
    let running = detail.tasks.iter().filter(|task| task.is_running());
    let mut result = CheckResult::new(format!("{} tasks running", running.clone().count()));
    let ours = |guest: GuestId| context.case.is_some_and(|case| case.owed.guests.contains_key(&guest));

    for (id, guest) in cluster.guests_on(context.node) {
        match &guest.lock {
            Some(lock) if lock == "migrate" && ours(*id) => {}
            // A hibernated guest or a template stays on the node, so its lock does not matter.
            Some(lock) if lock == HIBERNATED || guest.template => {}
            Some(lock) => result.add_blocker(wait_reason_for_locked_guest(context.view.now, *id, guest, lock, detail)),
            None => {}
        }
    }

    for task in running {
        match task.guest {
            _ if task.is_running_backup() => {
                result.add_blocker(GuestWait::BackupRunning { node: context.node.clone() })
            }
            Some(guest) if task.is_migration_of(guest) && !ours(guest) => {
                result.add_blocker(GuestWait::ForeignMove { guest, by_case: find_moving_case(context, guest) })
            }
            _ => {}
        }
    }

    Ok(result)
}

/// The case that is moving the guest away from the checked node.
fn find_moving_case(context: &CheckContext, guest: GuestId) -> Option<CaseId> {
    let mover = context.view.state.cases.iter().find(|case| match case.owed.guests.get(&guest).map(|debt| &debt.at) {
        Some(GuestLocation::Leaving { .. }) => &case.node == context.node,
        Some(GuestLocation::Returning { from, .. }) => from == context.node,
        _ => false,
    });
    mover.map(|case| case.id)
}
