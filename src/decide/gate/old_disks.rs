//! No guest migrates to the target of its disabled replication job. The migration would run that job, and a recovery
//! disables it because the disks there hold the only copy of what was written since the last replication.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestDetail, ReplicationJob};
use pitlane_model::wait::Wait;

use super::{ActionKind, Intent, RuleScope, refuse_target};
use crate::migratability::MigrationObstacle;
use crate::reading::{LastReading, Reading};
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | MoveBack | Return | HaReturn | Failback => {
            RuleScope::Checked(ensure_no_disks_are_overwritten)
        }
        Recover => RuleScope::Exempt("it runs no replication, and disables the jobs itself"),
        Shutdown | Restart | UndoStop | NodeJob | PutBack | RestoreTest | Power | Hold | Chore | Release | CallOff => {
            RuleScope::Unrelated
        }
    }
}

fn ensure_no_disks_are_overwritten(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    for (guest, node) in &intent.guests {
        let detail = view.guest_detail(*guest)?;
        let jobs = replication_jobs_of(*guest, &view.listed_guest(*guest)?.node, detail, view);
        refuse_target(*guest, node, find_disabled_replication_to(node, jobs))?;
    }
    Ok(())
}

/// A guest that was restored to shared storage keeps its disabled job, but its detail has jobs only if it has local
/// disks. The survey of its node lists them during a drain, and the recovery catalog at other times.
pub(crate) fn replication_jobs_of<'a>(
    guest: GuestId,
    current_node: &NodeName,
    detail: &'a GuestDetail,
    view: &DecisionView<'a>,
) -> Vec<&'a ReplicationJob> {
    if !detail.local_disks.is_empty() || !detail.replicas.is_empty() {
        return detail.replicas.iter().collect();
    }
    let survey = view.node_survey(current_node).if_known("the catalog lists the jobs too");
    let surveyed = survey.and_then(|survey| survey.replicas.last_known("the catalog lists the jobs too"));
    let catalog =
        view.seen.recovery_catalog.last_known("a drain warns of unread jobs, and a failback's script reads them");
    let saved = catalog.and_then(|catalog| catalog.guests.get(&guest)).map(|info| &info.replicas);
    surveyed.or(saved).into_iter().flatten().filter(|job| job.guest == guest).collect()
}

pub(crate) fn find_disabled_replication_to<'a>(
    node: &NodeName,
    jobs: impl IntoIterator<Item = &'a ReplicationJob>,
) -> Option<MigrationObstacle> {
    let job = &jobs.into_iter().find(|job| job.disabled && job.target.as_ref() == Some(node))?.job;
    Some(MigrationObstacle::new(
        format!(
            "a migration would run the disabled replication job {job} and overwrite the old disks there, which may hold \
             the only copy of data"
        ),
        format!("save what you need from the old disks on {node}; pvesr enable {job} then gives them up"),
    ))
}
