//! A new user can ask whether a node may leave the cluster without a running service.

use pitlane::model::ids::GuestId;

use super::site::{TestSite, small_cluster};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn a_verdict_needs_no_service() {
    let site = TestSite::new(small_cluster(1), 1.0).await;
    site.write_config("ceph: {setup: none}\n");
    let all = site.run_cli("alice", &["check"]).await;
    assert_eq!((all.code, all.err.as_str()), (0, ""), "{}", all.out);
    for node in ["pve1", "pve2", "pve3"] {
        assert!(all.out.lines().any(|line| line.starts_with(node) && line.contains("YES")), "{}", all.out);
    }
    let one = site.run_cli("alice", &["check", "pve1"]).await;
    assert!(one.code == 0 && one.out.starts_with("YES, pve1 may leave now."), "{}{}", one.out, one.err);
    assert!(one.out.contains("pitlane check pve1 --all"), "{}", one.out);
    assert!(!site.path("state").exists(), "it leaves nothing behind");
    let none = site.run_cli("alice", &["check", "PVE1"]).await;
    assert!(none.code == 2 && none.err.contains("its nodes are pve1, pve2 and pve3"), "{}{}", none.out, none.err);

    site.world.lock().expect("no panic").guests.get_mut(&GuestId(101)).expect("it is there").lock =
        Some("backup".to_owned());
    let all = site.run_cli("alice", &["check"]).await;
    assert_eq!(all.code, 3, "{}{}", all.out, all.err);
    let no: Vec<&str> = all.out.lines().filter(|line| line.contains("NO")).collect();
    assert!(matches!(no.as_slice(), [line] if line.starts_with("pve1") && line.contains("101")), "{}", all.out);

    // A service that is named by its URL has to answer.
    let without = site.run_cli("alice", &["check", "pve1", "--url", &site.url]).await;
    assert!(without.code == 4 && without.err.contains("does not answer"), "{}", without.err);
}
