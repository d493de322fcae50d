//! The answer to "Drain NODE?" approves the plan that was shown, and nothing else moves a guest.

use pitlane::model::ids::GuestId;

use super::homelab::{Equipment, Homelab};
use super::table::check_rows;
use crate::end_to_end::site::{EVENT_TIMEOUT, free_port};

const QUESTION: &str = "Drain pve3? [y/N]";

async fn set_up_lab(has_service: bool) -> Homelab {
    if has_service { Homelab::with_service(Equipment::Plain).await } else { Homelab::new(Equipment::Plain).await }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_no_leaves_no_case_and_no_change() {
    check_rows([false, true], async |has_service| {
        let lab = set_up_lab(has_service).await;
        for (command, reply) in [("drain pve3", "n"), ("--drain pve3", "")] {
            let mut drain = lab.start_at_terminal(command);
            drain.answer(QUESTION, reply).await;
            drain.wait_for_end().await.assert_ends(3, &["not drained"]);
        }
        assert_ne!(lab.run("show 1").await.code, 0, "no case was ever opened");
        assert_eq!(lab.count_actions(), 0);
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn mode_observe_shows_the_plan_and_asks_nothing() {
    check_rows([false, true], async |has_service| {
        let lab = set_up_lab(has_service).await;
        lab.set_mode("observe").await;
        let drain = lab.run_and_agree("drain pve3").await;
        drain.assert_ends(5, &["301", "observe"]);
        assert!(!drain.shown.contains("[y/"), "{}", drain.shown);
        lab.assert_no_case_is_open().await;
        assert_eq!(lab.count_actions(), 0);
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_plan_that_changes_during_the_question_is_asked_for_again() {
    check_rows([false, true], async |has_service| {
        let lab = set_up_lab(has_service).await;
        let mut drain = lab.start_at_terminal("drain pve3");
        drain.wait_for(QUESTION).await;
        let container = lab.world().guests[&GuestId(302)].clone();
        lab.world().guests.insert(GuestId(399), container);
        // A check polls the cluster, so the service knows the new guest afterwards.
        assert!(lab.run_ok("check pve3").await.out.contains("399"));
        drain.type_line("y").await;
        drain.wait_for("399").await;
        drain.answer(QUESTION, "n").await;
        drain.wait_for_end().await.assert_ends(3, &["The plan has changed: guest 399 moves"]);
        lab.assert_no_case_is_open().await;
        assert_eq!(lab.count_actions(), 0);
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_yes_stands_if_no_guest_is_affected_more() {
    check_rows([false, true], async |has_service| {
        let lab = set_up_lab(has_service).await;
        let mut drain = lab.start_at_terminal("drain pve3");
        drain.wait_for(QUESTION).await;
        lab.world().guests.remove(&GuestId(303));
        assert!(!lab.run_ok("check pve3").await.out.contains("303"));

        drain.type_line("y").await;
        let drain = drain.wait_for_end().await;
        drain.assert_ends(0, &["Safe to power off"]);
        assert_eq!(drain.shown.matches(QUESTION).count(), 1, "{}", drain.shown);
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn without_a_terminal_and_without_yes_nothing_moves() {
    check_rows([false, true], async |has_service| {
        let lab = set_up_lab(has_service).await;
        let drain = lab.run("drain pve3").await;
        assert_eq!(drain.code, if has_service { 0 } else { 5 }, "{drain:?}");
        let said = drain.out + &drain.err;
        assert!(said.contains("pitlane approve") && !said.contains("[y/"), "{said}");
        assert_eq!(lab.read_json("show pve3").await["case"]["phase"]["phase"], "preparing");
        assert_eq!(lab.count_actions(), 0);
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_no_names_the_case_that_was_open_before() {
    let lab = Homelab::new(Equipment::Plain).await;
    assert_eq!(lab.run("drain pve3").await.code, 5);
    let mut drain = lab.start_at_terminal("drain pve3");
    drain.answer(QUESTION, "n").await;
    drain.wait_for_end().await.assert_ends(3, &["stays open", "pitlane cancel pve3"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_drain_at_a_terminal_sends_a_ticket_only_after_a_yes_and_a_script_always_does() {
    check_rows([(Some(""), false), (Some("y"), true), (None, true)], async |(reply, is_sent)| {
        let mut lab = Homelab::new(Equipment::Plain).await;
        // Nothing listens there, so a ticket stays owed.
        let smtp =
            format!("host: 127.0.0.1, port: {}, tls: none, from: a@example.org, to: [b@example.org]", free_port());
        lab.add_to_config(&format!("name: lab\ntickets: {{kind: mail, smtp: {{{smtp}}}}}\n"));
        lab.start_service().await;

        if let Some(reply) = reply {
            let mut drain = lab.start_at_terminal("drain pve3");
            drain.answer(QUESTION, "y").await;
            drain.answer("Send the technician a ticket when the node is empty? [y/N]", reply).await;
            drain.wait_for("Safe to power off").await;
        } else {
            lab.run_ok("drain pve3 --yes").await;
            lab.wait_for_phase("handed-over").await;
        }
        let has_ticket = async || !lab.read_json("show pve3").await["case"]["owed"]["work_order"].is_null();
        lab.site.wait_until("the ticket is as asked", EVENT_TIMEOUT, has_ticket, |has| *has == is_sent).await;
    })
    .await;
}
