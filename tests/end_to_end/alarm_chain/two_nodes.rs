//! Two nodes break at once: one is drained and repaired while the other waits, then the other follows.

use pitlane::sim::SimCluster;
use serde_json::Value;

use super::{AlarmChain, count_guests_on};
use crate::end_to_end::site::EVENT_TIMEOUT;

fn test_cluster() -> SimCluster {
    SimCluster::builder(3)
        .starting_at(pitlane::model::time::Time::now())
        .with_vm(101, "pve1")
        .with_container(102, "pve1")
        .with_vm(201, "pve2")
        .with_vm(301, "pve3")
        .with_vm(302, "pve3")
        .build()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_two_broken_nodes_are_repaired_one_after_the_other() {
    let chain = AlarmChain::start(test_cluster(), &[], |_, _| "ceph: {setup: none}\n".to_owned()).await;
    chain.run_lab_command("fan", &["pve1", "3", "0"]);
    chain.run_lab_command("fan", &["pve3", "1", "0"]);
    let one = chain.wait_for_case("pve1").await;
    let three = chain.wait_for_case("pve3").await;
    let first = chain
        .site
        .wait_until("one of them drains", EVENT_TIMEOUT, async || case_with_node_out(&chain).await, Option::is_some)
        .await;
    let first = first.expect("just seen");
    let (second, node, fan, other, other_fan) =
        if first == one { (three, "pve1", "3", "pve3", "1") } else { (one, "pve3", "1", "pve1", "3") };
    chain.site.wait_for_phase(first, "handed-over", EVENT_TIMEOUT).await;
    let waits = chain.await_wait_reason(second, "nodes-out").await;
    assert_eq!(waits["phase"]["phase"], "preparing", "{waits}");
    assert!(waits["wait"].to_string().contains(node), "it says who is out: {waits}");
    assert_eq!(count_guests_on(&chain.site, node), 0);
    assert!(count_guests_on(&chain.site, other) >= 2, "nobody left the one that waits");

    // The second drain must not start until the first case is closed.
    chain.run_lab_command("fan", &[node, fan, "8000"]);
    chain.report_done(first, "new fan").await;
    let closed = async || {
        case_with_node_out(&chain).await;
        chain.fetch_case(first).await
    };
    let so = |case: &Option<Value>| case.as_ref().is_some_and(|case| case["phase"]["phase"] == "closed");
    chain.site.wait_until("the first is home again", EVENT_TIMEOUT * 2, closed, so).await;

    chain.site.wait_for_phase(second, "handed-over", EVENT_TIMEOUT).await;
    assert_eq!(count_guests_on(&chain.site, other), 0);
    chain.run_lab_command("fan", &[other, other_fan, "8000"]);
    chain.report_done(second, "new fan").await;
    chain.site.wait_for_phase(second, "closed", EVENT_TIMEOUT * 2).await;
    let orders: Vec<String> = chain.site.work_orders().into_iter().map(|(_, state)| state).collect();
    assert_eq!(orders, ["closed", "closed"]);
    chain.assert_all_restored().await;
}

/// The id of the case whose node is out of service, if any.
///
/// # Panics
/// If two nodes are out at once.
async fn case_with_node_out(chain: &AlarmChain) -> Option<u64> {
    let cases = chain.site.api_get("/api/v1/cases").await?;
    let holds = |case: &&Value| {
        ["draining", "handed-over", "proving", "giving-back"].contains(&case["phase"].as_str().unwrap_or_default())
    };
    let holders: Vec<u64> = cases.as_array()?.iter().filter(holds).filter_map(|case| case["id"].as_u64()).collect();
    assert!(holders.len() <= 1, "two nodes are out: {cases}");
    holders.first().copied()
}
