//! Predicts where HA will put each of its guests, before maintenance is requested.
//!
//! Only the `basic` scheduler can be predicted; for the others only the candidate nodes are known. This module only
//! reports a guest without a target, and decides nothing.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, HaRules, HaView, PowerState};

use super::scheduler::BasicScheduler;
use super::{is_moved_by_ha, nodes_where_ha_counts_guest, usable_nodes};

/// What HA will do with the guests of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct HaForecast {
    pub to: BTreeMap<GuestId, NodeName>,
    /// Guests that HA will silently leave where they are, with the reason.
    pub stalls: BTreeMap<GuestId, String>,
}

/// Simulates one cycle of the HA manager for the guests on `leaving_node`. `None` if the scheduler cannot be predicted.
pub(crate) fn forecast_ha_moves(
    leaving_node: &NodeName,
    cluster: &ClusterSnapshot,
    ha: &HaView,
    rules: &HaRules,
) -> Option<HaForecast> {
    let places = ha.services.keys().map(|id| (*id, nodes_where_ha_counts_guest(*id, ha).collect())).collect();
    let unmanaged =
        cluster.guests.iter().filter(|(id, guest)| guest.power == PowerState::Running && !ha.services.contains_key(id));
    let scheduler = BasicScheduler::new(rules, places, unmanaged.map(|(_, guest)| &guest.node))?;
    let here = cluster.guests_on(leaving_node).filter(|(id, _)| is_moved_by_ha(**id, ha, rules));
    Some(scheduler.distribute_guests(here.map(|(id, row)| (*id, row.kind)), &usable_nodes(leaving_node, cluster, ha)))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use pitlane_model::observed::{AffinityKind, HaScheduler, NodeAffinity, ResourceAffinity};
    use pitlane_model::on_off::OnOff;
    use pitlane_sim::SimCluster;
    use pitlane_sim::world::SimActor;
    use rand::rngs::StdRng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    fn numbered_node_name(n: u32) -> NodeName {
        NodeName::from(format!("pve{n}"))
    }

    /// Three to six nodes with random guests and rules of every kind, some of them conflicting.
    fn random_cluster(seed: u64) -> SimCluster {
        let mut rng = StdRng::seed_from_u64(seed);
        let nodes = rng.random_range(3..=6);
        let mut builder = SimCluster::builder(nodes).with_seed(seed);
        let mut ids = Vec::new();
        for n in 0..rng.random_range(4..=14u32) {
            // Mix ids of three and four digits, so that text order differs from numeric order.
            let id = if rng.random_bool(0.3) { 1000 + n } else { 101 + n };
            let on = format!("pve{}", if rng.random_bool(0.5) { 1 } else { rng.random_range(1..=nodes) });
            builder = if rng.random_bool(0.3) { builder.with_container(id, &on) } else { builder.with_vm(id, &on) };
            ids.push(id);
        }
        let mut world = builder.with_ha_guests(&ids).build();
        let some = |rng: &mut StdRng, at_most: usize| -> BTreeSet<GuestId> {
            (0..rng.random_range(2..=at_most)).map(|_| GuestId(ids[rng.random_range(0..ids.len())])).collect()
        };
        for rule in ["together", "also-together"] {
            if rng.random_bool(0.5) {
                let guests = some(&mut rng, 3);
                world.ha.guest_rules.push(ResourceAffinity { rule: rule.into(), guests, kind: AffinityKind::Together });
            }
        }
        if rng.random_bool(0.6) {
            let guests = some(&mut rng, 3);
            if guests.iter().any(|guest| !world.ha.guests_kept_together(*guest).is_disjoint(&guests)) {
                world.ha.broken.insert("apart".into(), "it names two guests that are kept together".into());
            }
            world.ha.guest_rules.push(ResourceAffinity { rule: "apart".into(), guests, kind: AffinityKind::Apart });
        }
        if rng.random_bool(0.7) {
            let listed = (1..=nodes).filter(|_| rng.random_bool(0.5)).collect::<Vec<_>>();
            let rules = if rng.random_bool(0.6) { &mut world.ha.node_rules } else { &mut world.ha.avoid_rules };
            rules.push(NodeAffinity {
                rule: "nodes".to_owned(),
                guests: some(&mut rng, 4),
                nodes: listed.into_iter().map(|n| (numbered_node_name(n), i64::from(n % 2))).collect(),
                strict: rng.random_bool(0.5),
            });
        }
        world
    }

    /// The simulated cluster, which shares no code with the forecast, does what was predicted, including stalls.
    #[test]
    fn ha_does_what_was_predicted() {
        let mut moved = 0;
        let mut stalled = 0;
        for seed in 0..150 {
            let mut world = random_cluster(seed);
            // Let HA first move the guests that its rules consider misplaced.
            world.advance_secs(900);
            let leaving = numbered_node_name(1);
            let seen = world.cluster_snapshot(&numbered_node_name(2));
            let ha = world.ha_view();
            let rules = world.ha_rules();
            let predicted = forecast_ha_moves(&leaving, &seen, &ha, &rules).expect("basic can be predicted");
            world.set_maintenance(SimActor::Pitlane, &numbered_node_name(2), &leaving, OnOff::On).expect("accepted");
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
        assert!(moved > 300 && stalled > 10, "{moved} moved and {stalled} stalled: the clusters show too little");
    }

    #[test]
    fn a_scheduler_that_weighs_is_not_predicted() {
        let world = random_cluster(1);
        let mut rules = world.ha_rules();
        rules.datacenter.scheduler = HaScheduler::Weighing;
        assert_eq!(
            forecast_ha_moves(
                &numbered_node_name(1),
                &world.cluster_snapshot(&numbered_node_name(2)),
                &world.ha_view(),
                &rules
            ),
            None
        );
    }
}
