//! Where HA will put its guests, guest by guest, before it is asked to.
//!
//! Only the `basic` scheduler can be predicted; of the others only the candidates are known. Nothing here decides: a guest without
//! a place is a finding, not an order.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{HaRules, HaView, Opinion, Power};

use super::{BasicScheduler, moves, places, usable};

/// What HA will do with the guests of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Forecast {
    pub to: BTreeMap<GuestId, NodeName>,
    /// Guests for which nothing will happen, and nothing will be logged, with the reason.
    pub stalls: BTreeMap<GuestId, String>,
}

/// One round of HA's manager over the guests that it moves off `leaving`. `None`: this scheduler cannot be predicted.
pub fn forecast(leaving: &NodeName, cluster: &Opinion, ha: &HaView, rules: &HaRules) -> Option<Forecast> {
    let places = ha.services.keys().map(|id| (*id, places(*id, ha).collect())).collect();
    let unmanaged = cluster
        .guests
        .iter()
        .filter(|(id, guest)| guest.power == Power::Running && !ha.services.contains_key(id));
    let scheduler = BasicScheduler::new(rules, places, unmanaged.map(|(_, guest)| &guest.node))?;
    let here = cluster.guests_on(leaving).filter(|(id, _)| moves(**id, ha, rules));
    Some(scheduler.distribute(here.map(|(id, row)| (*id, row.kind)), &usable(leaving, cluster, ha)))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use pitlane_model::observed::{Affinity, HaScheduler, NodeAffinity, ResourceAffinity};
    use pitlane_model::step::Switch;
    use pitlane_sim::World;
    use pitlane_sim::world::Actor;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    fn node(n: u32) -> NodeName {
        NodeName(format!("pve{n}"))
    }

    /// Three to six nodes, guests anywhere, rules of every kind, some of them in each other's way.
    fn cluster(seed: u64) -> World {
        let mut chance = StdRng::seed_from_u64(seed);
        let nodes = chance.random_range(3..=6);
        let mut builder = World::builder(nodes).seed(seed);
        let mut ids = Vec::new();
        for n in 0..chance.random_range(4..=14u32) {
            // So that the order of the words is not the order of the numbers.
            let id = if chance.random_bool(0.3) { 1000 + n } else { 101 + n };
            let on =
                format!("pve{}", if chance.random_bool(0.5) { 1 } else { chance.random_range(1..=nodes) });
            builder = if chance.random_bool(0.3) { builder.ct(id, &on) } else { builder.vm(id, &on) };
            ids.push(id);
        }
        let mut world = builder.ha(&ids).build();
        let some = |chance: &mut StdRng, at_most: usize| -> BTreeSet<GuestId> {
            (0..chance.random_range(2..=at_most))
                .map(|_| GuestId(ids[chance.random_range(0..ids.len())]))
                .collect()
        };
        if chance.random_bool(0.6) {
            let listed = (1..=nodes).filter(|_| chance.random_bool(0.5)).collect::<Vec<_>>();
            world.ha.node_rules.push(NodeAffinity {
                rule: "prefer".to_owned(),
                guests: some(&mut chance, 4),
                nodes: listed.into_iter().map(|n| (node(n), i64::from(n % 2))).collect(),
                strict: chance.random_bool(0.5),
            });
        }
        for (rule, kind) in [("apart", Affinity::Apart), ("together", Affinity::Together)] {
            if chance.random_bool(0.6) {
                let rule = rule.to_owned();
                world.ha.guest_rules.push(ResourceAffinity { rule, guests: some(&mut chance, 3), kind });
            }
        }
        world
    }

    /// What is predicted happens in a cluster that shares no code with the forecast, stalls included.
    #[test]
    fn ha_does_what_was_predicted() {
        let (mut moved, mut stalled) = (0, 0);
        for seed in 0..150 {
            let mut world = cluster(seed);
            // Until what a rule calls misplaced has found its place.
            world.advance_secs(900);
            let leaving = node(1);
            let seen = world.opinion(&node(2));
            let (ha, rules) = (world.ha_view(), world.ha_rules());
            let predicted = forecast(&leaving, &seen, &ha, &rules).expect("basic can be predicted");
            world.set_maintenance(Actor::Pitlane, &node(2), &leaving, Switch::On).expect("accepted");
            world.advance_secs(900);
            for (guest, to) in &predicted.to {
                assert_eq!(&world.guests[guest].node, to, "seed {seed}, guest {guest}");
            }
            for guest in predicted.stalls.keys() {
                assert_eq!(world.guests[guest].node, leaving, "seed {seed}, guest {guest} was to stall");
            }
            moved += predicted.to.len();
            stalled += predicted.stalls.len();
        }
        assert!(
            moved > 300 && stalled > 10,
            "{moved} moved and {stalled} stalled: the clusters show too little"
        );
    }

    #[test]
    fn a_scheduler_that_weighs_is_not_predicted() {
        let world = cluster(1);
        let mut rules = world.ha_rules();
        rules.datacenter.scheduler = HaScheduler::Weighing;
        assert_eq!(forecast(&node(1), &world.opinion(&node(2)), &world.ha_view(), &rules), None);
    }
}
