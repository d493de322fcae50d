//! Measures the planner on each public instance (reading, placing, scheduling and checking), and the cost of planning
//! for a large live cluster within a turn.

mod rules;
mod wrong_forecasts;

use std::hint::black_box;

use criterion::{Criterion, criterion_group, criterion_main};
use pitlane::config::planning::parse_planner_instance;
use pitlane::decide;
use pitlane::model::observation::Observed;
use pitlane::model::observed::VlanSet;
use pitlane::model::state::StoredState;
use pitlane::planner::{PlannerOptions, SearchEffort, plan_moves};
use pitlane::ports::PvePort;
use pitlane::sim::world::GIB;
use pitlane::sim::world::node_changes::SimInterfaceChange;
use pitlane::sim::{SimCluster, SimulatedPorts};

const INSTANCE_NAMES: [&str; 6] =
    ["p1-n3-u50", "p2-n8-u70", "p3-n32-u70", "p4-n100-u85", "p5-n8-tight", "p6-n8-return"];

fn bench_public_instances(criterion: &mut Criterion) {
    let mut group = criterion.benchmark_group("planner");
    group.sample_size(10);
    for name in INSTANCE_NAMES {
        let path = format!("{}/tests/data/planner/{name}.json", env!("CARGO_MANIFEST_DIR"));
        let text = std::fs::read_to_string(&path).expect(&path);
        group.bench_function(format!("{name}, read"), |b| {
            b.iter(|| parse_planner_instance(black_box(&text), name).expect("a good file"));
        });
        let inst = parse_planner_instance(&text, name).expect("a good file");
        wrong_forecasts::print_replays(&inst);
        for (word, effort) in [("full", SearchEffort::Full), ("quick", SearchEffort::Quick)] {
            let wishes = PlannerOptions { effort, ..PlannerOptions::default() };
            group.bench_function(format!("{name}, {word}"), |b| {
                b.iter(|| plan_moves(black_box(&inst), &wishes).expect("a plan"));
            });
        }
    }
    group.finish();
}

/// Measures the time from observation to verdict and plan, for draining one of 100 nodes with 8,000 guests in total.
fn bench_live_cluster(criterion: &mut Criterion) {
    let mut builder = SimCluster::builder(100).with_node_memory_gib(512);
    for id in 0..8_000 {
        let node = format!("pve{}", id % 100 + 1);
        builder = builder.with_guest(1_000 + id, &node, |guest| {
            guest.memory = (1 + u64::from(id % 7)) * GIB;
            guest.cpu = Some(if id % 3 == 1 { "host" } else { "x86-64-v3" }.to_owned());
            guest.bridge = Some(format!("vmbr{}", 1 + id % 3));
            guest.hardware.card.tag = Some(100 + (id % 900) as u16);
            if id % 11 == 1 {
                guest.hardware.card.trunks = VlanSet::parse("2-4094").expect("VLANs");
            }
        });
    }
    let mut world = builder.build();
    for node in world.nodes.values_mut() {
        // A server's processor lists about 150 flags.
        node.machine.flags.extend((0..120).map(|number| format!("feature{number}")));
        for bridge in ["vmbr1", "vmbr2", "vmbr3"] {
            node.network.apply_change(bridge, &SimInterfaceChange::CreateBondedBridge);
        }
    }
    let ports = SimulatedPorts::new(world);
    let node = "pve2".into();
    let requested = [node].into();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    let pve = runtime.block_on(ports.observe_cluster(&requested, &Default::default(), &requested));
    let survey = ports.lock_cluster().survey_node(&"pve2".into());
    let surveys = [("pve2".into(), survey)].into();
    let seen = Observed { pve, surveys, ..Observed::empty_at(ports.lock_cluster().now) };
    let rules = rules::bench_rules();
    let mut group = criterion.benchmark_group("live");
    group.sample_size(10);
    for node in requested {
        let judged = || {
            decide::verdict_and_plan_for_node(
                black_box(&node),
                &Default::default(),
                &StoredState::default(),
                &seen,
                &rules,
            )
            .expect("a policy")
        };
        assert_eq!(judged().plan.expect("a plan").moves.len(), 80, "every guest of the node has a place");
        group.bench_function("100 nodes, 8000 guests", |b| b.iter(judged));
    }
    group.finish();
}

criterion_group!(benches, bench_public_instances, bench_live_cluster);
criterion_main!(benches);
