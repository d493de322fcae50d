//! Finds a guest's replication jobs in whichever reading has them.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestDetail, ReplicationJob};

use crate::view::{DecisionView, LastReading, Reading};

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
        view.seen.recovery_catalog.last_known("a drain warns of unread jobs, and a failback needs the catalog");
    let saved = catalog.and_then(|catalog| catalog.guests.get(&guest)).map(|info| &info.replicas);
    surveyed.or(saved).into_iter().flatten().filter(|job| job.guest == guest).collect()
}
