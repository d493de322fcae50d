//! The states that belong to no single node's failure: lost quorum, and a fault beside planned work.

use std::time::Duration;

use pitlane::model::assessment::{LostQuorum, MissingNode};
use pitlane::model::case::time_box::{TimeBox, TimeLimitScope};
use pitlane::model::fault::FaultKey;
use pitlane::model::ids::{CaseId, GuestId};
use pitlane::model::pause::OperatorPause;
use pitlane::model::rates::ForecastBasis;
use pitlane::model::seen::{PortError, Seen};
use pitlane::model::time::Period;
use pitlane::model::turn_snapshot::TurnSnapshot;
use serde_json::json;

use super::served_turn::ServedTurn;
use super::situations::{
    answered_while_another_node_is_out, awaiting_approval, failed, noon, quiet, recovery_begun, state_of, storage_lost,
    with_technician,
};
use super::{SERIAL, assert_says, banner_of};

const NO_QUORUM: &str = "The cluster has no quorum: pve2 and pve3 are missing";

fn without_quorum() -> TurnSnapshot {
    let mut turn = quiet();
    let Seen::Known { value: cluster, .. } = &mut turn.observed.pve.first else { panic!("the cluster is known") };
    cluster.quorate = false;
    cluster.nodes.values_mut().skip(1).for_each(|row| row.online = false);
    let missing = |node: &str, guest, is_confirmed_off| MissingNode {
        node: node.into(),
        guests: vec![GuestId(guest)],
        guest_names: vec![format!("vm{guest}")],
        is_confirmed_off,
        answers: false,
    };
    turn.display.lost_quorum = Some(LostQuorum {
        since: noon(),
        member: "pve1".into(),
        present: vec!["pve1".into()],
        missing: vec![missing("pve2", 201, false), missing("pve3", 301, true)],
        votes_left: 1,
        votes_total: 3,
        commands: Vec::new(),
    });
    turn
}

#[tokio::test]
async fn every_front_end_tells_of_lost_quorum_even_during_a_pause() {
    let mut turn = without_quorum();
    pause(&mut turn);
    let served = ServedTurn::start(turn, SERIAL).await;
    for path in ["/", "/recovery/pve2"] {
        let page = served.page("operate", path).await;
        assert_says(banner_of(&page), &["call no", NO_QUORUM, "1 of 3 votes; 2 are needed", "2 guests ran"], &[]);
        let steps = ["<b>No quorum</b>", "action=\"/recovery/pve2/off\"", "Confirmed off", "The command appears when"];
        assert_says(&page, &steps, &["/recovery/pve3/off", "in service all day", "tile ok", "keep running"]);
    }
    assert_says(&served.page("read", "/").await, &[NO_QUORUM, "ran 1 guest: vm201."], &["/recovery/pve2/off"]);
    assert_says(banner_of(&served.page("operate", "/news").await), &["call no", NO_QUORUM], &[]);
    let status = served.api_json("/api/v1/status").await;
    assert_eq!(status["assessment"]["concerns"][0]["headline"], NO_QUORUM);
    assert_eq!(status["nodes"][0]["actor"], "operator");
    let series = ["pitlane_concerns{kind=\"lost-quorum\"} 1", "pitlane_person_needed{node=\"pve2\"} 1"];
    assert_says(&served.api_text("read", "/metrics").await, &series, &[]);
}

fn pause(turn: &mut TurnSnapshot) {
    let pause = json!({"by": "alice", "at": noon(), "reason": "lunch"});
    state_of(turn).paused = Some(serde_json::from_value::<OperatorPause>(pause).expect("a pause"));
}

#[tokio::test]
async fn a_failed_node_comes_before_a_pause_which_can_still_be_ended() {
    let mut turn = failed();
    pause(&mut turn);
    let served = ServedTurn::start(turn, SERIAL).await;
    let overview = served.page("operate", "/").await;
    assert_says(banner_of(&overview), &["call no", "pve2 has failed"], &[]);
    assert_says(&overview, &["paused it: lunch", "action=\"/resume\""], &[]);
    assert_says(banner_of(&served.page("operate", "/nodes/pve2").await), &["pve2 has failed"], &[]);
}

#[tokio::test]
async fn a_pause_does_not_block_work_that_waits_for_its_date() {
    let mut turn = answered_while_another_node_is_out(&[]);
    pause(&mut turn);
    let wait = json!({"wait": "paused", "by": "alice"});
    state_of(&mut turn).cases[0].wait = Some(serde_json::from_value(wait).expect("a wait"));
    let served = ServedTurn::start(turn, SERIAL).await;
    assert_says(&served.command("status").await, &["lunch"], &["cannot go on"]);
}

#[tokio::test]
async fn an_approval_for_a_date_is_shown_while_the_plan_is_made_again() {
    let mut turn = awaiting_approval();
    let approval = json!({"by": "alice", "at": noon(), "hash": "fedcba9876543210"});
    let approved = json!({"approval": approval, "harm": {}, "warnings": []});
    let case = &mut state_of(&mut turn).cases[0];
    case.schedule.approval_for_date = Some(serde_json::from_value(approved).expect("an approval"));
    let asks_again = ServedTurn::start(turn.clone(), SERIAL).await;
    assert_says(&asks_again.page("operate", "/").await, &["not approved yet"], &[]);

    state_of(&mut turn).cases[0].wait = None;
    let served = ServedTurn::start(turn, SERIAL).await;
    assert_says(&served.page("operate", "/").await, &[], &["not approved yet", "not notified yet"]);
    assert_says(&served.page("operate", "/cases/1").await, &[], &["no plan to approve"]);
}

#[tokio::test]
async fn nothing_is_promised_about_guests_that_cannot_be_seen() {
    let mut turn = quiet();
    turn.observed.pve.first = PortError::Unreachable("no member answers".into()).into();
    let served = ServedTurn::start(turn, SERIAL).await;
    for path in ["/", "/news"] {
        let page = served.page("operate", path).await;
        assert_says(banner_of(&page), &["call eye", "pitlane does not know whether your guests run"], &[]);
    }
}

#[tokio::test]
async fn a_fault_beside_planned_work_offers_both_choices() {
    let mut turn = answered_while_another_node_is_out(&[]);
    let fault = FaultKey { node: "pve2".into(), class: "fan".into(), component: "FAN2".into() };
    let case = &mut state_of(&mut turn).cases[0];
    case.faults.insert(fault.clone());
    case.schedule.undecided_faults.insert(fault);
    let served = ServedTurn::start(turn, SERIAL).await;
    let headline = "Fan FAN2 of pve2 failed before the planned work";
    for path in ["/", "/cases/1"] {
        let page = served.page("operate", path).await;
        let choices = [headline, "Drain now", "It can wait", "value=\"2026-01-19T12:00:00Z\"", "name=\"revision\""];
        assert_says(banner_of(&page), &choices, &[]);
        assert_says(banner_of(&served.page("read", path).await), &[headline], &["<form"]);
    }
    let commands = [headline, "pitlane drain pve2 --now", "pitlane drain pve2 --at 2026-01-19T12:00:00Z"];
    assert_says(&served.command("status").await, &commands, &[]);
}

#[tokio::test]
async fn every_front_end_shows_a_paged_need_until_it_ends() {
    let headline = "pve2 is out for longer than 4h";
    let need = json!({
        "notice": "case-1/overrun", "cause": "time-limit", "since": "2026-01-01T11:00:00Z", "headline": headline,
        "detail": "What to do: ask.", "node": "pve2", "case": 1, "page": {"case": 1},
    });
    let mut turn = with_technician();
    state_of(&mut turn).needs.push(serde_json::from_value(need).expect("a need"));

    let served = ServedTurn::start(turn.clone(), SERIAL).await;
    assert_says(banner_of(&served.page("operate", "/").await), &[headline], &[]);
    assert_says(&served.command("status").await, &[&format!("OPERATOR NEEDED: {headline}")], &[]);
    let series = ["pitlane_concerns{kind=\"overdue\"} 1", "pitlane_person_needed{node=\"pve2\"} 1"];
    assert_says(&served.api_text("read", "/metrics").await, &series, &[]);

    let decision = json!({"by": "alice", "at": noon()});
    state_of(&mut turn).cases[0].last_decision = Some(serde_json::from_value(decision).expect("a decision"));
    let served = ServedTurn::start(turn, SERIAL).await;
    assert_says(&served.command("status").await, &[], &["OPERATOR NEEDED"]);
    assert_says(&served.api_text("read", "/metrics").await, &[], &series);
}

#[tokio::test]
async fn a_missing_node_is_never_said_to_be_back() {
    let mut returned = storage_lost();
    state_of(&mut returned).outages[0].storages.clear();
    state_of(&mut returned).outages[0].lines.clear();
    let mut missing = without_quorum();
    missing.state = returned.state.clone();

    let line = ["pve2 is back: only closing its recovery is left"];
    assert_says(&ServedTurn::start(returned, SERIAL).await.command("status").await, &line, &[]);
    assert_says(&ServedTurn::start(missing, SERIAL).await.api_text("read", "/api/v1/status").await, &[], &["is back"]);
}

#[tokio::test]
async fn a_node_that_has_started_its_guests_asks_for_done() {
    let mut turn = with_technician();
    let wait = json!({"wait": "guests-started-at-boot", "guests": [101]});
    state_of(&mut turn).cases[0].wait = Some(serde_json::from_value(wait).expect("a wait"));

    let served = ServedTurn::start(turn, SERIAL).await;
    let overview = served.page("operate", "/").await;
    assert_says(banner_of(&overview), &["pve2 is switched on again", "pitlane done 1"], &["Nothing for you to do"]);
    assert_says(&served.command("status").await, &["pitlane done pve2"], &["OPERATOR NEEDED"]);
}

#[tokio::test]
async fn the_overview_promises_no_return_by_a_time_that_has_passed() {
    let hour = Duration::from_secs(3600);
    for (ends, is_promised) in [(noon() + hour, true), (noon() - hour, false)] {
        let mut turn = with_technician();
        let since = ends - 4 * hour;
        let time_box = TimeBox {
            within: Period(4 * hour),
            since,
            ends,
            way_back: Period(hour),
            abort_by: ends - hour,
            done_by: None,
            home: None,
            empty: None,
            basis: ForecastBasis::Default,
            scope: TimeLimitScope::Return,
        };
        turn.display.time_boxes.insert(CaseId(1), time_box);

        let overview = ServedTurn::start(turn, SERIAL).await.page("operate", "/").await;
        assert_eq!(banner_of(&overview).contains("Back by"), is_promised, "{overview}");
    }
}

#[tokio::test]
async fn the_overview_does_not_call_a_returned_node_offline() {
    let mut turn = with_technician();
    let mut ended_outage = storage_lost().state.outages[0].clone();
    ended_outage.storages.clear();
    ended_outage.lines.clear();
    ended_outage.case = Some(CaseId(1));
    let state = state_of(&mut turn);
    state.outages.push(ended_outage);
    state.cases[0].origin = recovery_begun().state.cases[0].origin.clone();

    let overview = ServedTurn::start(turn, SERIAL).await.page("operate", "/").await;
    assert_says(banner_of(&overview), &["pve2", " since "], &["is offline"]);
}
