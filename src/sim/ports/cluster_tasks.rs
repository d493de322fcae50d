//! The cluster's running tasks, as the simulated Proxmox port reports them in an observation.

use pitlane_model::observed::{ClusterTasks, PowerState, PveView, parse_migration_target};
use pitlane_model::seen::{PortError, Seen};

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

/// The adapter reads a migration's log only if another node that it reads in detail runs no guest.
pub(super) fn drop_unread_targets(view: &mut PveView) {
    let Seen::Known { value: tasks, .. } = &mut view.tasks else { return };
    for task in &tasks.running {
        let mut others =
            view.nodes.iter().filter(|(node, _)| **node != task.node).filter_map(|(_, seen)| seen.last_value());
        if !others.any(|node| node.live.values().all(|power| *power == PowerState::Stopped)) {
            tasks.targets.remove(&task.upid);
        }
    }
}
