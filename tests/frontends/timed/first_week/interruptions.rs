//! A drain without the service can be stopped at any moment: by Ctrl-C, or by a second command.

use super::homelab::{Equipment, Homelab};
use super::table::check_rows;

#[derive(Clone, Copy, Debug)]
enum Interruption {
    CtrlC,
    Pause,
    Cancel,
    DrainOfAnotherNode,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_drain_without_the_service_can_be_interrupted() {
    use Interruption::*;
    check_rows([CtrlC, Pause, Cancel, DrainOfAnotherNode], async |interruption| match interruption {
        CtrlC => ctrl_c_says_what_is_set_and_the_same_command_goes_on().await,
        Pause => pause_reaches_the_running_command().await,
        Cancel => cancel_takes_over_from_the_running_command().await,
        DrainOfAnotherNode => a_command_moves_only_the_guests_of_its_node().await,
    })
    .await;
}

async fn ctrl_c_says_what_is_set_and_the_same_command_goes_on() {
    let lab = Homelab::new(Equipment::Ceph).await;
    let mut drain = lab.begin_slow_drain().await;
    // The command has seen the migration when its log names the guest.
    drain.wait_for_match(r"\d\d:\d\d:\d\d[^\n]*301").await;
    drain.press_ctrl_c().await;
    let interrupted = drain.wait_for_end().await;
    assert_eq!(interrupted.code, 130, "{}", interrupted.shown);
    let (_, last_words) = interrupted.shown.split_once("interrupted").expect("it says so");
    for words in ["noout", "Still moving", "301", "pitlane drain pve3", "pitlane cancel pve3"] {
        assert!(last_words.contains(words), "{words}: not in\n{last_words}");
    }

    lab.speed_up_migrations();
    // It needs no second approval.
    lab.start_at_terminal("drain pve3").wait_for_end().await.assert_ends(0, &["Safe to power off"]);
}

async fn pause_reaches_the_running_command() {
    let lab = Homelab::new(Equipment::Plain).await;
    let mut drain = lab.begin_slow_drain().await;
    lab.run_ok("pause").await;
    let actions = lab.count_actions();
    lab.speed_up_migrations();
    drain.wait_for("pitlane resume").await;
    lab.wait_for_cluster("the migrations have ended", |world| !world.has_running_task()).await;
    assert_eq!(lab.count_actions(), actions);

    lab.run_ok("resume").await;
    drain.wait_for_end().await.assert_ends(0, &["Safe to power off"]);
}

async fn cancel_takes_over_from_the_running_command() {
    let lab = Homelab::new(Equipment::Ceph).await;
    let drain = lab.begin_slow_drain().await;
    let mut cancel = lab.start_at_terminal("cancel pve3");
    cancel.answer("[y/N]", "y").await;
    drain.wait_for_end().await.assert_ends(1, &["not drained"]);
    lab.speed_up_migrations();
    cancel.wait_for_end().await.assert_ends(0, &[]);
    lab.assert_nothing_is_left().await;
}

async fn a_command_moves_only_the_guests_of_its_node() {
    let mut lab = Homelab::new(Equipment::Plain).await;
    // This leaves an approved case of pve3 that only waits for somebody to run the loop.
    lab.start_service().await;
    lab.run_ok("pause").await;
    lab.run_ok("drain pve3 --yes --when-clear").await;
    lab.kill_service().await;
    lab.run_ok("resume").await;

    let other = lab.run("drain pve1 --yes --when-clear --timeout 10s").await;
    assert!(other.err.contains("of pve3 is open too"), "{other:?}");
    let displaced = lab.site.displaced_guests();
    assert!(displaced.keys().all(|guest| guest.0 == 101), "{displaced:?}");
}
