//! A removed power supply raises no alarm and its sensor reads as good. Only the inventory shows that it is missing.

use pitlane::sim::SimCluster;

use super::AlarmChain;
use crate::end_to_end::lab::LabEnvironment;
use crate::end_to_end::site::{EVENT_TIMEOUT, TestSite};

const NODES: [&str; 3] = ["pve1", "pve2", "pve3"];

fn test_cluster() -> SimCluster {
    SimCluster::builder(3)
        .starting_at(pitlane::model::time::Time::now())
        .with_vm(101, "pve1")
        .with_vm(201, "pve2")
        .with_vm(301, "pve3")
        .build()
}

/// Configuration that lets pitlane query the lab's BMCs directly.
fn bmc_config(site: &TestSite, lab: &LabEnvironment) -> String {
    site.write_file("bmc-password", &lab.get_fact("password"));
    let board = |node: &str| {
        let address = lab.facts["bmc"][node].as_str().expect("an address");
        let user = lab.get_fact("user");
        format!(
            "    {node}: {{ipmi: \"{address}\", user: {user}, password_file: bmc-password, workarounds: [opensesspriv]}}\n"
        )
    };
    format!("ceph: {{setup: none}}\nbmc:\n  nodes:\n{}", NODES.map(board).concat())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "long: tests/run long_end_to_end"]
async fn long_a_supply_that_was_pulled_out_is_not_repaired() {
    let chain = AlarmChain::start(test_cluster(), &[], bmc_config).await;
    chain.run_lab_command("psu", &["pve1", "1", "failed"]);
    let case = chain.wait_for_case("pve1").await;
    chain.site.wait_for_phase(case, "handed-over", EVENT_TIMEOUT * 2).await;

    // Once the supply is removed, the alarm resolves and every sensor reads as good.
    chain.run_lab_command("psu", &["pve1", "1", "absent"]);
    let firing = async || chain.count_firing("psu").await;
    chain.site.wait_until("the alarm is resolved", EVENT_TIMEOUT, firing, |alerts| *alerts == Some(0)).await;
    chain.report_done(case, "took it out").await;
    let waits = chain.await_wait_reason_within(case, "power supply", EVENT_TIMEOUT * 3).await;
    assert_eq!(waits["phase"]["phase"], "proving", "{waits}");
    assert!(waits["wait"].to_string().contains("inventory"), "the alarm and the sensor are content: {waits}");

    // Insert a new supply; the journal must record its different serial number.
    chain.run_lab_command("psu", &["pve1", "1", "ok", "--serial", "NEW-PS-77"]);
    chain.site.wait_for_phase(case, "closed", EVENT_TIMEOUT * 4).await;
    let journal = chain.site.case_journal(case).await;
    assert!(journal.contains("NEW-PS-77"), "{journal}");
    chain.assert_all_restored().await;
}
