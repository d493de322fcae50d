//! Approvals in stored states that no story can reach.

use pitlane_model::case::Phase;
use pitlane_model::state::StoredState;
use pitlane_model::wait::ApprovalWait;

use super::*;
use crate::decide;
use crate::fixture::{case_in_phase, observed_cluster, secs_after_noon, test_rules};

#[test]
fn a_removed_policy_requires_two_people_for_recovery_and_power() {
    let seen = observed_cluster();
    let mut rules = test_rules();
    rules.policies[0].name = MANUAL_POLICY.into();
    for (policy, needs_two) in [(MANUAL_POLICY, false), ("removed", true)] {
        let case = Case { policy: policy.into(), ..case_in_phase(Phase::new_preparing(secs_after_noon(0))) };
        let node = case.node.clone();
        let state = StoredState { cases: vec![case], ..StoredState::default() };
        let view = DecisionView::new(&state, &seen, &rules);
        for rule in [ApprovalRule::for_recovery(&node, &view), ApprovalRule::for_order(&node, &view)] {
            assert_eq!(matches!(rule.approve(None, &"alice".into()), Ok(Approvers::FirstOfTwo(_))), needs_two);
        }
    }
}

#[test]
fn a_stored_yes_from_a_trial_lapses_although_the_mode_has_changed_since() {
    let mut case = case_in_phase(Phase::new_preparing(secs_after_noon(0)));
    case.wait = Some(ApprovalWait::ObserveOnly.into());
    let state = StoredState { cases: vec![case], ..StoredState::default() };
    let decision = decide(&state, &observed_cluster(), &test_rules()).decision;
    assert!(matches!(decision.cases[0].origin, CaseOrigin::Person { yes: false, .. }));
}
