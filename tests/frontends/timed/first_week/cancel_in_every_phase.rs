//! One `cancel` takes a drain back in every state. If only a person can let it go on, it ends at once and says how.

use super::homelab::{Equipment, Homelab};
use super::table::check_rows;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    HandedOver,
    SwitchedOff,
    Verifying,
    Returning,
    RollingUpdate,
    Moving,
    MigrationFails,
    Empty,
    HandedOverDuringQuestion,
    Paused,
    BackToObserve,
    InterruptedWithoutService,
    WaitsForApproval,
    HasDate,
    VerdictIsNo,
    Trial,
    OpenedByAlert,
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an idle machine: tests/run first_week"]
async fn cancel_leaves_nothing_behind() {
    use State::*;
    // The slowest come first.
    let states = [
        HandedOver,
        SwitchedOff,
        Verifying,
        Returning,
        RollingUpdate,
        Moving,
        MigrationFails,
        Empty,
        HandedOverDuringQuestion,
        Paused,
        BackToObserve,
        InterruptedWithoutService,
        WaitsForApproval,
        HasDate,
        VerdictIsNo,
        Trial,
        OpenedByAlert,
    ];
    check_rows(states, cancel_in_state).await;
}

async fn cancel_in_state(state: State) {
    let lab = reach_state(state).await;
    let mut cancel = lab.start_at_terminal("cancel pve3");
    let question = cancel.wait_for_match(r"\[y/[Nn]\]|already returning").await;
    if state == State::HandedOverDuringQuestion {
        lab.speed_up_migrations();
        lab.wait_for_phase("handed-over").await;
    }
    cancel.agree_if_asked(&question.unwrap_or_default()).await;
    lab.speed_up_migrations();
    let cancel = cancel.agree_until_end().await;
    match state {
        State::Paused => {
            cancel.assert_ends(5, &["pitlane resume"]);
            lab.run_ok("resume").await;
            lab.wait_for_phase("closed").await;
        }
        State::SwitchedOff => {
            cancel.assert_ends(5, &["pitlane cancel pve3 --gone"]);
            lab.world().node_boots(&"pve3".into());
            lab.wait_for_phase("closed").await;
        }
        State::HandedOver => {
            cancel.assert_ends(0, &["Is anybody working on pve3?", "301", "noout", "maintenance mode"])
        }
        State::HandedOverDuringQuestion => cancel.assert_ends(0, &["Is anybody working on pve3?"]),
        _ => cancel.assert_ends(0, &[]),
    }
    lab.assert_nothing_is_left().await;
}

async fn reach_state(state: State) -> Homelab {
    let equipment = match state {
        State::HandedOver | State::RollingUpdate => Equipment::Full,
        State::Moving | State::InterruptedWithoutService => Equipment::Ceph,
        _ => Equipment::Plain,
    };
    let mut lab = Homelab::new(equipment).await;
    match state {
        // A node that never went down needs no soak.
        State::HandedOver | State::Verifying => lab.lengthen_soak(),
        State::VerdictIsNo => lab.pin_guest(),
        State::Trial => lab.set_mode("observe").await,
        _ => {}
    }
    if state != State::InterruptedWithoutService {
        lab.start_service().await;
    }
    match state {
        State::WaitsForApproval => drop(lab.run_ok("drain pve3").await),
        State::HasDate => drop(lab.run_ok("drain pve3 --yes --at +2d").await),
        State::VerdictIsNo => drop(lab.run_ok("drain pve3 --yes --when-clear").await),
        State::Trial => drop(lab.run_ok("drain pve3 --yes").await),
        State::OpenedByAlert => lab.report_fan_fault().await,
        State::Moving | State::HandedOverDuringQuestion => drop(lab.begin_slow_drain().await),
        State::MigrationFails => {
            lab.break_migrations();
            lab.run_ok("drain pve3 --yes").await;
            lab.wait_for_guests_on_node(1).await;
        }
        State::Empty => {
            lab.run_ok("drain pve3 --yes").await;
            lab.wait_for_guests_on_node(0).await;
        }
        State::Paused => {
            lab.begin_slow_drain().await;
            lab.run_ok("pause").await;
        }
        State::BackToObserve => {
            lab.begin_slow_drain().await;
            lab.set_mode("observe").await;
        }
        State::HandedOver => lab.drain().await,
        State::SwitchedOff => {
            lab.drain().await;
            lab.switch_node_off().await;
        }
        State::Verifying => {
            lab.drain().await;
            lab.run_ok("done pve3").await;
            lab.wait_for_phase("proving").await;
        }
        State::Returning => {
            lab.drain().await;
            lab.slow_down_migrations();
            lab.run_ok("done pve3").await;
            lab.wait_for_migration().await;
        }
        State::RollingUpdate => {
            lab.slow_down_migrations();
            lab.run_ok("update start update.yaml --yes").await;
            lab.wait_for_migration().await;
        }
        State::InterruptedWithoutService => {
            let mut drain = lab.begin_slow_drain().await;
            drain.press_ctrl_c().await;
            drain.wait_for_end().await.assert_ends(130, &[]);
        }
    }
    lab
}
