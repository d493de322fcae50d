//! HA's `basic` scheduler: it counts guests and never asks for memory, so it fills a node that has no room, and says nothing.
//! It chooses alike for maintenance and after a node's death.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Affinity, GuestKind, HaRules, HaScheduler, ResourceAffinity};

use super::forecast::Forecast;
use super::{allowed_among, sid};

/// Where the running guests are before HA moves any.
pub struct BasicScheduler<'a> {
    rules: &'a HaRules,
    /// Of HA's guests: where each is and, while it moves, where it is going.
    places: BTreeMap<GuestId, Vec<&'a NodeName>>,
    guests_on: BTreeMap<&'a NodeName, usize>,
}

impl<'a> BasicScheduler<'a> {
    /// `unmanaged`: the node of each running guest that is not HA's. `None`: the datacenter has another scheduler, which weighs
    /// use that changes by the second.
    pub fn new(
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

    /// One round of HA's manager, in which these guests go to the `usable` nodes.
    pub fn distribute(
        &self,
        guests: impl Iterator<Item = (GuestId, GuestKind)>,
        usable: &BTreeSet<&'a NodeName>,
    ) -> Forecast {
        // By their names, not by their numbers: `ct:9` before `vm:10`, and `vm:10` before `vm:9`.
        let order: BTreeMap<String, GuestId> = guests.map(|(id, kind)| (sid(id, kind), id)).collect();
        let mut round =
            ManagerRound { scheduler: self, moved: BTreeMap::new(), guests_on: self.guests_on.clone() };
        let mut forecast = Forecast::default();
        for guest in order.into_values() {
            match allowed_among(guest, usable, self.rules).and_then(|open| round.place(guest, open)) {
                Ok(node) => drop(forecast.to.insert(guest, node.clone())),
                Err(why) => drop(forecast.stalls.insert(guest, why)),
            }
        }
        forecast
    }
}

struct ManagerRound<'s, 'a> {
    scheduler: &'s BasicScheduler<'a>,
    moved: BTreeMap<GuestId, &'a NodeName>,
    guests_on: BTreeMap<&'a NodeName, usize>,
}

impl<'a> ManagerRound<'_, 'a> {
    /// `open`: the nodes that the rules about nodes allow.
    fn place(&mut self, guest: GuestId, open: BTreeSet<&'a NodeName>) -> Result<&'a NodeName, String> {
        let open = self.with_most_fellows(guest, self.apart_from_others(guest, open)?);
        let own = self.places(guest).to_vec();
        let weight = |node: &NodeName| {
            self.guests_on.get(node).copied().unwrap_or(0).saturating_sub(usize::from(own.contains(&node)))
        };
        let chosen = open.into_iter().min_by_key(|node| (weight(node), *node));
        let chosen = chosen.ok_or_else(|| "no other node is online for HA".to_owned())?;
        for node in own {
            self.guests_on.entry(node).and_modify(|count| *count -= 1);
        }
        *self.guests_on.entry(chosen).or_default() += 1;
        self.moved.insert(guest, chosen);
        Ok(chosen)
    }

    fn apart_from_others(
        &self,
        guest: GuestId,
        mut open: BTreeSet<&'a NodeName>,
    ) -> Result<BTreeSet<&'a NodeName>, String> {
        for rule in self.rules_about(guest, Affinity::Apart) {
            let others = || rule.guests.iter().filter(|other| **other != guest);
            open.retain(|node| !others().any(|other| self.places(*other).contains(node)));
            if open.is_empty() {
                return Err(format!(
                    "rule {} keeps it apart from the guests on every node that HA would use",
                    rule.rule
                ));
            }
        }
        Ok(open)
    }

    /// The open node with most of the guests that it belongs with, if there is one; else all open nodes.
    fn with_most_fellows(&self, guest: GuestId, open: BTreeSet<&'a NodeName>) -> BTreeSet<&'a NodeName> {
        let mut fellows: BTreeMap<&NodeName, usize> = BTreeMap::new();
        let others = self.rules_about(guest, Affinity::Together).flat_map(|rule| &rule.guests);
        let nodes =
            others.filter(|other| **other != guest).filter_map(|other| self.places(*other).last().copied());
        for node in nodes.filter(|node| open.contains(node)) {
            *fellows.entry(node).or_default() += 1;
        }
        let most = fellows.into_iter().min_by_key(|(node, count)| (Reverse(*count), *node));
        most.map_or(open, |(node, _)| [node].into())
    }

    fn places(&self, guest: GuestId) -> &[&'a NodeName] {
        let before = || self.scheduler.places.get(&guest).map_or(&[][..], Vec::as_slice);
        self.moved.get(&guest).map_or_else(before, std::slice::from_ref)
    }

    fn rules_about(
        &self,
        guest: GuestId,
        kind: Affinity,
    ) -> impl Iterator<Item = &'a ResourceAffinity> + use<'a> {
        let rules = self.scheduler.rules;
        rules.guests.iter().filter(move |rule| {
            rule.kind == kind && rule.guests.contains(&guest) && !rules.broken.contains_key(&rule.rule)
        })
    }
}
