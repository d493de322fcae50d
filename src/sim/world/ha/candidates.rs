//! Chooses where HA may place a guest. The choice depends on the guest's affinity rules and on the number of guests on
//! each node.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};

use super::super::SimCluster;
use super::{SimHaManager, SimHaServiceState};

/// From this release of Proxmox VE on, the scheduler also counts running guests that HA does not manage.
const COUNTS_ALL_SINCE: [u32; 3] = [9, 1, 7];

impl SimHaManager {
    /// Returns the nodes that HA currently prefers for a guest.
    ///
    /// Only the online nodes with the highest priority in the guest's node affinity rule count. A non-strict rule falls
    /// back to other nodes only if none of its own is online. Resource affinity rules are applied afterwards, without a
    /// fallback. So the result can be empty, and the guest then silently stays where it is.
    pub fn candidate_nodes(&self, guest: GuestId) -> BTreeSet<NodeName> {
        let mut left = self.highest_ranked_nodes(guest);
        for peer in self.guests_kept_apart(guest) {
            left.retain(|node| !self.nodes_of_service(peer).contains(&node));
        }
        // Positive affinity rules are applied last, and consider only the nodes that remain.
        let together = self.guests_kept_together(guest);
        let places = together.into_iter().filter_map(|peer| self.nodes_of_service(peer).pop());
        if let Some(most) = most_frequent_node(places.filter(|node| left.contains(*node))).cloned() {
            left = [most].into();
        }
        left
    }

    /// Returns whether the affinity rules let the guest stay on `node`, even if they prefer another node. This matters
    /// for guests with failback off, which HA does not move to a preferred node.
    pub(crate) fn may_guest_stay_on(&self, guest: GuestId, node: &NodeName) -> bool {
        let is_beside =
            |others: BTreeSet<GuestId>| others.into_iter().any(|other| self.nodes_of_service(other).contains(&node));
        self.rank_online_nodes(guest).contains_key(node)
            && (is_beside(self.guests_kept_together(guest)) || !is_beside(self.guests_kept_apart(guest)))
    }

    /// Returns the guest's node, followed by its migration target if it has one. The list is empty for a stopped or
    /// ignored guest.
    fn nodes_of_service(&self, guest: GuestId) -> Vec<&NodeName> {
        let managed = self.services.get(&guest).filter(|_| self.is_managed(guest));
        let runs = managed.filter(|service| service.state != SimHaServiceState::Stopped);
        runs.map_or_else(Vec::new, |service| std::iter::once(&service.node).chain(&service.target).collect())
    }
}

impl SimCluster {
    /// Returns the candidate node with the fewest running guests. Ties are broken by name.
    pub(crate) fn choose_ha_target(&self, guest: GuestId) -> Option<NodeName> {
        self.least_loaded_node(guest, self.ha.candidate_nodes(guest))
    }

    pub(super) fn least_loaded_node(&self, guest: GuestId, nodes: BTreeSet<NodeName>) -> Option<NodeName> {
        let load = |node: &NodeName| {
            let services = self.ha.services.keys().filter(|id| **id != guest && self.ha.is_managed(**id));
            let managed = services.filter(|id| self.ha.nodes_of_service(**id).contains(&node)).count();
            let others = self.guests_running_on(node).filter(|(id, _)| !self.ha.is_managed(**id)).count();
            managed + if self.is_ha_scheduler_counting_unmanaged_guests() { others } else { 0 }
        };
        nodes.into_iter().min_by_key(|node| (load(node), node.clone()))
    }

    /// Returns whether the scheduler also counts guests that HA does not manage, which depends on the master's release.
    pub(crate) fn is_ha_scheduler_counting_unmanaged_guests(&self) -> bool {
        let master = self.ha.master.as_ref().and_then(|master| self.nodes.get(master));
        master.is_some_and(|node| node.runs_at_least(&COUNTS_ALL_SINCE))
    }
}

fn most_frequent_node<'a>(nodes: impl Iterator<Item = &'a NodeName>) -> Option<&'a NodeName> {
    let mut counts: BTreeMap<&NodeName, usize> = BTreeMap::new();
    for place in nodes {
        *counts.entry(place).or_default() += 1;
    }
    // Ties are broken by name.
    counts.into_iter().min_by_key(|(node, n)| (std::cmp::Reverse(*n), *node)).map(|(node, _)| node)
}
