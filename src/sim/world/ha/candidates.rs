//! Where HA may put a guest: the rules, the holes in them, and what the scheduler counts.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Affinity, HaNodeState, NodeAffinity};

use super::super::World;
use super::{Ha, ServiceState};

/// Since this release of Proxmox VE the scheduler counts running guests that HA does not manage, too.
const COUNTS_ALL_SINCE: [u32; 3] = [9, 1, 7];

impl Ha {
    /// Nodes that HA prefers for a guest now. Only the highest class among the online nodes of an affinity rule counts; a rule
    /// that is not strict falls back only when none of its nodes is online. What rules between guests take away afterwards
    /// is not given back: that is the silent stall.
    pub fn candidates(&self, guest: GuestId) -> BTreeSet<NodeName> {
        let mut left = self.top_class(guest, &self.online());
        for fellow in self.fellows(guest, Affinity::Apart) {
            left.retain(|node| !self.places_of(fellow).contains(&node));
        }
        // Those that draw guests together come last, and count only nodes that are still open.
        let together = self.fellows(guest, Affinity::Together);
        let places = together.into_iter().filter_map(|fellow| self.places_of(fellow).pop());
        if let Some(most) = majority(places.filter(|node| left.contains(*node))).cloned() {
            left = [most].into();
        }
        left
    }

    /// Where rules leave a guest alone that has no failback, whatever they would prefer.
    pub fn may_stay(&self, guest: GuestId, node: &NodeName) -> bool {
        let online = self.online();
        let listed = self.rule_of(guest).is_none_or(|rule| !rule.strict || rule.nodes.contains_key(node));
        let beside =
            |kind| self.fellows(guest, kind).into_iter().any(|other| self.places_of(other).contains(&node));
        online.contains(node) && listed && (beside(Affinity::Together) || !beside(Affinity::Apart))
    }

    fn online(&self) -> BTreeSet<&NodeName> {
        let online = self.nodes.iter().filter(|(_, member)| member.state == HaNodeState::Online);
        online.map(|(name, _)| name).collect()
    }

    fn rule_of(&self, guest: GuestId) -> Option<&NodeAffinity> {
        self.node_rules.iter().find(|r| r.guests.contains(&guest) && !self.broken.contains_key(&r.rule))
    }

    fn top_class(&self, guest: GuestId, online: &BTreeSet<&NodeName>) -> BTreeSet<NodeName> {
        let all = || online.iter().map(|n| (*n).clone()).collect();
        let Some(rule) = self.rule_of(guest) else { return all() };
        let listed: BTreeMap<&NodeName, i64> =
            rule.nodes.iter().filter(|(n, _)| online.contains(n)).map(|(n, class)| (n, *class)).collect();
        match listed.values().max() {
            Some(top) => {
                listed.iter().filter(|(_, class)| *class == top).map(|(n, _)| (*n).clone()).collect()
            }
            None if rule.strict => BTreeSet::new(),
            None => all(),
        }
    }

    /// Other guests in sound rules of this kind with the guest.
    fn fellows(&self, guest: GuestId, kind: Affinity) -> BTreeSet<GuestId> {
        let sound = self.guest_rules.iter().filter(|rule| {
            rule.kind == kind && rule.guests.contains(&guest) && !self.broken.contains_key(&rule.rule)
        });
        sound.flat_map(|rule| &rule.guests).copied().filter(|other| *other != guest).collect()
    }

    /// Where a guest is and, after that, where it is going. A stopped one is nowhere.
    fn places_of(&self, guest: GuestId) -> Vec<&NodeName> {
        let runs = self.services.get(&guest).filter(|service| service.state != ServiceState::Stopped);
        runs.map_or_else(Vec::new, |service| std::iter::once(&service.node).chain(&service.target).collect())
    }
}

impl World {
    /// The candidate with the fewest running guests; by name among equals.
    pub fn ha_chooses(&self, guest: GuestId) -> Option<NodeName> {
        self.least_loaded(guest, self.ha.candidates(guest))
    }

    pub(super) fn least_loaded(&self, guest: GuestId, nodes: BTreeSet<NodeName>) -> Option<NodeName> {
        let load = |node: &NodeName| {
            let services = self.ha.services.keys().filter(|id| **id != guest && self.ha.manages(**id));
            let managed = services.filter(|id| self.ha.places_of(**id).contains(&node)).count();
            let others = self.running_on(node).filter(|(id, _)| !self.ha.manages(**id)).count();
            managed + if self.ha_counts_all() { others } else { 0 }
        };
        nodes.into_iter().min_by_key(|node| (load(node), node.clone()))
    }

    /// As the release of HA's master does.
    pub fn ha_counts_all(&self) -> bool {
        let master = self.ha.master.as_ref().and_then(|master| self.nodes.get(master));
        let release = master.map_or("", |node| &node.version).split('.').map_while(|n| n.parse().ok());
        release.collect::<Vec<u32>>() >= COUNTS_ALL_SINCE.to_vec()
    }
}

fn majority<'a>(places: impl Iterator<Item = &'a NodeName>) -> Option<&'a NodeName> {
    let mut counts: BTreeMap<&NodeName, usize> = BTreeMap::new();
    for place in places {
        *counts.entry(place).or_default() += 1;
    }
    // By name among equals.
    counts.into_iter().min_by_key(|(node, n)| (std::cmp::Reverse(*n), *node)).map(|(node, _)| node)
}
