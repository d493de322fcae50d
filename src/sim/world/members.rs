//! Members that leave the cluster or are switched off, machines that join it, and the votes that it expects.

use pitlane_model::ids::NodeName;

use super::ha::Member;
use super::{Node, NodeState, World};

impl World {
    /// A member without running guests is shut down in good order.
    pub fn human_switches_off(&mut self, name: &NodeName) {
        self.power_cut(name, true);
    }

    /// `pvecm expected`. Guests with `onboot` that waited for quorum start.
    pub fn human_expects_votes(&mut self, votes: u32) {
        let waiting = self.nodes.iter().filter(|(name, node)| node.joined() && !self.quorate(name));
        let waiting: Vec<NodeName> = waiting.map(|(name, _)| name.clone()).collect();
        self.expected_votes = Some(votes);
        waiting.iter().for_each(|name| self.start_onboot(name));
        self.stir();
    }

    /// Corosync raises the expected votes when members return.
    pub(super) fn tick_expected_votes(&mut self) {
        let Some(expected) = self.expected_votes else { return };
        let joined: u32 = self.nodes.values().filter(|node| node.joined()).map(|node| node.votes).sum();
        self.expected_votes = Some(expected.max(joined)).filter(|_| !self.nodes.values().all(Node::joined));
    }

    /// `pvecm delnode`, on another member: it is off, and its name is gone. HA forgets it with what was asked of it.
    pub fn human_removes(&mut self, name: &NodeName) {
        self.power_cut(name, true);
        self.nodes.remove(name);
        self.ha.nodes.remove(name);
        self.ha.maintenance_by.remove(name);
        self.helper.remove(name);
        self.stir();
    }

    /// A machine that was installed anew joins under this name, with the figures of `like`.
    ///
    /// # Errors
    /// There is no member to take the figures from.
    pub fn human_joins(&mut self, name: &NodeName, like: &NodeName) -> Result<(), &'static str> {
        let model = self.nodes.get(like).cloned().ok_or("there is no such member")?;
        let (state, since) = (NodeState::Up, self.now);
        let node = Node { state, since, cut: None, technician: false, silent_since: None, ..model };
        self.nodes.insert(name.clone(), node);
        self.ha.nodes.insert(name.clone(), Member::online(self.now));
        self.helper.insert(name.clone());
        self.stir();
        Ok(())
    }
}
