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
        let guest = self.recovery_info;
        let capacity = self.capacity;
        let planned = guest.needs_of_plan(plan);
        // A plan for a guest with a device mapping always depends on the node. A mapping exists only on certain nodes,
        // and guests compete for its devices.
        if plan.obstacle.is_some() || !plan.doubts.is_empty() || !planned.setup.requirements.mappings.is_empty() {
            return false;
        }
        // The pools of huge pages differ between nodes that are otherwise equal.
        if planned.setup.requirements.needs_huge_pages() {
            return false;
        }
        let starts_on_all = |needs: GuestNeeds| {
            nodes.iter().all(|node| {
                capacity.unmet_requirement(&needs, node).is_none()
                    && capacity.possible_start_obstacles(&needs, node).is_empty()
            })
        };
        match (&plan.way, &plan.target) {
            (RestoreMethod::Ha, _) => starts_on_all(capacity.guest_needs(guest, ArrivalMethod::StartByHa)),
            (RestoreMethod::Move, _) => {
                plan.unrecovered_disks.is_empty()
                    && nodes.iter().all(|node| capacity.can_reach_disks(guest, node))
                    && starts_on_all(capacity.guest_needs(guest, ArrivalMethod::StartByHand))
            }
            (RestoreMethod::Restore { from, to, .. }, Some(target)) => {
                let storages = guest.setup.disk_storages();
                let has = |node: &NodeName, storage: &str| node_can_use_storage(node, storage, self.loss, self.facts);
                let is_like_target = |node: &NodeName| storages.iter().all(|name| has(node, name) == has(target, name));
                guest.replicas.is_empty()
                    && storages.contains(to)
                    && self.facts.cluster.is_storage_shared(from)
                    && nodes.iter().all(|node| self.can_reach_backup(node, from) && is_like_target(node))
                    && starts_on_all(capacity.guest_needs_after_restore(guest, &planned))
            }
            _ => false,
        }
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
