//! The program gives the same verdict with and without the service, and reports what an aborted case still waits for.

use pitlane::model::time::Time;
use pitlane::sim::SimCluster;

use crate::end_to_end::site::{MANUAL_POLICY, QUICK_CONFIG, TestSite};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_node_that_is_handed_over_counts_everywhere_until_hands_are_off() {
    let mut site = TestSite::new(SimCluster::builder(5).starting_at(Time::now()).build(), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    site.start_service().await;
    let drained = site.run_cli("alice", &["drain", "pve1", "--yes", "--wait"]).await;
    assert_eq!(drained.code, 0, "{}{}", drained.out, drained.err);

    // Without HA and Ceph, only the store shows that pve1 is out.
    for args in [&["check", "pve2"][..], &["check", "pve2", "--standalone"]] {
        let output = site.run_cli("alice", args).await;
        assert!(
            output.code == 3 && output.out.contains("pve1 is in maintenance (case 1)"),
            "{args:?}: {}{}",
            output.out,
            output.err
        );
    }

    // The node itself passes the checks, but a YES would read as if it were in service.
    for options in [&[][..], &["--standalone"]] {
        let one = site.run_cli("alice", &[&["check", "pve1"], options].concat()).await;
        assert!(one.out.starts_with("pve1 is already in maintenance, in case 1."), "{options:?}: {one:?}");

        let all = site.run_cli("alice", &[&["check"], options].concat()).await;
        let is_listed_as_out = all.out.lines().any(|line| line.starts_with("pve1") && line.contains("OUT"));
        assert!(is_listed_as_out, "{options:?}: {all:?}");
    }

    let plan = site.run_cli("alice", &["plan", "pve2"]).await;
    assert!(
        plan.out.contains("It cannot begin now") && plan.out.contains("- pve1 is in maintenance (case 1)"),
        "{}",
        plan.out
    );

    let aborted = site.run_cli("alice", &["abort", "pve1", "--reason", "not today"]).await;
    let says = |text: &str| aborted.out.contains(text);
    assert!(aborted.code == 0 && says("nothing is undone") && !says("by itself"), "{aborted:?}");
    assert!(aborted.out.ends_with("pitlane cancel pve1 --hands-off\n"), "{aborted:?}");
    let left = site.run_cli("alice", &["done", "1", "--hands-off"]).await;
    assert!(left.code == 0 && left.out.starts_with("Accepted: case 1.\nCase 1: "), "{left:?}");
    assert!(!left.out.contains("--hands-off"), "{left:?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run timed"]
async fn a_node_that_is_off_for_its_maintenance_gets_no_advice_for_a_failure() {
    let site = TestSite::new(SimCluster::builder(5).starting_at(Time::now()).build(), 1.0).await;
    site.write_file("policies/manual.yaml", MANUAL_POLICY);
    site.write_config(&format!("mode: approve\n{QUICK_CONFIG}ceph: {{setup: none}}\n"));
    let drained = site.run_cli("alice", &["drain", "pve1", "--yes", "--standalone"]).await;
    assert_eq!(drained.code, 0, "{drained:?}");
    site.world.lock().expect("no panic").human_switches_node_off(&"pve1".into());

    let output = site.run_cli("alice", &["check", "pve1", "--standalone"]).await;

    assert_ne!(output.code, 0, "{output:?}");
    assert_eq!(output.out, "pve1 is already in maintenance, in case 1, and is offline. See pitlane show 1\n");
}
