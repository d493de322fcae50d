//! `drain --shut-down` and `done --leave-guests`, as a person types them.

use pitlane::model::ids::GuestId;

use super::homelab::{Equipment, Homelab};
use super::table::check_rows;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_no_offers_the_shutdown_that_cures_it() {
    check_rows([false, true], async |has_service| {
        let mut lab = Homelab::new(Equipment::Plain).await;
        lab.pin_guest();
        lab.world().safety.may_shut_down.insert(GuestId(301));
        if has_service {
            lab.start_service().await;
        }

        lab.run_and_agree("check pve3").await.assert_ends(3, &["pitlane drain pve3 --shut-down 301"]);
        lab.run_and_agree("drain pve3").await.assert_ends(3, &["pitlane drain pve3 --shut-down 301"]);
        let mistyped = lab.run_and_agree("drain pve3 --shut-down 201").await;
        assert!(mistyped.code != 0 && mistyped.shown.contains("301, 302 and 303"), "{}", mistyped.shown);
        assert_eq!(lab.count_actions(), 0);

        lab.run_and_agree("drain pve3 --shut-down 301")
            .await
            .assert_ends(0, &["is shut down", "\"Start at boot\" off for guest 301", "Safe to power off"]);
        lab.run_and_agree("done pve3").await.assert_ends(0, &["(vm301) runs again", "back in service"]);
        assert!(lab.run_ok("report 1").await.out.contains("- moved back: 2, not moved back: 0"));
        lab.assert_nothing_is_left().await;
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn leaving_the_guests_names_those_that_ha_moves_back() {
    let lab = Homelab::new(Equipment::Full).await;
    lab.drain().await;

    let done = lab.run_and_agree("done pve3 --leave-guests").await;
    done.assert_ends(0, &["HA moves guest 303 back to pve3 by itself", "back in service"]);
    let is_home = |guest| lab.world().guests[&GuestId(guest)].node.as_str() == "pve3";
    assert_eq!([301, 302, 303].map(is_home), [false, false, true]);
    assert!(!lab.has_noout());
}
