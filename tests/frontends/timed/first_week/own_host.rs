//! The drain of the node on which pitlane itself runs, in a VM or directly.

use super::homelab::{Equipment, Homelab};
use super::table::check_rows;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn the_own_node_is_handed_over_with_the_undo_commands_and_returns_after_its_reboot() {
    check_rows([false, true], async |has_service| {
        let mut lab = Homelab::new(Equipment::Ceph).await;
        declare_own_location(&lab, "node: pve3");
        if has_service {
            lab.start_service().await;
        }

        let phrases = ["nothing watches", "Safe to power off", "ceph osd unset-group noout pve3", "/qemu/301/migrate"];
        lab.run_and_agree("drain pve3").await.assert_ends(0, &phrases);
        assert!(lab.run_ok("show pve3").await.out.contains("ceph osd unset-group noout pve3"));

        if has_service {
            lab.kill_service().await;
        }
        lab.world().human_switches_node_off(&"pve3".into());
        lab.world().node_boots(&"pve3".into());
        if has_service {
            lab.start_service().await;
        }

        lab.run_and_agree("done pve3").await.assert_ends(0, &["back in service"]);
        lab.assert_nothing_is_left().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_shutdown_of_the_own_vm_is_neither_offered_nor_accepted() {
    let pinned = Homelab::new(Equipment::Plain).await;
    declare_own_location(&pinned, "vmid: 301");
    pinned.pin_guest();

    let refused = pinned.run_and_agree("drain pve3").await;
    assert!(refused.code == 3 && !refused.shown.contains("--shut-down"), "{}", refused.shown);
    pinned.run_and_agree("drain pve3 --shut-down 301").await.assert_ends(3, &["pitlane itself runs in it"]);
    assert_eq!(pinned.count_actions(), 0);

    let failing = Homelab::new(Equipment::Plain).await;
    declare_own_location(&failing, "vmid: 301");
    failing.drain_until_migration_fails().await;

    let shown = failing.run_ok("show pve3").await.out;
    assert!(shown.contains("pitlane retry") && !shown.contains("--shut-down"), "{shown}");
}

fn declare_own_location(lab: &Homelab, location: &str) {
    let config = std::fs::read_to_string(lab.site.path("pitlane.yaml")).expect("the lab has written it");
    lab.site.write_file("pitlane.yaml", &config.replace("outside: true", location));
}
