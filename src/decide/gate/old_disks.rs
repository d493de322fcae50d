//! No guest migrates to the target of its disabled replication job. The migration would run that job, and a recovery
//! disables it because the disks there hold the only copy of what was written since the last replication.
//! A failback also stops at an enabled job, unless an operator has enabled it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::ReplicationJob;
use pitlane_model::recovery::GuestRestore;
use pitlane_model::wait::Wait;

use super::intent::{ActionKind, Intent};
use super::{RuleScope, refuse_target};
use crate::rules::migratability::replication_jobs_of;
use crate::rules::targets::{MigrationObstacle, find_disabled_replication_to};
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | MoveBack | Return | HaReturn | Failback => {
            RuleScope::Checked(ensure_no_disks_are_overwritten)
        }
        Recover => RuleScope::Exempt("it runs no replication, and disables the jobs itself"),
        Shutdown | Restart | UndoStop | NodeJob | PutBack | RestoreTest | Power | DisarmHa | ClusterShutdown
        | ForceStop | NodeOff | Hold | Chore | Release | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_no_disks_are_overwritten(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (guest, node) in &intent.guests {
        let detail = view.guest_detail(*guest)?;
        let jobs = replication_jobs_of(*guest, &view.listed_guest(*guest)?.node, detail, view);
        refuse_target(*guest, node, find_disabled_replication_to(node, jobs.iter().copied()))?;
        if let Some(restore) = intent.recovery_before_failback(*guest)
            && !jobs.is_empty()
            && !are_old_disks_given_up(restore, jobs)
        {
            refuse_target(*guest, node, Some(MigrationObstacle::new(describe_risk_to_old_disks(node), "")))?;
        }
    }
    Ok(())
}

/// Whether an operator has enabled the guest's jobs again after its recovery. A restored guest's jobs do not fit its
/// new disks, and after a manual recovery they may never have been disabled, so there an enabled job says nothing.
pub(crate) fn are_old_disks_given_up<'a>(
    restore: &GuestRestore,
    jobs: impl IntoIterator<Item = &'a ReplicationJob>,
) -> bool {
    !restore.is_from_backup() && !restore.was_recovered_manually() && jobs.into_iter().all(|job| !job.disabled)
}

pub(crate) fn describe_risk_to_old_disks(home: &NodeName) -> String {
    format!("its replication would overwrite the old disks on {home}")
}
