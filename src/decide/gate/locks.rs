//! A guest that another task has locked, that awaits its backup, or that a recovery is working on, is left alone.

use pitlane_model::ids::GuestId;
use pitlane_model::wait::{DrainWait, GuestWait, Wait};

use super::RuleScope;
use super::intent::{ActionKind, Intent};
use crate::rules::backup_queue::find_pending_backup;
use crate::rules::guest_locks::guest_locked_wait;
use crate::rules::targets::MigrationObstacle;
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | Shutdown | MoveBack | Restart | Return | Failback => RuleScope::Checked(ensure_unlocked),
        HaReturn => RuleScope::Checked(ensure_no_backup_is_pending),
        HaEvacuate => RuleScope::Exempt("HA tries again until the lock is gone"),
        UndoStop | ClusterShutdown | ForceStop => {
            RuleScope::Exempt("the guest's own node is asked, because the cluster's list shows a lock for too long")
        }
        Recover | PutBack => RuleScope::Exempt("the lock of a failed node is stale, and the script checks the rest"),
        NodeJob | RestoreTest | Power | DisarmHa | NodeOff | Hold | Chore | Release | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_unlocked(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (id, _) in &intent.guests {
        let guest = view.listed_guest(*id)?;
        if let Some(lock) = &guest.lock {
            return Err(guest_locked_wait(*id, guest, lock, view));
        }
        ensure_no_recovery_holds_guest(*id, intent.kind, view)?;
    }
    if may_wait_for_backup(intent) { ensure_no_backup_is_pending(intent, view) } else { Ok(()) }
}

fn ensure_no_backup_is_pending(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (id, _) in &intent.guests {
        if let Some(job) = find_pending_backup(*id, view)? {
            return Err(GuestWait::BackupRunning { node: job.node }.into());
        }
    }
    Ok(())
}

/// A job may take hours. That is too long for a guest that is down, or whose node has a failing part.
fn may_wait_for_backup(intent: &Intent) -> bool {
    // A guest that is shut down now would be off for the whole job, because the moves wait.
    if matches!(intent.kind, ActionKind::Evacuate | ActionKind::Shutdown) {
        return intent.case.is_none_or(|case| case.faults.is_empty());
    }
    matches!(intent.kind, ActionKind::Return | ActionKind::Failback)
}

/// Between the jobs of its recovery, a guest has no lock in Proxmox. A return also waits until the recovery has seen
/// the guest run, because a case starts no guest whose recovery is open.
fn ensure_no_recovery_holds_guest(id: GuestId, kind: ActionKind, view: &DecisionView) -> Result<(), Wait> {
    let holding = view.state.outages.iter().find(|outage| {
        outage.find_restore(id).is_some_and(|restore| {
            let is_being_confirmed = !outage.only_failback_remains()
                && (restore.execution.finished_at.is_some() || restore.progress.running_since().is_some());
            restore.progress.is_open()
                && (restore.execution.has_unfinished_changes() || (kind == ActionKind::Return && is_being_confirmed))
        })
    });
    let Some(outage) = holding else { return Ok(()) };
    // A return only has to wait for the recovery, so the guest is not reported as unmovable.
    if kind == ActionKind::Return {
        return Err(DrainWait::GuestsNotHome { guests: vec![id] }.into());
    }
    let remedy = format!("finish it first: pitlane recovery {}", outage.node);
    Err(MigrationObstacle::new("its recovery is unfinished", remedy).into_wait(id))
}
