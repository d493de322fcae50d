//! Memory errors: one uncorrectable error drains the node, while corrected errors count only above a rate.

use std::time::Duration;

use pitlane::sim::SimCluster;

use super::{AlarmChain, count_guests_on};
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
async fn long_lost_data_drains_and_corrected_errors_count_by_their_rate() {
    let chain = AlarmChain::start(test_cluster(), &[], |_, _| "ceph: {setup: none}\n".to_owned()).await;
    // An occasional corrected error is normal. The rule does not fire, so the test can only let time pass.
    chain.run_lab_command("ecc", &["pve3", "ce", "--count", "2"]);
    chain.run_lab_command("ecc", &["pve1", "ue"]);
    let one = chain.wait_for_case("pve1").await;
    chain.site.wait_for_phase(one, "handed-over", EVENT_TIMEOUT).await;
    assert_eq!(count_guests_on(&chain.site, "pve1"), 0);
    let alone =
        async || assert_eq!(chain.case_phases().await, ["handed-over"], "two corrected errors are nobody's case");
    chain.assert_throughout(Duration::from_secs(4), alone).await;

    // Many corrected errors within a minute open a case, which waits for the first one.
    chain.run_lab_command("ecc", &["pve3", "ce", "--count", "40"]);
    let three = chain.wait_for_case("pve3").await;
    let waits = chain.await_wait_reason(three, "nodes-out").await;
    assert_eq!(waits["policy"], "ecc-correctable", "{waits}");

    // The work is reported done, but the error counter was not reset: the machine was never switched off, so no memory
    // was replaced.
    chain.report_done(one, "reseated").await;
    let case = chain.await_wait_reason(one, "the alert fires").await;
    assert_eq!(case["phase"]["phase"], "proving", "{case}");
    chain.run_lab_command("ecc", &["pve1", "ok"]);
    chain.site.wait_for_phase(one, "closed", EVENT_TIMEOUT * 2).await;
    assert_eq!(chain.site.api.safety_violation(), None);
}
