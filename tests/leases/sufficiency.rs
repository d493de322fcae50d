//! The intended protocol keeps every invariant under each kind of fault, and never reaches a state in which nobody can
//! lead.

use super::explore::{StateGraph, explore_states};
use super::moves::{self, ModelMove};
use super::rules::{CallTimeout, EnabledFaults, PROTOCOL, ProtocolRules};
use super::state::{InvariantViolation, ModelState};

pub const ALL_VIOLATIONS: [InvariantViolation; 6] = [
    InvariantViolation::TwoTickets,
    InvariantViolation::StaleEffect,
    InvariantViolation::PastHolderWrote,
    InvariantViolation::DebtForgotten,
    InvariantViolation::ClosedOwing,
    InvariantViolation::TwoLeaders,
];

/// The lease duration for tests with many states. It is shorter in debug builds, which are too slow for more.
pub const TTL_OF_MANY_STATES: i8 = if cfg!(debug_assertions) { 2 } else { 3 };

#[test]
#[cfg_attr(debug_assertions, ignore = "too many states for a debug build: tests/run leases")]
fn statements_may_arrive_late() {
    assert_protocol_holds(ProtocolRules {
        faults: EnabledFaults { late_statements: true, ..PROTOCOL.faults },
        ..PROTOCOL
    });
}

#[test]
fn clocks_may_run_slow_within_the_margin() {
    assert_protocol_holds(ProtocolRules { faults: EnabledFaults { slow_clocks: true, ..PROTOCOL.faults }, ..PROTOCOL });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "too many states for a debug build: tests/run leases")]
fn one_clock_may_stand_or_be_set() {
    let faults = EnabledFaults { clock_jumps: true, ..PROTOCOL.faults };
    assert_protocol_holds(ProtocolRules { ttl: TTL_OF_MANY_STATES, faults, ..PROTOCOL });
}

#[test]
fn calls_may_take_the_rest_of_the_lease() {
    let faults = EnabledFaults { slow_clocks: true, ..PROTOCOL.faults };
    assert_protocol_holds(ProtocolRules { call_timeout: CallTimeout::RestOfLease, faults, ..PROTOCOL });
}

#[test]
#[cfg_attr(debug_assertions, ignore = "too many states for a debug build: tests/run leases")]
fn two_faults_may_come_together() {
    let faults = EnabledFaults { late_statements: true, slow_clocks: true, ..PROTOCOL.faults };
    assert_protocol_holds(ProtocolRules { ttl: 2, faults, ..PROTOCOL });
}

fn assert_protocol_holds(rules: ProtocolRules) {
    let graph = explore_states(rules, &ALL_VIOLATIONS);
    println!("{} states, {} moves, {} deep: {:?}", graph.states.len(), graph.edges.len(), graph.depth, rules.faults);
    if let Some((violation, at)) = graph.first_violation {
        panic!("{violation:?} after {:#?}", graph.path_to(at));
    }
    assert_not_vacuous(&graph);
    assert_liveness(&graph);
}

/// Asserts that the model reaches interesting states, because a model in which nothing happens keeps every invariant.
fn assert_not_vacuous(graph: &StateGraph) {
    let some = |what: &str, found: &dyn Fn(&ModelState) -> bool| {
        assert!(graph.states.keys().any(found), "no state in which {what}");
    };
    some("the person's abort is through", &|world| world.flag.abort_requested && moves::is_settled(world));
    some("nobody ever called off, and all is done", &|world| !world.flag.abort_requested && moves::is_settled(world));
    some("a call outlives its process", &|world| world.calls.iter().flatten().any(|call| !call.awaited));
    if graph.rules.faults.slow_clocks {
        some("a call is on its way to the last moment of its lease", &|world| {
            world.lease.left == 0 && world.calls.iter().flatten().any(|call| Some(call.instance) == world.lease.holder)
        });
    }
}

/// Asserts that from every state each instance can become leader and finish all work by its own moves and time alone,
/// whatever the other instance did.
pub fn assert_liveness(graph: &StateGraph) {
    for instance in 0..2 {
        let leads = |world: &ModelState| {
            let proc = world.instances[usize::from(instance)];
            let mine =
                world.lease.holder == Some(instance) && proc.held.is_some_and(|held| held.term == world.lease.term);
            mine && graph.rules.may_begin_call(proc.held.as_ref())
        };
        for (what, ticks) in [
            ("leads", graph.min_ticks_to_goal(instance, leads)),
            ("is done", graph.min_ticks_to_goal(instance, moves::is_settled)),
        ] {
            let never = ticks.iter().filter(|ticks| ticks.is_none()).count();
            let most = ticks.iter().flatten().max().copied().unwrap_or(0);
            println!("  instance {instance} {what} after at most {most} ticks");
            assert_eq!(never, 0, "states from which instance {instance} never {what}");
            let soon = what != "leads" || most <= u32::from(graph.rules.ttl.unsigned_abs()) + 1;
            assert!(soon, "nobody leads for {most} ticks, and no lease lasts as long");
        }
    }
}

/// Finds and prints a shortest sequence of moves that leads to this violation.
pub fn shortest_path_to(rules: ProtocolRules, violation: InvariantViolation) -> Option<Vec<ModelMove>> {
    let graph = explore_states(rules, &[violation]);
    println!("{} states until {violation:?}", graph.states.len());
    let (_, at) = graph.first_violation?;
    let path = graph.path_to(at);
    path.iter().for_each(|step| println!("  {step:?}"));
    Some(path)
}
