//! Changes to the cluster's membership and expected votes: members are switched off, opened, removed or added.

use pitlane_model::ids::NodeName;

use super::ha::SimHaNode;
use super::{SimCluster, SimNode, SimNodeState};

impl SimCluster {
    /// A person cleanly shuts down a member that has no running guests.
    pub fn human_switches_node_off(&mut self, name: &NodeName) {
        self.power_off_node(name, true);
    }

    /// A person runs `pvecm expected`. The `onboot` guests that were waiting for quorum start.
    pub fn human_sets_expected_votes(&mut self, votes: u32) {
        let waiting = self.nodes.iter().filter(|(name, node)| node.is_joined() && !self.has_quorum(name));
        let waiting: Vec<NodeName> = waiting.map(|(name, _)| name.clone()).collect();
        self.expected_votes = Some(votes);
        waiting.iter().for_each(|name| self.start_onboot_guests(name));
        self.mark_changed();
    }

    /// Corosync raises the expected votes when members return.
    pub(super) fn tick_expected_votes(&mut self) {
        let Some(expected) = self.expected_votes else { return };
        let joined: u32 = self.nodes.values().filter(|node| node.is_joined()).map(|node| node.votes).sum();
        self.expected_votes = (!self.nodes.values().all(SimNode::is_joined)).then_some(expected.max(joined));
    }

    /// A person switches the member off and runs `pvecm delnode` on another one. HA drops the node and its maintenance
    /// request.
    pub fn human_removes_node(&mut self, name: &NodeName) {
        self.power_off_node(name, true);
        self.nodes.remove(name);
        self.ha.nodes.remove(name);
        self.ha.maintenance_by.remove(name);
        self.helper.remove(name);
        self.mark_changed();
    }

    /// A freshly installed machine joins as `name`, with the same specification as `model_node`.
    ///
    /// # Errors
    /// `model_node` is not a member.
    pub fn human_adds_node(&mut self, name: &NodeName, node_to_copy: &NodeName) -> Result<(), &'static str> {
        let model = self.nodes.get(node_to_copy).cloned().ok_or("there is no such member")?;
        let state = SimNodeState::Up;
        let since = self.now;
        let node = SimNode { state, since, cut: None, chassis_open: false, silent_since: None, ..model };
        let node = SimNode { cold_boot: None, api_closes_at: None, ..node };
        self.nodes.insert(name.clone(), node);
        self.ha.nodes.insert(name.clone(), SimHaNode::new_online(self.now));
        self.helper.insert(name.clone());
        self.mark_changed();
        Ok(())
    }

    /// The technician powers the node off and opens the chassis, because pitlane handed the node over.
    ///
    /// # Panics
    /// A guest was still running on the node, or its OSDs or monitor were needed.
    pub fn technician_opens_node(&mut self, node: &NodeName) {
        self.assert_node_may_stop(node, "is opened");
        self.power_off_node(node, true);
        if let Some(node) = self.nodes.get_mut(node) {
            node.chassis_open = true;
        }
    }

    /// The technician closes the chassis and restores power, so the node boots.
    pub fn technician_closes_node(&mut self, node: &NodeName) {
        if let Some(node) = self.nodes.get_mut(node) {
            node.chassis_open = false;
        }
        self.node_boots(node);
    }
}
