//! The program gives the same verdict with and without the service, and reports what a cancelled case still waits for.

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;

use crate::end_to_end::site::{EVENT_TIMEOUT, MANUAL_POLICY, QUICK_CONFIG, TestSite};
use crate::terminal::Terminal;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_node_that_is_handed_over_counts_everywhere_until_hands_are_off() {
    let mut site = TestSite::new(SimCluster::builder(5).starting_at(Time::now()).build(), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    site.start_service().await;
    let drained = site.run_cli("alice", &["drain", "pve1", "--yes", "--wait"]).await;
    assert_eq!(drained.code, 0, "{}{}", drained.out, drained.err);

    assert_first_node_counts_as_out(&site).await;
    site.kill_service().await;
    assert_first_node_counts_as_out(&site).await;
    site.start_service().await;

    let plan = site.run_cli("alice", &["drain", "pve2", "--dry-run"]).await;
    assert!(
        plan.out.contains("It cannot begin now") && plan.out.contains("- pve1 is in maintenance (case 1)"),
        "{}",
        plan.out
    );

    let mut cancel = Terminal::start(&site, "cancel pve1");
    cancel.answer("Is anybody working on pve1? [y/n]", "y").await;
    let cancelled = cancel.wait_for_end().await;
    cancelled.assert_ends(5, &["nothing is undone", "pitlane cancel pve1 --hands-off"]);
    assert!(!cancelled.shown.contains("by itself"), "{}", cancelled.shown);

    let shown = site.run_cli("alice", &["show", "pve1"]).await;
    assert!(shown.out.contains("nothing is undone"), "{shown:?}");
    assert!(shown.out.ends_with("pitlane cancel pve1 --hands-off\n"), "{shown:?}");

    let left = site.run_cli("alice", &["cancel", "1", "--hands-off"]).await;
    assert!(left.code == 0 && left.out.starts_with("Accepted: case 1.\n"), "{left:?}");
    site.wait_for_phase(1, "closed", EVENT_TIMEOUT).await;
}

async fn assert_first_node_counts_as_out(site: &TestSite) {
    // Without HA and Ceph, only the store shows that pve1 is out.
    let other = site.run_cli("alice", &["check", "pve2"]).await;
    assert!(other.code == 3 && other.out.contains("pve1 is in maintenance (case 1)"), "{other:?}");

    // The node itself passes the checks, but a YES would read as if it were in service.
    let one = site.run_cli("alice", &["check", "pve1"]).await;
    assert!(one.out.starts_with("pve1 is already in maintenance, in case 1."), "{one:?}");

    let all = site.run_cli("alice", &["check"]).await;
    assert!(all.out.lines().any(|line| line.starts_with("pve1") && line.contains("OUT")), "{all:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_node_that_is_off_for_its_maintenance_gets_no_advice_for_a_failure() {
    let site = TestSite::new(SimCluster::builder(5).starting_at(Time::now()).build(), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    let drained = site.run_cli("alice", &["drain", "pve1", "--yes"]).await;
    assert_eq!(drained.code, 0, "{drained:?}");
    site.world.lock().expect("no panic").human_switches_node_off(&"pve1".into());

    let output = site.run_cli("alice", &["check", "pve1"]).await;

    assert_ne!(output.code, 0, "{output:?}");
    assert_eq!(output.out, "pve1 is already in maintenance, in case 1, and is offline. See pitlane show 1\n");
}
