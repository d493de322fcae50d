//! When Prometheus dies, all its alerts resolve. No case may close as a false alarm or pass its proof until the part's
//! sensors can be read again.

use pitlane::sim::SimCluster;
use serde_json::json;

use super::{AlarmChain, CLEARS_AFTER, count_guests_on};
use crate::end_to_end::site::EVENT_TIMEOUT;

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
async fn long_a_dead_prometheus_closes_nothing() {
    let chain = AlarmChain::start(test_cluster(), &[], |_, _| "ceph: {setup: none}\n".to_owned()).await;
    chain.run_lab_command("fan", &["pve1", "2", "0"]);
    let one = chain.wait_for_case("pve1").await;
    chain.site.wait_for_phase(one, "handed-over", EVENT_TIMEOUT).await;
    // Open a second case, which must wait for the first.
    chain.run_lab_command("fan", &["pve3", "5", "0"]);
    let three = chain.wait_for_case("pve3").await;
    chain.await_wait_reason(three, "nodes-out").await;

    chain.run_lab_command("prometheus", &["kill"]);
    let firing = async || chain.count_firing("fan").await;
    chain.site.wait_until("every alert is resolved", EVENT_TIMEOUT, firing, |alerts| *alerts == Some(0)).await;
    chain.report_done(one, "looks fine").await;
    let case = chain.await_wait_reason(one, "sensors_ok").await;
    assert_eq!((&case["phase"]["phase"], &case["phase"]["good_since"]), (&json!("proving"), &json!(null)));
    // The alarms stay resolved for longer than `clears_after`, yet no case may close.
    let nothing = async || assert_eq!(chain.case_phases().await, ["proving", "preparing"]);
    chain.assert_throughout(CLEARS_AFTER * 2, nothing).await;
    assert_eq!(count_guests_on(&chain.site, "pve1"), 0, "nobody came home");

    // Prometheus returns while the fan is still stopped. The alarm fires again, although the work was reported done.
    chain.run_lab_command("prometheus", &["start"]);
    let case = chain.await_wait_reason(one, "the alert fires").await;
    assert_eq!(case["phase"]["good_since"], json!(null), "{case}");
    chain.run_lab_command("fan", &["pve1", "2", "8000"]);
    chain.site.wait_for_phase(one, "closed", EVENT_TIMEOUT * 2).await;
    chain.site.wait_for_phase(three, "handed-over", EVENT_TIMEOUT).await;
    chain.run_lab_command("fan", &["pve3", "5", "8000"]);
    chain.report_done(three, "new fan").await;
    chain.site.wait_for_phase(three, "closed", EVENT_TIMEOUT * 2).await;
    chain.assert_all_restored().await;
}
