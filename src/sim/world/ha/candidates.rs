//! Chooses where HA may place a guest. The choice depends on the guest's affinity rules and on the number of guests on
//! each node.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{AffinityKind, HaNodeState, NodeAffinity};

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
        let mut left = self.highest_priority_nodes(guest, &self.online_nodes());
        for peer in self.guests_sharing_rule(guest, AffinityKind::Apart) {
            left.retain(|node| !self.nodes_of_service(peer).contains(&node));
        }
        // Positive affinity rules are applied last, and consider only the nodes that remain.
        let together = self.guests_sharing_rule(guest, AffinityKind::Together);
        let places = together.into_iter().filter_map(|peer| self.nodes_of_service(peer).pop());
        if let Some(most) = most_frequent_node(places.filter(|node| left.contains(*node))).cloned() {
            left = [most].into();
        }
        left
    }

    /// Returns whether the affinity rules let the guest stay on `node`, even if they prefer another node. This matters
    /// for guests with failback off, which HA does not move to a preferred node.
    pub(crate) fn may_guest_stay_on(&self, guest: GuestId, node: &NodeName) -> bool {
        let online = self.online_nodes();
        let listed = self.node_rule_of(guest).is_none_or(|rule| !rule.strict || rule.nodes.contains_key(node));
        let beside = |kind| {
            self.guests_sharing_rule(guest, kind).into_iter().any(|other| self.nodes_of_service(other).contains(&node))
        };
        online.contains(node) && listed && (beside(AffinityKind::Together) || !beside(AffinityKind::Apart))
    }

    fn online_nodes(&self) -> BTreeSet<&NodeName> {
        let online = self.nodes.iter().filter(|(_, member)| member.state == HaNodeState::Online);
        online.map(|(name, _)| name).collect()
    }

    fn node_rule_of(&self, guest: GuestId) -> Option<&NodeAffinity> {
        self.node_rules.iter().find(|r| r.guests.contains(&guest) && !self.broken.contains_key(&r.rule))
    }

    fn highest_priority_nodes(&self, guest: GuestId, online_nodes: &BTreeSet<&NodeName>) -> BTreeSet<NodeName> {
        let all = || online_nodes.iter().map(|n| (*n).clone()).collect();
        let Some(rule) = self.node_rule_of(guest) else { return all() };
        let listed: BTreeMap<&NodeName, i64> =
            rule.nodes.iter().filter(|(n, _)| online_nodes.contains(n)).map(|(n, class)| (n, *class)).collect();
        match listed.values().max() {
            Some(top) => listed.iter().filter(|(_, class)| *class == top).map(|(n, _)| (*n).clone()).collect(),
            None if rule.strict => BTreeSet::new(),
            None => all(),
        }
    }

    /// Returns the other guests that share a valid affinity rule of this kind with `guest`.
    fn guests_sharing_rule(&self, guest: GuestId, kind: AffinityKind) -> BTreeSet<GuestId> {
        let valid = self
            .guest_rules
            .iter()
            .filter(|rule| rule.kind == kind && rule.guests.contains(&guest) && !self.broken.contains_key(&rule.rule));
        valid.flat_map(|rule| &rule.guests).copied().filter(|other| *other != guest).collect()
    }

    /// Returns the guest's node, followed by its migration target if it has one. The list is empty for a stopped guest.
    fn nodes_of_service(&self, guest: GuestId) -> Vec<&NodeName> {
        let runs = self.services.get(&guest).filter(|service| service.state != SimHaServiceState::Stopped);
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
        let release = master.map_or("", |node| &node.version).split('.').map_while(|n| n.parse().ok());
        release.collect::<Vec<u32>>() >= COUNTS_ALL_SINCE.to_vec()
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
