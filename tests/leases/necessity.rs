//! Each rule of the protocol is necessary: without it the checker finds a violation and prints a shortest path to it.
//! With the rule, each of these configurations is among those shown to be safe.

use super::rules::{CallTimeout, CountdownClocks, EnabledFaults, PROTOCOL, ProtocolRules};
use super::state::InvariantViolation;
use super::sufficiency::{TTL_OF_MANY_STATES, shortest_path_to};

fn assert_violation_found(rules: ProtocolRules, violation: InvariantViolation) {
    let path = shortest_path_to(rules, violation)
        .unwrap_or_else(|| panic!("{violation:?} is not found: the rule is not needed"));
    assert!(path.len() > 3, "nobody can have led before so few moves: {path:?}");
}

const SLOW_CLOCKS: EnabledFaults = EnabledFaults { slow_clocks: true, ..PROTOCOL.faults };
const CLOCK_JUMPS: EnabledFaults = EnabledFaults { clock_jumps: true, ..PROTOCOL.faults };
const LATE_STATEMENTS: EnabledFaults = EnabledFaults { late_statements: true, ..PROTOCOL.faults };

#[test]
fn without_a_lease_check_before_each_call_there_are_stale_effects() {
    assert_violation_found(
        ProtocolRules { checks_lease_before_call: false, ..PROTOCOL },
        InvariantViolation::StaleEffect,
    );
}

#[test]
fn without_the_fence_a_past_holder_writes() {
    assert_violation_found(ProtocolRules { fenced: false, ..PROTOCOL }, InvariantViolation::PastHolderWrote);
}

#[test]
fn counting_from_the_reply_allows_two_leaders() {
    assert_violation_found(ProtocolRules { counts_from_sending: false, ..PROTOCOL }, InvariantViolation::TwoLeaders);
}

#[test]
fn counting_from_the_reply_allows_stale_effects() {
    assert_violation_found(ProtocolRules { counts_from_sending: false, ..PROTOCOL }, InvariantViolation::StaleEffect);
}

#[test]
fn steps_from_an_earlier_term_cause_stale_effects() {
    assert_violation_found(ProtocolRules { steps_keep_their_term: false, ..PROTOCOL }, InvariantViolation::StaleEffect);
}

#[test]
fn a_late_commit_without_a_revision_closes_a_case_that_owes() {
    assert_violation_found(
        ProtocolRules { checks_revisions: false, faults: LATE_STATEMENTS, ..PROTOCOL },
        InvariantViolation::ClosedOwing,
    );
}

#[test]
fn the_monotonic_clock_alone_is_not_enough() {
    assert_violation_found(
        ProtocolRules { clocks: CountdownClocks::Monotonic, ttl: TTL_OF_MANY_STATES, faults: CLOCK_JUMPS, ..PROTOCOL },
        InvariantViolation::StaleEffect,
    );
}

#[test]
fn the_wall_clock_alone_is_not_enough() {
    assert_violation_found(
        ProtocolRules { clocks: CountdownClocks::Wall, ttl: TTL_OF_MANY_STATES, faults: CLOCK_JUMPS, ..PROTOCOL },
        InvariantViolation::StaleEffect,
    );
}

#[test]
fn without_a_margin_a_slow_clock_causes_stale_effects() {
    assert_violation_found(
        ProtocolRules { margin: 0, faults: SLOW_CLOCKS, ..PROTOCOL },
        InvariantViolation::StaleEffect,
    );
}

#[test]
fn a_call_without_its_own_timeout_causes_stale_effects() {
    assert_violation_found(
        ProtocolRules { call_timeout: CallTimeout::Longer(PROTOCOL.ttl), ..PROTOCOL },
        InvariantViolation::StaleEffect,
    );
}

#[test]
fn a_random_step_id_allows_two_tickets() {
    assert_violation_found(ProtocolRules { stable_step_ids: false, ..PROTOCOL }, InvariantViolation::TwoTickets);
}

#[test]
fn releasing_the_lease_during_a_turn_allows_stale_effects() {
    assert_violation_found(
        ProtocolRules { releases_between_turns: false, ..PROTOCOL },
        InvariantViolation::StaleEffect,
    );
}

#[test]
fn releasing_the_lease_with_a_pending_request_allows_two_leaders() {
    assert_violation_found(
        ProtocolRules { releases_without_request: false, ..PROTOCOL },
        InvariantViolation::TwoLeaders,
    );
}
