//! Builds the turns whose situations are compared. All of them are about pve2 in a cluster of three nodes.

use std::sync::Arc;
use std::time::Duration;

use pitlane::model::case::schedule::WorkDate;
use pitlane::model::case::{Case, Handover, OpenMessage, Phase};
use pitlane::model::conversation::ProblemKind;
use pitlane::model::customers::{
    AnswerChoice, AnswerHistory, CustomerAnswer, CustomerLetter, CustomerOutlook, LetterDelivery,
};
use pitlane::model::ids::{CaseId, GuestId, PlanHash};
use pitlane::model::observed::{ClusterSnapshot, GuestKind, GuestSetup, NodeStatus};
use pitlane::model::owed::{GuestProblem, Owed, UnhealthyGuest, WorkOrderDebt};
use pitlane::model::recovery::{GuestRestore, NodeAvailability, Outage, OutageResponse, RestoreResult};
use pitlane::model::rules::customers::NoAnswerRule;
use pitlane::model::seen::Seen;
use pitlane::model::state::StoredState;
use pitlane::model::time::{Period, Time, time_after};
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::model::wait::{ApprovalWait, BudgetWait, DrainWait, RepairWait, Wait};
use serde_json::json;

pub const CUSTOMER_WORDS: &str = "Not on the 19th, please.";

pub fn noon() -> Time {
    "2026-01-01T12:00:00Z".parse().expect("a valid instant")
}

/// Noon on 19 January, which is that day in nearly every time zone.
fn work_date() -> WorkDate {
    let begins = time_after(noon(), Duration::from_secs(18 * 24 * 3600));
    WorkDate { begins, ends: time_after(begins, Duration::from_secs(3600)) }
}

pub fn state_of(turn: &mut TurnSnapshot) -> &mut StoredState {
    Arc::make_mut(&mut turn.state)
}

fn turn_with_pve2(is_online: bool) -> TurnSnapshot {
    let row =
        |online| NodeStatus { online, address: None, capacity: None, architecture: None, storages: Default::default() };
    let nodes = [("pve1".into(), row(true)), ("pve2".into(), row(is_online)), ("pve3".into(), row(true))].into();
    let cluster = ClusterSnapshot { member: "pve1".into(), cluster: None, quorate: true, nodes, guests: [].into() };
    let mut turn =
        TurnSnapshot { turn_at: noon(), turn_interval: Period::secs(10), ..TurnSnapshot::before_first_turn() };
    turn.observed.at = noon();
    turn.observed.pve.first = Seen::Known { at: noon(), value: cluster };
    turn
}

fn add_case(turn: &mut TurnSnapshot, node: &str, reason: &str, phase: Phase, wait: Wait) {
    let has_order = matches!(phase, Phase::Stranded { .. } | Phase::HandedOver { .. });
    let work_order = has_order.then(|| WorkOrderDebt {
        warning: None,
        warned: 0,
        since: noon(),
        round: 1,
        ticket: None,
        has_repair_failed: false,
        mentioned_faults: Default::default(),
        why: Default::default(),
    });
    let case = json!({
        "id": turn.state.cases.len() + 1, "node": node, "policy": "manual", "opened_at": noon(), "faults": [],
        "origin": {"origin": "person", "by": "alice", "reason": reason, "yes": false},
        "phase": phase, "owed": Owed { work_order, ..Owed::default() }, "wait": wait,
        "overran": false, "heal": false, "revision": 0,
    });
    state_of(turn).cases.push(serde_json::from_value::<Case>(case).expect("a case"));
}

fn handed_over() -> Phase {
    Phase::HandedOver { since: noon(), handover: Handover::Died { at: noon() }, claim: None, cancelled: None }
}

pub fn quiet() -> TurnSnapshot {
    turn_with_pve2(true)
}

fn with_outage(is_online: bool, response: OutageResponse) -> TurnSnapshot {
    let restore = |guest: u32| {
        let info = json!({
            "guest": guest, "name": "web", "kind": GuestKind::Qemu, "node": "pve2", "runs": true, "ha": false,
            "template": false, "memory": 1, "setup": GuestSetup::default(), "replicas": [], "backups": [], "paged": {},
        });
        GuestRestore::new(serde_json::from_value(info).expect("recovery info"))
    };
    let mut outage = Outage { response, lines: vec![restore(101), restore(102)], ..Outage::new("pve2".into(), noon()) };
    if is_online {
        outage.storages.insert("tank".into());
    } else {
        outage.availability = NodeAvailability::newly_offline(noon());
    }
    let mut turn = turn_with_pve2(is_online);
    state_of(&mut turn).outages.push(outage);
    turn
}

pub fn just_offline() -> TurnSnapshot {
    with_outage(false, OutageResponse::Unreported)
}

pub fn failed() -> TurnSnapshot {
    with_outage(false, OutageResponse::Reported)
}

pub fn storage_lost() -> TurnSnapshot {
    with_outage(true, OutageResponse::Reported)
}

pub fn recovery_begun() -> TurnSnapshot {
    let mut turn = with_outage(false, OutageResponse::Begun { by: "alice".into() });
    let wait = Wait::Drain(DrainWait::StrandedGuests { guests: vec![GuestId(101), GuestId(102)] });
    add_case(&mut turn, "pve2", "pve2 is offline", Phase::Stranded { since: noon(), cancelled: None }, wait);
    state_of(&mut turn).outages[0].case = Some(CaseId(1));
    turn
}

pub fn proved_off() -> TurnSnapshot {
    let mut turn = recovery_begun();
    let proof = NodeAvailability::Offline { since: noon(), seen_off_by: Some("alice".into()), proof_journaled: true };
    state_of(&mut turn).outages[0].availability = proof;
    turn
}

pub fn guests_recovered() -> TurnSnapshot {
    let mut turn = proved_off();
    let state = state_of(&mut turn);
    state.outages[0].lines.iter_mut().for_each(|line| line.progress.end_with(RestoreResult::Elsewhere, noon()));
    state.outages[0].guests_settled_at = Some(noon());
    state.cases[0].phase = handed_over();
    state.cases[0].wait = Some(Wait::Repair(RepairWait::Technician));
    turn
}

pub fn guest_skipped() -> TurnSnapshot {
    let mut turn = guests_recovered();
    state_of(&mut turn).outages[0].lines[0].progress.end_with(RestoreResult::Skipped, noon());
    // The cluster of these turns lists no guests, so the skipped one would count as deleted.
    turn.observed.pve.first = Seen::NotAsked;
    turn
}

pub fn stranded_without_recovery() -> TurnSnapshot {
    let mut turn = recovery_begun();
    state_of(&mut turn).outages.clear();
    turn
}

pub fn with_technician() -> TurnSnapshot {
    let mut turn = quiet();
    add_case(&mut turn, "pve2", "new fan", handed_over(), Wait::Repair(RepairWait::Technician));
    turn
}

pub fn guest_down_in_observe() -> TurnSnapshot {
    let mut turn = quiet();
    add_case(&mut turn, "pve2", "new fan", Phase::new_preparing(noon()), Wait::Approval(ApprovalWait::ObserveOnly));
    let down = UnhealthyGuest {
        since: noon(),
        node: "pve2".into(),
        how: GuestProblem::Down,
        is_reported: false,
        hung_state: None,
    };
    state_of(&mut turn).cases[0].owed.unhealthy.insert(GuestId(101), down);
    turn
}

/// Two nodes are with technicians, and the one at pve2 has written.
pub fn technician_wrote(report: Option<ProblemKind>) -> TurnSnapshot {
    let mut turn = with_technician();
    add_case(&mut turn, "pve1", "new board", handed_over(), Wait::Repair(RepairWait::Technician));
    let message = OpenMessage::new(1, report, "May I switch it on?");
    let conversation = &mut state_of(&mut turn).cases[0].conversation;
    match report {
        Some(_) => conversation.reports.push(message),
        None => conversation.question = Some(message),
    }
    turn
}

fn letter_to(customer: &str) -> CustomerLetter {
    let WorkDate { begins, ends } = work_date();
    let update = json!({
        "at": noon(), "change": "stage", "stage": "announced", "begins": begins, "ends": ends, "eta": "on-time",
        "harm": "restart", "emergency": false,
    });
    let letter = json!({
        "customer": customer, "case": 1, "number": 0, "question": 0, "first_at": noon(), "occasion": "announced",
        "update": update, "guests": {}, "silence": NoAnswerRule::GoOn, "delivery": LetterDelivery::default(),
    });
    serde_json::from_value(letter).expect("a letter")
}

fn with_dated_case(phase: Phase, wait: Wait) -> TurnSnapshot {
    let mut turn = quiet();
    add_case(&mut turn, "pve2", "new firmware", phase, wait);
    state_of(&mut turn).cases[0].schedule.date = Some(work_date());
    turn
}

pub fn awaiting_approval() -> TurnSnapshot {
    let hash = PlanHash("0123456789abcdef".into());
    let phase =
        Phase::Preparing { since: noon(), approval: None, shown: Some(hash.clone()), displaceable_guests: [].into() };
    let mut turn = with_dated_case(phase, Wait::Approval(ApprovalWait::Approval { hash }));
    let drafts = ["bakery", "clinic", "school"].map(letter_to).to_vec();
    turn.display.outlooks.insert(CaseId(1), CustomerOutlook { drafts, ..CustomerOutlook::default() });
    turn
}

/// Announced work whose case waits for pve1, which is with the technician. The customer has given these answers.
pub fn answered_while_another_node_is_out(choices: &[AnswerChoice]) -> TurnSnapshot {
    let wait = Wait::Budget(BudgetWait::NodesOut {
        out: vec!["pve1".into()],
        max: 1,
        maintenances: Vec::new(),
        causes: Vec::new(),
    });
    let mut turn = with_dated_case(Phase::new_preparing(noon()), wait);
    add_case(&mut turn, "pve1", "new board", handed_over(), Wait::Repair(RepairWait::Technician));
    let letter = letter_to("bakery");
    let all =
        choices.iter().map(|choice| CustomerAnswer::for_letter(&letter, *choice, CUSTOMER_WORDS, noon())).collect();
    let state = state_of(&mut turn);
    state.answers.push(AnswerHistory { customer: letter.customer.clone(), case: CaseId(1), all });
    state.letters.push(letter);
    turn
}
