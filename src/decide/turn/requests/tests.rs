use pitlane_model::alert::AlertEpisode;
use pitlane_model::alert::labels::Labels;
use pitlane_model::case::{CaseCancellation, CaseEnding, Handover};
use pitlane_model::case::{CaseOrigin, Phase};
use pitlane_model::fault::{Fault, FaultKey};
use pitlane_model::ids::RequestId;
use pitlane_model::observation::Observed;

use super::open_case::is_node_out_of_service;
use super::*;
use crate::features::cases::abort_case;
use crate::fixture::{
    NOW, case_in_phase, draining_phase, empty_test_plan, observed_cluster, secs_after_noon, set_nodes_offline,
    test_rules,
};
use crate::view::DerivedFaults;

fn may_let_ceph_heal(observed: &Observed, phase: &Phase) -> bool {
    let state = Default::default();
    let rules = test_rules();
    is_node_out_of_service(&DecisionView::new(&state, observed, &rules), &case_in_phase(phase.clone()))
}

#[test]
fn healing_is_allowed_only_while_the_node_is_out_of_service() {
    let there = observed_cluster();
    let mut gone = observed_cluster();
    set_nodes_offline(&mut gone, &["pve2"]);
    let why = CaseEnding::FalseAlarm;
    let back = Phase::GivingBack {
        since: secs_after_noon(0),
        why,
        clean_since: None,
        handover: None,
        return_moves: Vec::new(),
    };
    for phase in [Phase::new_preparing(secs_after_noon(0)), Phase::Confirming { since: secs_after_noon(0) }, back] {
        assert!(may_let_ceph_heal(&gone, &phase) && !may_let_ceph_heal(&there, &phase), "{}", phase.name());
    }
    let with_a_technician = Phase::HandedOver {
        since: secs_after_noon(0),
        handover: Handover::Died { at: secs_after_noon(0) },
        claim: None,
        cancelled: None,
    };
    assert!(may_let_ceph_heal(&there, &with_a_technician), "it may be switched off at any moment");
    assert!(!may_let_ceph_heal(&gone, &draining_phase(0, empty_test_plan())), "first it is seen whether it died");
}

/// Of three unconfirmed alarms, one opened the case, one arrived in the same poll, and one joined later.
#[test]
fn an_abort_covers_the_faults_that_opened_the_case_but_not_later_ones() {
    let state = Default::default();
    let rules = test_rules();
    let seen = observed_cluster();
    let mut view = DecisionView::new(&state, &seen, &rules);
    let opened_at = secs_after_noon(NOW - 100);
    let key = |part: &str| FaultKey { node: "pve2".into(), class: "psu".into(), component: part.into() };
    let fault = |part, received| {
        let episode = AlertEpisode {
            fingerprint: "psu".into(),
            labels: Labels::new(),
            starts_at: received,
            received_at: received,
            ends_at: None,
            annotations: Default::default(),
        };
        Fault { key: key(part), policy: "psu".into(), episodes: vec![episode], place: Default::default() }
    };
    let faults = vec![
        fault("PS1", secs_after_noon(NOW - 101)),
        fault("PS2", opened_at),
        fault("PS3", secs_after_noon(NOW - 99)),
    ];
    view.derived = DerivedFaults { faults, ..DerivedFaults::default() }.into();
    let mut case = case_in_phase(Phase::new_preparing(opened_at));
    case.opened_at = opened_at;
    case.faults = ["PS1", "PS2", "PS3"].map(key).into();
    let mut context = CaseContext::new(&view, case);
    let cancel = CaseCancellation { by: "alice".into(), at: secs_after_noon(NOW), reason: "no".into() };
    abort_case(&mut context, cancel).expect("it can be called off");
    assert_eq!(context.case.faults, ["PS1", "PS2"].map(key).into());
}

#[test]
fn a_second_drain_without_a_reason_keeps_the_first() {
    let state = Default::default();
    let rules = test_rules();
    let seen = observed_cluster();
    let view = DecisionView::new(&state, &seen, &rules);
    for (again, reason) in [("", "fan"), (" ", "fan"), ("new fan", "new fan")] {
        let mut turns = vec![CaseContext::new(&view, case_in_phase(Phase::new_preparing(secs_after_noon(0))))];
        let kind = RequestKind::Drain {
            node: "pve2".into(),
            reason: again.into(),
            yes: false,
            shut_down: Default::default(),
            no_ticket: false,
            approved_plan: None,
        };
        let request = OperatorRequest {
            id: RequestId("r".into()),
            by: "bob".into(),
            at: secs_after_noon(NOW),
            ask: kind,
            revision: None,
        };
        let mut out = TurnDecision::default();
        apply_request(
            &request,
            RequestTargets {
                contexts: &mut turns,
                round_set: &mut RoundSet::from_view(&view),
                outages: &mut OutageTracker::from_observation(&view, &mut out),
                watches: &mut GuestWatches::from_view(&view),
            },
            &mut 2,
            &view,
            &mut out,
        );
        let kept = CaseOrigin::Person { by: "bob".into(), reason: reason.into(), yes: false };
        assert_eq!(turns[0].case.origin, kept, "after {again:?}");
    }
}
