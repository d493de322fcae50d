//! `pitlane update start` and `update plan` without a file.

use super::homelab::{Equipment, Homelab};

const QUESTION: &str = "Update the nodes? [y/N]";

fn publish_package(lab: &Homelab, version: &str) {
    for node in lab.world().nodes.values_mut() {
        node.system.offer_package("tzdata", version);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn it_asks_once_and_the_same_command_follows_again() {
    let lab = Homelab::with_service(Equipment::Full).await;
    lab.start_at_terminal("update start").wait_for_end().await.assert_ends(0, &["No node has anything to install"]);
    publish_package(&lab, "2027a-1");

    let mut declined = lab.start_at_terminal("update start");
    declined.answer(QUESTION, "n").await;
    declined.wait_for_end().await.assert_ends(3, &["tzdata 2027a-1", "nothing was changed"]);
    assert_eq!(lab.read_json("update show").await, serde_json::json!([]));

    let mut update = lab.start_at_terminal("update start");
    update.answer(QUESTION, "y").await;
    update.wait_for("draining").await;
    update.press_ctrl_c().await;
    update.wait_for_end().await.assert_ends(130, &["continues; follow it: pitlane update start"]);
    let round = lab.read_json("update show upgrade").await.to_string();
    assert!(!round.contains("round-approval"), "nobody is asked for the approval a second time: {round}");

    let mut again = lab.start_at_terminal("update start");
    again.wait_for("under way already").await;
    lab.run_ok("cancel upgrade --yes").await;
    let again = again.wait_for_end().await;
    again.assert_ends(1, &["stopped"]);
    assert!(!again.shown.contains("[y/N]"), "{}", again.shown);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn its_plan_needs_no_file_either() {
    let lab = Homelab::with_service(Equipment::Full).await;
    publish_package(&lab, "2027a-1");

    let plan = lab.run_ok("update plan").await.out;
    assert!(plan.contains("tzdata 2027a-1") && plan.contains("Start it: pitlane update start\n"), "{plan}");
    let plan = lab.run_ok("update plan --leave-containers").await.out;
    assert!(plan.contains("Start it: pitlane update start --leave-containers\n"), "{plan}");
    assert_eq!(lab.read_json("update show").await, serde_json::json!([]));

    lab.run_ok("update start --leave-containers").await;
    assert_eq!(lab.read_json("update show upgrade").await["file"]["leave_containers"], true);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_yes_covers_only_the_packages_that_were_shown() {
    let lab = Homelab::with_service(Equipment::Full).await;
    publish_package(&lab, "2027a-1");

    let mut update = lab.start_at_terminal("update start");
    update.wait_for(QUESTION).await;
    publish_package(&lab, "2027b-1");
    update.type_line("y").await;
    update.answer("Approve this plan? [y/N]", "n").await;

    update.wait_for_end().await.assert_ends(3, &["The plan has changed.", "tzdata 2027b-1", "pitlane cancel upgrade"]);
    assert_eq!(lab.count_actions(), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn without_the_key_or_the_service_it_names_the_command_that_helps() {
    for (equipment, command) in
        [(Equipment::Plain, "--update-key"), (Equipment::Full, "systemctl enable --now pitlane")]
    {
        let refusal = Homelab::new(equipment).await.run("update start").await;
        assert!(refusal.code != 0 && refusal.err.contains(command), "{refusal:?}");
    }
}
