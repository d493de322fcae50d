//! Tests what no lease can prevent: an instance checks its lease, is stopped before it sends the call, and resumes when
//! another leads. The checker finds this stale effect, and shows that it is the only harm. Nothing is done twice or
//! written by the old leader, no debt is dropped if the new leader observes for long enough, and all work still
//! finishes.

use super::explore::explore_states;
use super::rules::{CountdownClocks, EnabledFaults, PROTOCOL, ProtocolRules};
use super::state::InvariantViolation;
use super::sufficiency::{ALL_VIOLATIONS, assert_liveness, shortest_path_to};

/// Shorter than in the other tests, because counting observation time multiplies the states.
const TTL: i8 = 2;

/// The instance is stopped for longer than a lease lasts.
const STOPPED_TICKS: u8 = TTL.unsigned_abs() + 1;

/// After this many ticks a stopped instance has sent its call, and the call has ended.
const OBSERVATION_TICKS: u8 = STOPPED_TICKS + PROTOCOL.call_ticks.unsigned_abs();

const STOP_BEFORE_SEND: ProtocolRules = ProtocolRules {
    faults: EnabledFaults { stops_before_sending: Some(STOPPED_TICKS), ..PROTOCOL.faults },
    ttl: TTL,
    ..PROTOCOL
};

#[test]
fn a_stop_between_lease_check_and_call_causes_a_stale_effect() {
    assert!(shortest_path_to(STOP_BEFORE_SEND, InvariantViolation::StaleEffect).is_some());
}

#[test]
fn without_an_observation_time_a_stale_call_loses_its_debt() {
    assert!(shortest_path_to(STOP_BEFORE_SEND, InvariantViolation::DebtForgotten).is_some());
}

/// Waiting only for debts that were never seen is not enough: the next leader sets the flag, clears it and drops the
/// debt before the stale call arrives.
#[test]
fn a_stale_call_loses_its_debt_if_it_was_released_once() {
    assert!(
        shortest_path_to(
            ProtocolRules { observation_ticks: OBSERVATION_TICKS, ..STOP_BEFORE_SEND },
            InvariantViolation::DebtForgotten
        )
        .is_some()
    );
}

#[test]
#[cfg_attr(debug_assertions, ignore = "too many states for a debug build: tests/run leases")]
fn a_stale_effect_is_the_only_violation() {
    let rules = ProtocolRules { observation_ticks: OBSERVATION_TICKS, seen_is_paid: false, ..STOP_BEFORE_SEND };
    let other_violations: Vec<InvariantViolation> =
        ALL_VIOLATIONS.into_iter().filter(|violation| *violation != InvariantViolation::StaleEffect).collect();
    let graph = explore_states(rules, &other_violations);
    println!("{} states, {} moves, {} deep", graph.states.len(), graph.edges.len(), graph.depth);
    if let Some((violation, at)) = graph.first_violation {
        panic!("{violation:?} after {:#?}", graph.path_to(at));
    }
    assert_liveness(&graph);
}

/// Models a virtual machine that is paused and whose clocks are not corrected afterwards.
#[test]
#[cfg_attr(debug_assertions, ignore = "too many states for a debug build: tests/run leases")]
fn two_faulty_clocks_in_one_lease_cause_a_stale_effect() {
    let faults = EnabledFaults { clock_jumps: true, both_at_once: true, ..PROTOCOL.faults };
    assert!(
        shortest_path_to(
            ProtocolRules { ttl: TTL, clocks: CountdownClocks::Both, faults, ..PROTOCOL },
            InvariantViolation::StaleEffect
        )
        .is_some()
    );
}
