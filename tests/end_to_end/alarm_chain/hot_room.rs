//! The server room is hot, and every node reports it at once. Moving guests would not help, so pitlane pages a person
//! and drains no node.

use std::time::Duration;

use pitlane::sim::SimCluster;

use super::pager::MockPager;
use super::{AlarmChain, count_guests_on};
use crate::end_to_end::site::EVENT_TIMEOUT;

const NODES: [&str; 3] = ["pve1", "pve2", "pve3"];

fn test_cluster() -> SimCluster {
    SimCluster::builder(3)
        .starting_at(pitlane::model::time::Time::now())
        .with_vm(101, "pve1")
        .with_vm(201, "pve2")
        .with_vm(301, "pve3")
        .build()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_hot_room_calls_a_person_and_drains_nobody() {
    let pager = MockPager::start().await;
    let channel = format!(
        "ceph: {{setup: none}}\nnotify: {{channels: {{oncall: {{webhook: \"{}\"}}}}, page: [oncall]}}\n",
        pager.url
    );
    let chain = AlarmChain::start(test_cluster(), &[], |_, _| channel.clone()).await;
    for node in NODES {
        chain.run_lab_command("temp", &[node, "inlet", "45"]);
    }
    let pages = async || pager.received_pages();
    let all = |pages: &Vec<String>| !pages.is_empty();
    chain.site.wait_until("somebody is called", EVENT_TIMEOUT, pages, all).await;
    // The processors overheat too. The same alarm class on three nodes at once points to the room, not to three broken
    // nodes.
    for node in NODES {
        chain.run_lab_command("temp", &[node, "cpu1", "97"]);
    }
    let nobody = async || {
        for (node, guests) in NODES.into_iter().zip([1, 1, 1]) {
            assert_eq!(count_guests_on(&chain.site, node), guests, "nobody leaves {node}");
        }
        let phases = chain.case_phases().await;
        let begun = |phase: &String| ["draining", "handed-over"].contains(&phase.as_str());
        assert!(!phases.iter().any(begun), "{phases:?}");
    };
    chain.assert_throughout(Duration::from_secs(20), nobody).await;
    // After cooling down, any case that was opened closes as a false alarm.
    for node in NODES {
        chain.run_lab_command("temp", &[node, "inlet", "23"]);
        chain.run_lab_command("temp", &[node, "cpu1", "48"]);
    }
    let open = async || chain.case_phases().await;
    let closed = |phases: &Vec<String>| phases.iter().all(|phase| phase == "closed");
    chain.site.wait_until("no case is open", EVENT_TIMEOUT * 2, open, closed).await;
    // A page is sent once per episode, not once per turn.
    let pages = pager.received_pages();
    assert!(pages.len() <= NODES.len() * 2, "{pages:?}");
    assert_eq!(chain.site.work_orders(), []);
    chain.assert_all_restored().await;
}
