//! A new user can ask whether a node may leave the cluster with four lines of configuration and no running service.

use pitlane::model::ids::GuestId;

use super::site::{TestSite, small_cluster};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
async fn four_lines_of_configuration_are_enough_for_a_verdict() {
    let site = TestSite::new(small_cluster(1), 1.0).await;
    // Simulated members share one address and differ by port, so all are listed. A real cluster needs only one
    // endpoint.
    site.write_file("pitlane.yaml", &site.proxmox_section());
    let all = site.run_cli("nobody", &["check", "--standalone"]).await;
    assert_eq!((all.code, all.err.as_str()), (0, ""), "{}", all.out);
    for node in ["pve1", "pve2", "pve3"] {
        assert!(all.out.lines().any(|line| line.starts_with(node) && line.contains("YES")), "{}", all.out);
    }
    let one = site.run_cli("nobody", &["check", "pve1", "--standalone"]).await;
    assert!(one.code == 0 && one.out.starts_with("YES, pve1 may leave now."), "{}{}", one.out, one.err);
    assert!(one.out.contains("pitlane check pve1 --all --standalone"), "{}", one.out);
    assert!(!site.path("state").exists(), "it leaves nothing behind");
    let none = site.run_cli("nobody", &["check", "PVE1", "--standalone"]).await;
    assert!(none.code == 2 && none.err.contains("the nodes are pve1, pve2 and pve3"), "{}{}", none.out, none.err);

    // A refusal is reported in standalone mode too.
    site.world.lock().expect("no panic").guests.get_mut(&GuestId(101)).expect("it is there").lock =
        Some("backup".to_owned());
    let all = site.run_cli("nobody", &["check", "--standalone"]).await;
    assert_eq!(all.code, 3, "{}{}", all.out, all.err);
    let no: Vec<&str> = all.out.lines().filter(|line| line.contains("NO")).collect();
    assert!(matches!(no.as_slice(), [line] if line.starts_with("pve1") && line.contains("101")), "{}", all.out);

    // A service that is named by its URL has to answer.
    let without = site.run_cli("alice", &["check", "pve1", "--url", &site.url]).await;
    assert!(without.code == 4 && without.err.contains("does not answer"), "{}", without.err);
}
