//! Tests that rounds stored by released versions are read as the right state and written back unchanged, for every
//! combination of fields.

use serde_json::{Value, json};

use super::*;
use crate::ids::PlanHash;
use crate::plan::PlanApproval;
use crate::rounds::RoundEnding;
use crate::rules::rounds::RoundWork;

const AT: &str = "2026-03-02T08:56:18Z";

fn test_time() -> Time {
    AT.parse().expect("a time")
}

fn plan_removing(package: &str) -> RoundPlan {
    RoundPlan { removals: [package.to_owned()].into(), ..RoundPlan::default() }
}

fn approved_plan() -> ApprovedRoundPlan {
    let approval = PlanApproval { by: "anna".into(), at: test_time(), hash: PlanHash("0123abcd".into()), second: None };
    ApprovedRoundPlan { plan: plan_removing("old"), approval }
}

fn offer_approved_by(first_approver: Option<&str>) -> PlanOffer {
    PlanOffer { plan: plan_removing("new"), first_approver: first_approver.map(Person::from) }
}

fn stop_request() -> CaseCancellation {
    CaseCancellation { by: "carl".into(), at: test_time(), reason: "enough".to_owned() }
}

/// A round as version 0.1.0 stores it. All of its state fields have their initial values.
fn round_json_of_first_release() -> String {
    let file = serde_json::to_string(&RoundFile::new("december", RoundWork::Upgrade)).expect("JSON");
    let states = r#""offer":null,"first_approver":null,"approved":null,"halt":null,"stop":null,"end":null"#;
    let rest = format!(r#""wait":null,"known_faults":[],"story":[{{"at":"{AT}","text":"Started."}}]"#);
    format!(r#"{{"file":{file},"by":"anna","started_at":"{AT}","yes":true,"nodes":[],{states},{rest}}}"#)
}

fn new_round() -> Round {
    serde_json::from_str(&round_json_of_first_release()).expect("a round")
}

fn plan_states_with_json() -> [(Value, RoundPlanState); 7] {
    let approved = approved_plan();
    let offer = plan_removing("new");
    let change = |first| RoundPlanState::ChangeOffered { approved: approved_plan(), offer: offer_approved_by(first) };
    [
        (json!({}), RoundPlanState::Planning),
        (json!({"offer": offer}), RoundPlanState::Offered(offer_approved_by(None))),
        (json!({"offer": offer, "first_approver": "ben"}), RoundPlanState::Offered(offer_approved_by(Some("ben")))),
        (json!({"approved": approved}), RoundPlanState::Approved(approved_plan())),
        (json!({"approved": approved, "offer": offer}), change(None)),
        (json!({"approved": approved, "offer": offer, "first_approver": "ben"}), change(Some("ben"))),
        (
            json!({"approved": approved, "first_approver": "ben"}),
            RoundPlanState::ChangeAbandoned { approved: approved_plan(), first_approver: "ben".into() },
        ),
    ]
}

fn statuses_with_json() -> [(Value, RoundStatus); 8] {
    let halt = RoundHalt { holds_jobs: true, at: None, ..RoundHalt::new("an alarm".to_owned(), None, test_time()) };
    let released_halt = json!({"why": "an alarm", "node": null, "holds_jobs": true});
    let later = RoundHalt { by: Some("ben".into()), ..RoundHalt::new("paused by ben".to_owned(), None, test_time()) };
    let stop = stop_request();
    let ended = |how, stop_request| RoundStatus::Ended { end: RoundEnd { at: test_time(), how }, stop_request };
    [
        (json!({}), RoundStatus::Running),
        (json!({"halt": released_halt}), RoundStatus::Halted(vec![halt.clone()])),
        (json!({"halt": halt, "later_halts": [later]}), RoundStatus::Halted(vec![halt.clone(), later])),
        (json!({"stop": stop}), RoundStatus::Stopping { request: stop_request(), halts: Vec::new() }),
        (json!({"stop": stop, "halt": halt}), RoundStatus::Stopping { request: stop_request(), halts: vec![halt] }),
        (json!({"end": {"at": AT, "how": "finished"}}), ended(RoundEnding::Finished, None)),
        (json!({"end": {"at": AT, "how": "refused"}}), ended(RoundEnding::Refused, None)),
        (json!({"end": {"at": AT, "how": "stopped"}, "stop": stop}), ended(RoundEnding::Stopped, Some(stop_request()))),
    ]
}

#[test]
fn a_round_is_written_with_the_released_fields_in_their_order() {
    assert_eq!(serde_json::to_string(&new_round()).expect("JSON"), round_json_of_first_release());
}

#[test]
fn every_state_of_a_round_is_read_and_written_unchanged() {
    for (plan_fields, plan) in &plan_states_with_json() {
        for (status_fields, status) in &statuses_with_json() {
            let mut document: Value = serde_json::from_str(&round_json_of_first_release()).expect("JSON");
            for (key, value) in [plan_fields, status_fields].into_iter().filter_map(Value::as_object).flatten() {
                document[key] = value.clone();
            }
            let round: Round = serde_json::from_str(&document.to_string()).expect("a round");
            assert_eq!((&round.plan, &round.status), (plan, status), "{document}");
            assert_eq!(serde_json::to_value(&round).expect("JSON"), document);
        }
    }
}

#[test]
fn a_first_approval_counts_only_for_the_plan_that_was_offered() {
    let mut plan = RoundPlanState::Approved(approved_plan());
    plan.offer_plan_for_approval(plan_removing("new"));
    plan.record_first_approver("ben".into());
    plan.offer_plan_for_approval(plan_removing("new"));
    assert_eq!(plan.pending_offer(), Some(&offer_approved_by(Some("ben"))));
    plan.offer_plan_for_approval(plan_removing("another"));
    assert_eq!(plan.pending_offer().map(|offer| &offer.first_approver), Some(&None));
    plan.withdraw_changed_plan();
    assert_eq!(plan, RoundPlanState::Approved(approved_plan()));
}

#[test]
fn a_stopped_round_keeps_its_request_and_has_neither_halt_nor_offer() {
    let mut round = new_round();
    round.plan = RoundPlanState::ChangeOffered { approved: approved_plan(), offer: offer_approved_by(Some("ben")) };
    round.status.add_halt(RoundHalt::new("an alarm".to_owned(), None, test_time()));
    round.status.request_stop(stop_request());
    assert!(round.status.is_halted() && round.status.is_stopping());

    let end = RoundEnd { at: test_time(), how: RoundEnding::Stopped };
    round.end_with(end.clone());
    round.status.add_halt(RoundHalt::new("another alarm".to_owned(), None, test_time()));
    assert_eq!(round.status, RoundStatus::Ended { end, stop_request: Some(stop_request()) });
    assert_eq!(round.plan, RoundPlanState::ChangeAbandoned { approved: approved_plan(), first_approver: "ben".into() });
}
