//! Explains to the operator why a guest has no target. The planner gives a reason per node; this module adds the figure
//! or name that makes it useful.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_planner::instance::{GuestIndex, NodeIndex, PlannerMoveMethod};
use pitlane_planner::{PlannerResult, UnplacedReason};

use super::LivePlanInput;
use crate::rules::capacity::describe_vcpu_shortage;
use crate::rules::placement::memory::RESERVE_HUGE_PAGES;
use crate::rules::targets::MigrationObstacle;

impl LivePlanInput {
    /// The movable guests without a target, each with every node's reason. Open nodes come first.
    pub(super) fn unplaced_guests(
        &self,
        planned: &PlannerResult,
    ) -> BTreeMap<GuestId, Vec<(NodeName, MigrationObstacle)>> {
        let free = self.free_mib_after_plan(planned);
        let stuck = |at: GuestIndex| self.placing.guests[at].way == PlannerMoveMethod::No;
        let left = planned.left.iter().filter(|left| !stuck(left.guest));

        left.map(|left| {
            let guest = self.guests[left.guest];
            let mut blockers: Vec<(bool, NodeName, MigrationObstacle)> = left
                .blockers
                .iter()
                .map(|(node, why)| {
                    let name = self.nodes[*node].clone();
                    (self.closed.contains_key(&name), name, self.describe_obstacle(left.guest, *node, *why, &free))
                })
                .collect();
            blockers.sort_by(|a, b| (a.0, &a.1).cmp(&(b.0, &b.1)));

            if blockers.is_empty() {
                // The planner named no individual nodes. Give its general reason for the home node if the guest is
                // returning, and otherwise for every other node.
                let there = &self.placing.guests[left.guest];
                let why = self.describe_obstacle(left.guest, there.home.unwrap_or(there.node), left.why, &free);
                let counts = |at: &NodeIndex| there.home.map_or(*at != there.node, |home| *at == home);
                let nodes = (0..self.nodes.len()).filter(counts);
                blockers.extend(nodes.map(|at| (false, self.nodes[at].clone(), why.clone())));
            }

            (guest, blockers.into_iter().map(|(_, node, why)| (node, why)).collect())
        })
        .collect()
    }

    fn describe_obstacle(
        &self,
        guest_index: GuestIndex,
        node: NodeIndex,
        reason: UnplacedReason,
        free_mib_by_node: &[i64],
    ) -> MigrationObstacle {
        let guest = &self.placing.guests[guest_index];
        let name = &self.nodes[node];
        if let Some(closed) = self.closed.get(name) {
            return MigrationObstacle::new(closed, "");
        }
        if let Some(refused) = self.refused.get(&self.guests[guest_index]).and_then(|by| by.get(name)) {
            return refused.clone();
        }

        let reason = match reason {
            UnplacedReason::Memory => {
                return self.memory_obstacle(guest_index, name, guest.memory - free_mib_by_node[node]);
            }
            UnplacedReason::Cpu => {
                let limit = self.placing.nodes[node].cores * self.placing.params.cpu_overcommit;
                describe_vcpu_shortage(guest.cpus as u64, limit as u64)
            }
            UnplacedReason::Storage => self.describe_storage_obstacle(guest_index, node),
            UnplacedReason::Device => {
                return MigrationObstacle::new("too few free huge pages", RESERVE_HUGE_PAGES);
            }
            UnplacedReason::NotAllowed => "an HA rule does not allow it".to_owned(),
            UnplacedReason::Apart => "an HA rule keeps them apart".to_owned(),
            UnplacedReason::Together => "HA keeps it together with a guest that cannot leave".to_owned(),
            UnplacedReason::NPlusOne => "the loss of one more node could not be absorbed".to_owned(),
            UnplacedReason::NodeClosed => "it accepts no guests".to_owned(),
            UnplacedReason::Immovable => "it cannot move".to_owned(),
        };
        MigrationObstacle::new(reason, "")
    }

    fn memory_obstacle(&self, guest_index: GuestIndex, node: &NodeName, short_mib: i64) -> MigrationObstacle {
        let Some(room) = self.rooms.get(node) else {
            return MigrationObstacle::new(format!("memory: {short_mib} MiB short"), "");
        };
        let used_bytes = (self.timing.guests[guest_index].used as u64) << 20;
        let needs_huge_pages = self.huge_page_guests.contains(&self.guests[guest_index]);
        let setting = room.memory.config_hint_for_more_room(used_bytes, needs_huge_pages);
        let help = setting.map(|setting| format!("free memory elsewhere, or shut the guest down; {setting}"));
        MigrationObstacle::new(room.memory.describe_shortfall(short_mib.into()), help.unwrap_or_default())
    }

    fn describe_storage_obstacle(&self, guest_index: GuestIndex, node: NodeIndex) -> String {
        let has = |storage: usize| self.placing.nodes[node].storages.iter().any(|(st, _)| *st == storage);
        let disks = &self.placing.guests[guest_index].disks;
        let missing = disks.iter().find(|(storage, _)| !has(*storage));
        match (missing, disks.first()) {
            (Some((storage, _)), _) => {
                format!("it does not have storage {}", self.placing.storages[*storage].name)
            }
            (None, Some((storage, _))) => {
                format!("storage {} is too full", self.placing.storages[*storage].name)
            }
            (None, None) => "storage".to_owned(),
        }
    }

    /// Each node's free memory in MiB after the plan is carried out.
    fn free_mib_after_plan(&self, planned: &PlannerResult) -> Vec<i64> {
        let inst = &self.placing;
        let mut at: Vec<NodeIndex> = inst.guests.iter().map(|guest| guest.node).collect();
        planned.moves.iter().for_each(|m| at[m.guest] = m.to);
        let mut free: Vec<i64> = inst.nodes.iter().map(|node| node.memory).collect();
        for (guest, node) in inst.guests.iter().zip(at).filter(|(guest, _)| guest.running) {
            free[node] -= guest.memory;
        }
        free
    }
}
