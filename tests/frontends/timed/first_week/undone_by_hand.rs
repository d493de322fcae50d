//! A drain that a person has undone by hand stays undone, and blocks no later drain.

use pitlane::model::ids::{GuestId, HostName};
use pitlane::model::on_off::OnOff;

use super::homelab::{Equipment, Homelab};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn nothing_is_set_again_and_one_done_closes_the_case() {
    let lab = Homelab::new(Equipment::Ceph).await;
    lab.drain().await;
    let actions = lab.count_actions();
    let refused = lab.run("drain pve1 --yes").await;
    assert!(refused.code == 3 && refused.out.contains("pve3"), "{refused:?}");

    let owed = lab.run("owed").await;
    assert!(owed.out.contains("ceph osd unset-group noout pve3"), "{owed:?}");
    lab.world().human_sets_noout(&HostName::from("pve3"), OnOff::Off);
    for guest in [301, 302, 303] {
        lab.world().move_guest_config(GuestId(guest), &"pve3".into());
    }
    lab.run("drain pve1").await;
    let repeated = lab.run("drain pve3 --yes").await;
    assert!(repeated.code == 3 && repeated.err.contains("not safe to power off"), "{repeated:?}");
    lab.run_and_agree("done pve3").await.assert_ends(0, &[]);
    assert_eq!(lab.count_actions(), actions);
    assert!(!lab.has_noout());
    assert_eq!(lab.read_json("show 1").await["case"]["phase"]["phase"], "closed");
    lab.run_ok("check pve1").await;
}
