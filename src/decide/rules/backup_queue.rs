//! Whether a running backup job has yet to reach a guest. A job fixes its list of the node's guests when it starts, and
//! locks each only in its turn. A guest that has left the node by then gets no backup.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PveTask;
use pitlane_model::wait::{ReadingSource, Wait};

use crate::view::{DecisionView, Reading};

/// The job that may still have the guest in its queue. A task names its guest only if it has no other.
///
/// # Errors
/// The guest or the tasks of its node are not observed.
pub(crate) fn find_pending_backup(id: GuestId, view: &DecisionView) -> Result<Option<PveTask>, Wait> {
    let node = &view.listed_guest(id)?.node;
    let tasks = match view.node_detail(node).if_known("the cluster lists the running tasks too, a little later") {
        Some(detail) => &detail.tasks,
        None => view.fresh_value_or_wait(ReadingSource::Cluster, &view.seen.running_tasks)?,
    };
    let jobs: Vec<&PveTask> = tasks.iter().filter(|task| &task.node == node && task.is_running_backup()).collect();

    // A second job waits for the first, and then starts from its lowest ID.
    let is_passed = jobs.len() == 1 && has_backup_passed_guest(id, node, view)?;
    let pending = jobs.into_iter().find(|job| match job.guest {
        Some(only_guest) => only_guest == id,
        None => !is_passed && !has_arrived_during_job(id, job, view),
    });
    Ok(pending.cloned())
}

/// `vzdump` takes its guests in ascending order. The lowest lock counts, because another may have been left behind.
fn has_backup_passed_guest(id: GuestId, node: &NodeName, view: &DecisionView) -> Result<bool, Wait> {
    let locked = view.cluster()?.guests_on(node).filter(|(_, guest)| guest.lock.as_deref() == Some("backup"));
    Ok(locked.map(|(locked_id, _)| *locked_id).min().is_some_and(|current| current > id))
}

/// Whether the guest's first migration since the job's start left another node.
fn has_arrived_during_job(id: GuestId, job: &PveTask, view: &DecisionView) -> bool {
    let nodes = view.seen.pve.nodes.keys();
    let details = nodes.filter_map(|node| view.node_detail(node).if_known("the guest counts as queued"));
    let tasks = details.flat_map(|detail| &detail.tasks);
    let migrations = tasks.filter(|task| task.is_migration_of(id) && task.started > job.started);
    migrations.min_by_key(|task| task.started).is_some_and(|first| first.node != job.node)
}
