//! A person starts their own planned drain sooner with `drain`, and hears nothing of customers.

use super::homelab::{Equipment, Homelab};

async fn plan_drain(command: &str) -> Homelab {
    let lab = Homelab::with_service(Equipment::Plain).await;
    lab.run_ok(command).await;
    lab
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn drain_offers_to_start_before_the_date() {
    let lab = plan_drain("drain pve3 --at +2d").await;
    let mut declined = lab.start_at_terminal("drain pve3");
    declined.answer("before that date? [y/N]", "n").await;
    declined.wait_for_end().await.assert_ends(3, &["planned for"]);
    assert_eq!(lab.count_actions(), 0);

    let mut agreed = lab.start_at_terminal("drain pve3");
    agreed.answer("before that date? [y/N]", "y").await;
    lab.wait_for_phase("draining").await;
    let said = agreed.shown() + &lab.run_ok("show pve3").await.out + &lab.run_ok("report 1").await.out;
    for word in ["customer", "emergency"] {
        assert!(!said.to_lowercase().contains(word), "{word} is in\n{said}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn the_answer_at_a_terminal_approves_a_drain_with_a_date() {
    let lab = Homelab::with_service(Equipment::Plain).await;
    for (reply, is_approved) in [("n", false), ("y", true)] {
        let mut drain = lab.start_at_terminal("drain pve3 --at +2d");
        drain.answer("Drain pve3 at that date? [y/N]", reply).await;
        let ended = drain.wait_for_end().await;
        ended.assert_ends(0, &["301", "Planned for"]);
        let case = &lab.read_json("show pve3").await["case"];
        assert_eq!(case["wait"]["wait"] == "approval", !is_approved, "{case}");
    }
    assert_eq!(lab.count_actions(), 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn a_script_keeps_the_date_unless_it_says_now() {
    let lab = plan_drain("drain pve3 --at +2d --yes").await;
    lab.run("drain pve3 --yes").await;
    assert_eq!(lab.read_json("show pve3").await["case"]["phase"]["phase"], "preparing");
    lab.run_ok("drain pve3 --yes --now").await;
    lab.wait_for_phase("draining").await;
}
