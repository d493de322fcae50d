//! Confirms an existing restore plan without running the planner again.
//!
//! The planner prefers one node: the one that HA will choose, or the one with the most free memory. It takes that node
//! unless the guest cannot run there. For a guest that fits every node, it is therefore enough to check that the
//! preferred node has room.

use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{RestoreMethod, RestorePlan};

use super::RestorePlanner;
use crate::features::recovery::plan::facts::node_can_use_storage;
use crate::rules::placement::{ArrivalMethod, GuestNeeds};

impl RestorePlanner<'_> {
    /// Whether the plan has neither obstacle nor doubt, and would be the same on each of `nodes` that has room.
    pub(crate) fn is_plan_node_independent(&self, plan: &RestorePlan, nodes: &[&NodeName]) -> bool {
        if plan.obstacle.is_some() || !plan.doubts.is_empty() {
            return false;
        }

        let guest = self.recovery_info;
        let capacity = self.capacity;
        let planned = guest.needs_of_plan(plan);
        // A plan for a guest with a device mapping always depends on the node. A mapping exists only on certain nodes,
        // and guests compete for its devices.
        if !planned.setup.requirements.mappings.is_empty() {
            return false;
        }
        // The pools of huge pages differ between nodes that are otherwise equal.
        if planned.setup.requirements.needs_huge_pages() {
            return false;
        }

        match (&plan.way, &plan.target) {
            (RestoreMethod::Ha, _) => {
                self.can_start_on_all(&capacity.guest_needs(guest, ArrivalMethod::StartByHa), nodes)
            }
            (RestoreMethod::Move, _) => {
                plan.unrecovered_disks.is_empty()
                    && nodes.iter().all(|node| capacity.can_reach_disks(guest, node))
                    && self.can_start_on_all(&capacity.guest_needs(guest, ArrivalMethod::StartByHand), nodes)
            }
            (RestoreMethod::Restore { from, to, .. }, Some(target)) => {
                self.is_restore_alike_on_all(from, to, target, nodes)
                    && self.can_start_on_all(&capacity.guest_needs_after_restore(guest, &planned), nodes)
            }
            _ => false,
        }
    }

    fn can_start_on_all(&self, needs: &GuestNeeds, nodes: &[&NodeName]) -> bool {
        nodes.iter().all(|node| {
            self.capacity.unmet_requirement(needs, node).is_none()
                && self.capacity.possible_start_obstacles(needs, node).is_empty()
        })
    }

    /// Whether each of `nodes` would restore the guest between the same two storages as `target` does.
    fn is_restore_alike_on_all(&self, from: &str, to: &str, target: &NodeName, nodes: &[&NodeName]) -> bool {
        let guest = self.recovery_info;
        // A replica is on one node only.
        if !guest.replicas.is_empty() {
            return false;
        }
        let own_storages = guest.setup.disk_storages();
        if !own_storages.contains(to) || !self.facts.cluster.is_storage_shared(from) {
            return false;
        }

        let can_use = |node: &NodeName, storage: &str| node_can_use_storage(node, storage, self.loss, self.facts);
        nodes.iter().all(|node| {
            self.can_reach_backup(node, from)
                && own_storages.iter().all(|storage| can_use(node, storage) == can_use(target, storage))
        })
    }

    /// Returns the planner's first choice of node, if it has room for this plan.
    pub(crate) fn preferred_node_with_room(&self, plan: &RestorePlan) -> Option<NodeName> {
        let node = match plan.way {
            RestoreMethod::Ha => self.capacity.expected_ha_target(self.recovery_info)?,
            _ => self.capacity.other_node_with_most_free_memory(&self.loss.node)?.clone(),
        };
        let planned = self.recovery_info.needs_of_plan(plan);
        let has_disk_space = match &plan.way {
            RestoreMethod::Restore { to, .. } => self.best_restore_storage(&node, planned.space) == Some(to),
            _ => true,
        };
        (has_disk_space && self.capacity.memory_obstacle(self.recovery_info, &planned, &node).is_none()).then_some(node)
    }
}
