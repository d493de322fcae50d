//! HA's `basic` scheduler. It counts guests and ignores memory, so it can silently overfill a node. It chooses in the
//! same way for maintenance and after a node failure.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{AffinityKind, GuestKind, HaRules, HaScheduler};

use super::forecast::HaForecast;
use super::partners::node_with_most_partners;
use super::{ha_resource_id, nodes_allowed_by_node_affinity, trusted_guest_rules};

/// A model of HA's `basic` scheduler. It starts from where the running guests are before HA moves any of them.
pub(crate) struct BasicScheduler<'a> {
    rules: &'a HaRules,
    /// For each HA guest, its current node and, while it moves, its target.
    places: BTreeMap<GuestId, Vec<&'a NodeName>>,
    guests_on: BTreeMap<&'a NodeName, usize>,
}

impl<'a> BasicScheduler<'a> {
    /// Models the scheduler; `unmanaged` yields the node of each running guest outside HA. Returns `None` if the
    /// datacenter uses another scheduler, which weighs load that changes by the second.
    pub(crate) fn new(
        rules: &'a HaRules,
        places: BTreeMap<GuestId, Vec<&'a NodeName>>,
        unmanaged: impl Iterator<Item = &'a NodeName>,
    ) -> Option<Self> {
        if rules.datacenter.scheduler != HaScheduler::Basic {
            return None;
        }
        let mut guests_on = BTreeMap::new();
        let unmanaged = unmanaged.filter(|_| !rules.datacenter.counts_managed_only);
        for node in places.values().flatten().copied().chain(unmanaged) {
            *guests_on.entry(node).or_default() += 1;
        }
        Some(Self { rules, places, guests_on })
    }

    /// Simulates one cycle of the HA manager that moves these guests to the `usable` nodes.
    pub(crate) fn distribute_guests(
        &self,
        guests: impl Iterator<Item = (GuestId, GuestKind)>,
        usable: &BTreeSet<&'a NodeName>,
    ) -> HaForecast {
        // HA sorts by resource id as text: `ct:9` before `vm:10`, and `vm:10` before `vm:9`.
        let order: BTreeMap<String, GuestId> = guests.map(|(id, kind)| (ha_resource_id(id, kind), id)).collect();
        let mut cycle = ManagerCycle { scheduler: self, moved: BTreeMap::new(), guests_on: self.guests_on.clone() };
        let mut forecast = HaForecast::default();
        for guest in order.into_values() {
            match nodes_allowed_by_node_affinity(guest, usable, self.rules)
                .and_then(|candidates| cycle.place_guest(guest, candidates))
            {
                Ok(node) => drop(forecast.to.insert(guest, node.clone())),
                Err(why) => drop(forecast.stalls.insert(guest, why)),
            }
        }
        forecast
    }
}

struct ManagerCycle<'s, 'a> {
    scheduler: &'s BasicScheduler<'a>,
    moved: BTreeMap<GuestId, &'a NodeName>,
    guests_on: BTreeMap<&'a NodeName, usize>,
}

impl<'a> ManagerCycle<'_, 'a> {
    /// Chooses the guest's target among `candidates`, the nodes that the node affinity rules allow.
    fn place_guest(&mut self, guest: GuestId, candidates: BTreeSet<&'a NodeName>) -> Result<&'a NodeName, String> {
        let candidates = self.apply_together_rules(guest, self.apply_apart_rules(guest, candidates)?);
        let own = self.nodes_of_guest(guest).to_vec();
        let weight = |node: &NodeName| {
            self.guests_on.get(node).copied().unwrap_or(0).saturating_sub(usize::from(own.contains(&node)))
        };
        let chosen = candidates.into_iter().min_by_key(|node| (weight(node), *node));
        let chosen = chosen.ok_or_else(|| "no other node is online for HA".to_owned())?;
        for node in own {
            self.guests_on.entry(node).and_modify(|count| *count -= 1);
        }
        *self.guests_on.entry(chosen).or_default() += 1;
        self.moved.insert(guest, chosen);
        Ok(chosen)
    }

    fn apply_apart_rules(
        &self,
        guest: GuestId,
        mut candidates: BTreeSet<&'a NodeName>,
    ) -> Result<BTreeSet<&'a NodeName>, String> {
        for rule in trusted_guest_rules(guest, AffinityKind::Apart, self.scheduler.rules) {
            let others = || rule.guests.iter().filter(|other| **other != guest);
            candidates.retain(|node| !others().any(|other| self.nodes_of_guest(*other).contains(node)));
            if candidates.is_empty() {
                return Err(format!(
                    "rule {} keeps it apart from the guests on every node that HA would use",
                    rule.rule
                ));
            }
        }
        Ok(candidates)
    }

    /// Narrows `candidates` to the node that holds most of the guest's partners in "keep together" rules. If no
    /// candidate holds a partner, all remain.
    fn apply_together_rules(&self, guest: GuestId, candidates: BTreeSet<&'a NodeName>) -> BTreeSet<&'a NodeName> {
        let partners = trusted_guest_rules(guest, AffinityKind::Together, self.scheduler.rules);
        let others = partners.flat_map(|rule| &rule.guests).filter(|other| **other != guest);
        let nodes = others.filter_map(|other| self.nodes_of_guest(*other).last().copied());
        let most = node_with_most_partners(nodes.filter(|node| candidates.contains(node)));
        most.map_or(candidates, |node| [node].into())
    }

    fn nodes_of_guest(&self, guest: GuestId) -> &[&'a NodeName] {
        let before = || self.scheduler.places.get(&guest).map_or(&[][..], Vec::as_slice);
        self.moved.get(&guest).map_or_else(before, std::slice::from_ref)
    }
}
