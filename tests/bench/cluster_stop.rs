//! Compares the stop of a large cluster with the least time that its start orders allow.

use std::collections::BTreeMap;

use pitlane_stories::harness::play_story;
use pitlane_stories::script::parse_story_script;

const NODES: u64 = 100;
const GUESTS: u64 = 1000;
const START_ORDERS: u64 = 5;
const ORDERED_AT_SECS: u64 = 10;
const RATIO_MAX: f64 = 1.2;

pub(crate) fn measure_cluster_stop() {
    let mut lines = vec![format!("nodes {NODES}"), "ceph 1".to_owned(), "cluster-stop allowed".to_owned()];
    let mut slowest_by_order: BTreeMap<u64, u64> = BTreeMap::new();
    for number in 0..GUESTS {
        let id = 1000 + number;
        let node = 1 + number % NODES;
        let ha = if number % 3 == 0 { " ha" } else { "" };
        // Every node has guests of every order. They take from 10 s to between one and two minutes.
        let order = 1 + number / NODES % START_ORDERS;
        let secs = 10 + number * 7 % (41 + 12 * order);

        lines.push(format!("vm {id} on pve{node}{ha}"));
        lines.push(format!("startup {id} order {order} takes {secs}"));
        let slowest = slowest_by_order.entry(order).or_default();
        *slowest = secs.max(*slowest);
    }
    lines.push(format!("at {ORDERED_AT_SECS}s ask cluster stop\nuntil cluster-stopped\nexpect did shutdown {GUESTS}"));

    let played = play_story(&parse_story_script(&lines.join("\n")).expect("a valid script")).expect("the stop ends");
    assert!(played.failures.is_empty(), "{:?}", played.failures);

    let least_secs: u64 = slowest_by_order.values().sum();
    let stop_secs = played.simulated.as_secs() - ORDERED_AT_SECS;
    let ratio = stop_secs as f64 / least_secs as f64;
    println!("| nodes | guests | start orders | sum of each order's slowest guest | the stop | ratio |");
    println!("|---|---|---|---|---|---|");
    println!("| {NODES} | {GUESTS} | {START_ORDERS} | {least_secs} s | {stop_secs} s | {ratio:.2} |");
    assert!(ratio <= RATIO_MAX, "the ratio may be at most {RATIO_MAX}");
}
