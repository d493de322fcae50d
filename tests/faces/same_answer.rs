//! The real program says the same with and without the service, and says what a case that is called off still waits for.

use pitlane::model::time::Time;
use pitlane::sim::World;

use crate::end_to_end::site::{MANUAL, QUICK, Site};

#[tokio::test(flavor = "multi_thread")]
async fn a_node_that_is_handed_over_counts_everywhere_until_hands_are_off() {
    let mut site = Site::open(World::builder(5).at(Time::now()).build(), 1.0).await;
    site.put("policies/manual.yaml", MANUAL);
    site.configure(&format!("mode: approve\n{QUICK}ceph: {{setup: none}}\n"));
    site.start().await;
    let drained = site.said("alice", &["drain", "pve1", "--yes", "--wait"]).await;
    assert_eq!(drained.code, 0, "{}{}", drained.out, drained.err);

    // Without HA and Ceph, only the store shows that pve1 is out.
    for words in [&["check", "pve2"][..], &["check", "pve2", "--standalone"]] {
        let said = site.said("alice", words).await;
        assert!(
            said.code == 3 && said.out.contains("already out: pve1"),
            "{words:?}: {}{}",
            said.out,
            said.err
        );
    }

    let plan = site.said("alice", &["plan", "pve2"]).await;
    assert!(
        plan.out.contains("It cannot begin now") && plan.out.contains("- already out: pve1"),
        "{}",
        plan.out
    );

    let aborted = site.said("alice", &["abort", "pve1", "--reason", "not today"]).await;
    let expected = "Accepted: case 1.\n\
        Not everything goes back yet: called off; the technician has to leave the machine first.\n\
        To do: pitlane done 1 --hands-off when nobody works on the machine.\n";
    assert_eq!((aborted.code, aborted.out.as_str()), (0, expected), "{}", aborted.err);
    let left = site.said("alice", &["done", "1", "--hands-off"]).await;
    assert_eq!((left.code, left.out.as_str()), (0, "Accepted: case 1.\n"), "{}", left.err);
}
