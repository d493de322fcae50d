//! Two nodes are drained at once into the little memory that the others have free. The simulated cluster panics if the
//! same memory or migration slot is allocated twice.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Duration;

use pitlane::model::case::{Case, Phase};
use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::ClusterSnapshot;
use pitlane::model::rules::PackingRules;
use pitlane::model::seen::Seen;
use pitlane::sim::world::SeededRng;

use pitlane_stories::crash_injection::CrashInjector;
use pitlane_stories::harness::StoryRunner;
use pitlane_stories::script::{self, StoryEnd};
use pitlane_stories::story_store::story_runtime;

/// A script with two nodes to drain, and three that have room for their guests and for one more.
fn two_drains_script(seed: u64) -> String {
    let mut rng = SeededRng::new(seed);
    let mut text = "nodes 5 gib 64\nbudget nodes 2\nbudget drains 9\n".to_owned();
    for id in 0..8 {
        let node = if id % 2 == 0 { "pve2" } else { "pve3" };
        let gib = 6 + rng.next_below(6);
        let _ = writeln!(text, "vm {} on {node} gib {gib} cpus 1", 200 + id);
    }
    for node in [1, 4, 5] {
        // Each target's own guest leaves it 24 to 29 GiB free.
        let _ = writeln!(text, "vm {} on pve{node} gib {} cpus 1", 300 + node, 31 + rng.next_below(6));
    }
    let first = 10;
    let second = 10 + rng.next_below(3) * 10;
    let _ = writeln!(text, "at {first}s ask drain pve2 yes\nat {second}s ask drain pve3 yes\nuntil 1h");
    text
}

#[test]
fn parallel_drains_never_allocate_memory_twice() {
    let runtime = story_runtime();
    let mut both = 0;
    let seeds = if cfg!(debug_assertions) { 4 } else { 200 };
    for seed in 0..seeds {
        let script = script::parse_story_script(&two_drains_script(seed)).expect("the script can be read");
        let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("the scene can be set");
        let result = runtime.block_on(runner.run_until(&StoryEnd::At(Duration::from_secs(1800))));
        assert_eq!(runner.ports.lock_cluster().safety.violations, Vec::<String>::new(), "seed {seed}");
        result.unwrap_or_else(|why| panic!("seed {seed}: {why}"));
        let cases = runtime.block_on(runner.store.list_cases(10)).expect("cases are in memory");
        let out = cases.iter().filter(|case| matches!(case.phase, Phase::HandedOver { .. })).count();
        both += usize::from(out == 2);
    }
    assert!(both * 4 > seeds as usize, "only {both} of {seeds} clusters let both nodes leave: nothing was shown");
}

/// The second plan is made while the first node is still draining, and must not count on memory that the first plan
/// needs. When the second drain starts, the moves of both plans must fit together.
#[test]
fn two_plans_never_allocate_memory_twice() {
    let runtime = story_runtime();
    let mut checked = 0;
    for seed in 0..if cfg!(debug_assertions) { 7 } else { 200 } {
        let script = script::parse_story_script(&two_drains_script(seed)).expect("the script can be read");
        let mut runner = StoryRunner::new(&script, CrashInjector::never_crashing()).expect("the scene can be set");
        for secs in 9..60 {
            let result = runtime.block_on(runner.run_until(&StoryEnd::At(Duration::from_secs(secs))));
            result.unwrap_or_else(|why| panic!("seed {seed}: {why}"));
            let snapshot = runner.reconciler.subscribe_snapshots().borrow().clone();
            let Seen::Known { value: cluster, .. } = &snapshot.observed.pve.first else { continue };
            let cases = &snapshot.state.cases;
            let waiting = cases.iter().any(|case| has_pending_moves(case, cluster));
            if waiting && cases.iter().filter(|c| matches!(c.phase, Phase::Draining { .. })).count() == 2 {
                let over = overfull_nodes(cases, cluster, &runner.rules.packing);
                assert!(over.is_empty(), "seed {seed}, {secs} s: {over:?}");
                checked += 1;
                break;
            }
        }
    }
    assert!(checked > 3, "only {checked} clusters were drained side by side: nothing was shown");
}

/// Whether the case is draining and some of its planned guests are still on the node.
fn has_pending_moves(case: &Case, cluster: &ClusterSnapshot) -> bool {
    matches!(&case.phase, Phase::Draining { clearance, .. }
        if clearance.plan().moves.iter().any(|m| cluster.guests[&m.guest].node == case.node))
}

/// The nodes that cannot hold their current and planned guests, with their (negative) free memory in MiB.
fn overfull_nodes(cases: &[Case], cluster: &ClusterSnapshot, packing: &PackingRules) -> BTreeMap<NodeName, i128> {
    let mut at: BTreeMap<GuestId, &NodeName> = cluster.guests.iter().map(|(id, g)| (*id, &g.node)).collect();
    for case in cases {
        let Phase::Draining { clearance, .. } = &case.phase else { continue };
        for step in &clearance.plan().moves {
            let home = step.from.as_ref().unwrap_or(&case.node);
            if at[&step.guest] == home {
                at.insert(step.guest, &step.to);
            }
        }
    }
    let left = |node: &NodeName| -> i128 {
        let capacity = cluster.nodes[node].capacity.expect("the world shows it").memory;
        let costs = at.iter().filter(|(_, there)| **there == node).map(|(id, _)| {
            let memory = cluster.guests[id].memory;
            memory + packing.guest_overhead + memory / 100 * u64::from(packing.guest_overhead_percent)
        });
        i128::from(capacity) - i128::from(packing.node_reserve) - i128::from(costs.sum::<u64>())
    };
    let nodes = cluster.nodes.keys().filter(|node| cases.iter().all(|case| &case.node != *node));
    nodes.map(|node| (node.clone(), left(node) >> 20)).filter(|(_, left)| *left < 0).collect()
}
