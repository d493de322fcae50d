//! The cluster's running tasks, as the simulated Proxmox port reports them in an observation.

use pitlane_model::observed::{ClusterTasks, parse_migration_target};
use pitlane_model::seen::PortError;

use super::node_detail::to_observed_task;
use crate::world::SimCluster;

/// A migration's target comes from its log, so that pitlane learns it no sooner than from Proxmox.
pub(super) fn read_cluster_tasks(world: &SimCluster) -> Result<ClusterTasks, PortError> {
    world.refuse_without_sys_audit_privilege("/")?;

    let mut tasks = ClusterTasks::default();
    for task in world.tasks.iter().filter(|task| task.is_running()) {
        tasks.running.push(to_observed_task(world, task));
        if let Some(target) = task.log.iter().find_map(|line| parse_migration_target(line)) {
            tasks.targets.insert(task.upid.clone(), target);
        }
    }
    Ok(tasks)
}
