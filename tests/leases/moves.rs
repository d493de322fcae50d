//! The model's transitions. Each move is atomic, and any other moves and any number of ticks may come between two of
//! them. A stopped process is therefore one that makes no moves, a killed process is one that restarts later, and an
//! unreachable database is one whose statements get lost.

use super::rules::ProtocolRules;
use super::state::{
    CallAction, FlagPhase, HeldLease, InFlightCall, InvariantViolation, LateStatement, LeaseCountdown, LeaseRequest,
    ModelState, OrderStatus, TurnProgress,
};
use super::{lease_requests, turns};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ModelMove {
    Begin,
    Tick,
    /// A tick during which one instance's clocks fall behind.
    TickWithFault(u8, ClockFault),
    /// An instance's wall clock is set back.
    ClockSetBack(u8),
    ClockSetAhead(u8),
    PersonAborts,
    /// A call reaches the cluster or the ticket system.
    CallArrives(u8, CallAction),
    /// An instance is killed and restarts. One of its statements may still be in flight.
    Crashes(u8),
    RequestsLease(u8),
    /// The database executes a lease request, and its reply arrives or is lost.
    LeaseRequestExecuted(u8, ReplyFate),
    LeaseRequestLost(u8),
    ReadsGrant(u8),
    ReleasesLease(u8),
    Decides(u8),
    CommitExecuted(u8, ReplyFate),
    /// The instance stops waiting for its commit, which may still reach the database.
    StopsWaiting(u8),
    LateStatement(u8),
    StatementLost(u8),
    ChecksLease(u8),
    BeginsStep(u8),
    /// A step is skipped, because its deadline has passed or the kill switch is on.
    SkipsStep(u8),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClockFault {
    BothSlow,
    MonotonicStops,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplyFate {
    Arrives,
    GetsLost,
}

/// Who must act for a move to happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MoveActor {
    Instance(u8),
    Time,
    /// People, randomness and faults. Progress must never depend on these moves.
    Environment,
}

impl ModelMove {
    pub fn actor(self) -> MoveActor {
        match self {
            Self::Tick => MoveActor::Time,
            Self::CallArrives(instance, _) => MoveActor::Instance(instance),
            Self::RequestsLease(instance)
            | Self::LeaseRequestExecuted(instance, ReplyFate::Arrives)
            | Self::ReadsGrant(instance)
            | Self::Decides(instance)
            | Self::CommitExecuted(instance, ReplyFate::Arrives)
            | Self::StopsWaiting(instance)
            | Self::LateStatement(instance)
            | Self::ChecksLease(instance)
            | Self::BeginsStep(instance)
            | Self::SkipsStep(instance) => MoveActor::Instance(instance),
            _ => MoveActor::Environment,
        }
    }
}

pub type Successors = Vec<(ModelMove, ModelState)>;

/// Appends every possible move and its resulting state to `next`.
pub fn add_all_moves(rules: &ProtocolRules, world: &ModelState, next: &mut Successors) {
    add_tick_moves(rules, world, next);
    if world.flag.phase == FlagPhase::Holding && !world.flag.abort_requested {
        let mut after = *world;
        after.flag.abort_requested = true;
        next.push((ModelMove::PersonAborts, after));
    }
    for slot in 0..world.calls.len() {
        if let Some(call) = world.calls[slot] {
            add_call_arrival_moves(rules, world, slot, call, next);
        }
    }
    for instance in 0..2 {
        add_clock_set_moves(rules, world, instance, next);
        add_crash_moves(rules, world, instance, next);
        lease_requests::add_lease_moves(rules, world, instance, next);
        turns::add_turn_moves(rules, world, instance, next);
    }
    for (_, after) in next {
        after.violation = after.violation.or_else(|| find_state_violation(rules, after));
    }
}

/// Checks the invariants that depend only on the state, not on the move that led to it.
fn find_state_violation(rules: &ProtocolRules, world: &ModelState) -> Option<InvariantViolation> {
    let may_yet = world.calls.iter().flatten().any(|call| call.act == CallAction::Set);
    if (world.flag.is_set || may_yet) && !world.flag.owed {
        return Some(InvariantViolation::DebtForgotten);
    }
    if world.flag.phase == FlagPhase::Closed && world.flag.owed {
        return Some(InvariantViolation::ClosedOwing);
    }
    let both = world.instances.iter().all(|proc| rules.may_begin_call(proc.held.as_ref()));
    both.then_some(InvariantViolation::TwoLeaders)
}

/// Adds the moves in which time advances by one tick. At most one instance's clocks fall behind.
fn add_tick_moves(rules: &ProtocolRules, world: &ModelState, next: &mut Successors) {
    next.push((ModelMove::Tick, state_after_tick(rules, world, None)));
    for instance in 0..2 {
        let counts = || countdowns_of(world, instance);
        let slow = counts().all(|count| !count.slow)
            && world.calls.iter().flatten().all(|call| call.instance != instance || !call.slow);
        let counting = counts().next().is_some() || world.calls.iter().flatten().any(|call| call.instance == instance);
        if rules.faults.slow_clocks && slow && counting {
            let fault = ClockFault::BothSlow;
            next.push((
                ModelMove::TickWithFault(instance, fault),
                state_after_tick(rules, world, Some((instance, fault))),
            ));
        }
        let other_clock_faulty = counts().any(|count| count.wall_set_back) && !rules.faults.both_at_once;
        if rules.faults.clock_jumps && !other_clock_faulty && counts().next().is_some() {
            let fault = ClockFault::MonotonicStops;
            next.push((
                ModelMove::TickWithFault(instance, fault),
                state_after_tick(rules, world, Some((instance, fault))),
            ));
        }
    }
}

fn state_after_tick(rules: &ProtocolRules, world: &ModelState, fault: Option<(u8, ClockFault)>) -> ModelState {
    let mut after = *world;
    let less = |left: &mut i8| *left = (*left - 1).max(0);
    after.lease.left = (after.lease.left - 1).max(-1);
    for instance in 0..2 {
        let fault = fault.filter(|(whose, _)| *whose == instance).map(|(_, fault)| fault);
        update_countdowns(&mut after, instance, |count| match fault {
            None => {
                less(&mut count.monotonic);
                less(&mut count.wall);
            }
            Some(ClockFault::BothSlow) => count.slow = true,
            Some(ClockFault::MonotonicStops) => {
                less(&mut count.wall);
                count.monotonic_stopped = true;
            }
        });
        let mut ended = false;
        for slot in &mut after.calls {
            match slot {
                Some(call) if call.instance != instance => {}
                Some(call) if fault == Some(ClockFault::BothSlow) => call.slow = true,
                // The call has timed out at its client, so it can no longer arrive.
                Some(call) if call.left == 0 => {
                    ended |= call.awaited;
                    *slot = None;
                }
                Some(call) => call.left -= 1,
                None => {}
            }
        }
        if ended {
            turns::continue_after_call(&mut after, instance);
        }
        let proc = &mut after.instances[usize::from(instance)];
        if proc.held.is_some() {
            proc.observed_ticks = (proc.observed_ticks + 1).min(rules.observation_ticks);
        }
        if let (TurnProgress::Checked { stopped, .. }, Some(max)) = (&mut proc.turn, rules.faults.stops_before_sending)
        {
            *stopped = (*stopped + 1).min(max.saturating_add(1));
        }
    }
    after
}

fn add_clock_set_moves(rules: &ProtocolRules, world: &ModelState, instance: u8, next: &mut Successors) {
    if !rules.faults.clock_jumps || countdowns_of(world, instance).next().is_none() {
        return;
    }
    let other_clock_faulty =
        countdowns_of(world, instance).any(|count| count.monotonic_stopped) && !rules.faults.both_at_once;
    if !other_clock_faulty {
        let mut after = *world;
        update_countdowns(&mut after, instance, |count| {
            count.wall = rules.ttl;
            count.wall_set_back = true;
        });
        next.push((ModelMove::ClockSetBack(instance), after));
    }
    let mut after = *world;
    update_countdowns(&mut after, instance, |count| count.wall = 0);
    next.push((ModelMove::ClockSetAhead(instance), after));
}

/// The instance's countdowns: for the lease that it holds, and for one that it has requested.
fn countdowns_of(world: &ModelState, instance: u8) -> impl Iterator<Item = LeaseCountdown> {
    let proc = &world.instances[usize::from(instance)];
    let asked = match proc.request {
        LeaseRequest::Idle => None,
        LeaseRequest::Take(count)
        | LeaseRequest::Renew(HeldLease { count, .. })
        | LeaseRequest::Granted(HeldLease { count, .. }) => Some(count),
    };
    proc.held.map(|held| held.count).into_iter().chain(asked)
}

fn update_countdowns(world: &mut ModelState, instance: u8, change: impl Fn(&mut LeaseCountdown)) {
    let proc = &mut world.instances[usize::from(instance)];
    if let Some(held) = &mut proc.held {
        change(&mut held.count);
    }
    match &mut proc.request {
        LeaseRequest::Idle => {}
        LeaseRequest::Take(count)
        | LeaseRequest::Renew(HeldLease { count, .. })
        | LeaseRequest::Granted(HeldLease { count, .. }) => change(count),
    }
}

/// Adds the moves in which the instance is killed and restarts. Its calls stay in flight, because a helper may outlive
/// its process.
fn add_crash_moves(rules: &ProtocolRules, world: &ModelState, instance: u8, next: &mut Successors) {
    let proc = world.instances[usize::from(instance)];
    let mut late_statement = vec![proc.late_statement];
    match proc.request {
        _ if !rules.faults.late_statements => {}
        LeaseRequest::Take(_) => late_statement.push(Some(LateStatement::Take)),
        LeaseRequest::Renew(held) => late_statement.push(Some(LateStatement::Renew { term: held.term })),
        LeaseRequest::Idle | LeaseRequest::Granted(_) => {}
    }
    if let (TurnProgress::Committing(commit), true) = (proc.turn, rules.faults.late_statements) {
        late_statement.push(Some(LateStatement::Commit(commit)));
    }
    for late_statement in late_statement {
        let mut after = *world;
        after.instances[usize::from(instance)] = ModelState::new().instances[0];
        after.instances[usize::from(instance)].late_statement = late_statement;
        for call in after.calls.iter_mut().flatten() {
            call.awaited &= call.instance != instance;
        }
        if after != *world {
            next.push((ModelMove::Crashes(instance), after));
        }
    }
}

/// Adds the moves in which this call arrives, even if its sender has died.
fn add_call_arrival_moves(
    rules: &ProtocolRules,
    world: &ModelState,
    slot: usize,
    call: InFlightCall,
    next: &mut Successors,
) {
    let mut after = *world;
    after.calls[slot] = None;
    apply_call(rules, &mut after, call);
    let step = ModelMove::CallArrives(call.instance, call.act);
    if call.awaited {
        turns::continue_after_call(&mut after, call.instance);
        if call.act == CallAction::OpenOrder {
            // The call's result is recorded at once, late, or never.
            let mut recorded = after;
            turns::record_order_opened(&mut recorded, rules, call.instance, call.term);
            next.push((step, recorded));
            let late_statement = &mut after.instances[usize::from(call.instance)].late_statement;
            if rules.faults.late_statements && late_statement.is_none() {
                let mut late = after;
                late.instances[usize::from(call.instance)].late_statement =
                    Some(LateStatement::Record { term: call.term });
                next.push((step, late));
            }
        }
    }
    next.push((step, after));
}

fn apply_call(rules: &ProtocolRules, after: &mut ModelState, call: InFlightCall) {
    let acted = match call.act {
        CallAction::Set => {
            after.flag.is_set = true;
            after.flag.last_term
        }
        CallAction::Clear => {
            after.flag.is_set = false;
            after.flag.last_term
        }
        CallAction::OpenOrder => {
            // The ticket system recognizes a step's id and opens only one ticket for it.
            let known = rules.stable_step_ids && after.order.tickets > 0;
            after.order.tickets += u8::from(!known);
            after.order.last_term
        }
    };
    if call.term < acted {
        after.violation = Some(InvariantViolation::StaleEffect);
    } else if after.order.tickets > 1 {
        after.violation = Some(InvariantViolation::TwoTickets);
    }
    after.order.tickets = after.order.tickets.min(2);
}

/// Whether both cases have reached their goal and nothing is left to do.
pub fn is_settled(world: &ModelState) -> bool {
    let flag = match (world.flag.abort_requested, world.flag.phase) {
        (false, FlagPhase::Holding) => world.flag.owed && world.flag.is_set,
        (_, FlagPhase::Closed) => !world.flag.owed && !world.flag.is_set,
        (true, FlagPhase::Holding) | (_, FlagPhase::GivingBack) => false,
    };
    flag && world.order.status == OrderStatus::Done && world.order.tickets == 1
}
