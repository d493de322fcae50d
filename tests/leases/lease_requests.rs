//! Models how an instance takes, renews and releases the lease, and how the database responds. Only the database's
//! clock decides whether a lease has expired.

use super::moves::{ModelMove, ReplyFate, Successors};
use super::rules::ProtocolRules;
use super::state::{HeldLease, LateStatement, LeaseRequest, LeaseRow, ModelState, TurnProgress};

pub fn add_lease_moves(rules: &ProtocolRules, world: &ModelState, instance: u8, next: &mut Successors) {
    let i = usize::from(instance);
    let proc = world.instances[i];
    match proc.request {
        LeaseRequest::Idle => {
            if let Some(request) = useful_request(rules, world, proc.held) {
                let mut after = *world;
                after.instances[i].request = request;
                next.push((ModelMove::RequestsLease(instance), after));
            }
        }
        LeaseRequest::Take(_) | LeaseRequest::Renew(_) => {
            for answer in [ReplyFate::Arrives, ReplyFate::GetsLost] {
                let mut after = *world;
                execute_request(&mut after, rules, instance, answer);
                if rules.counts_from_sending && rules.releases_without_request {
                    // Under these two rules it makes no difference when the grant is read, so read it at once.
                    read_grant(&mut after, rules, instance);
                }
                next.push((ModelMove::LeaseRequestExecuted(instance, answer), after));
            }
            let mut after = *world;
            after.instances[i].request = LeaseRequest::Idle;
            next.push((ModelMove::LeaseRequestLost(instance), after));
        }
        LeaseRequest::Granted(_) => {
            let mut after = *world;
            read_grant(&mut after, rules, instance);
            next.push((ModelMove::ReadsGrant(instance), after));
        }
    }
    let between_turns = proc.turn == TurnProgress::Idle || !rules.releases_between_turns;
    let unasked = proc.request == LeaseRequest::Idle || !rules.releases_without_request;
    if let (Some(held), true, true) = (proc.held, unasked, between_turns) {
        let mut after = *world;
        if is_held_by(&world.lease, instance, held.term) {
            after.lease.left = after.lease.left.min(0);
        }
        after.instances[i].held = None;
        next.push((ModelMove::ReleasesLease(instance), after));
    }
}

/// The instance reads the grant of its take or renew request, if there is one.
fn read_grant(after: &mut ModelState, rules: &ProtocolRules, instance: u8) {
    let mine = &mut after.instances[usize::from(instance)];
    let LeaseRequest::Granted(held) = mine.request else { return };
    let count = if rules.counts_from_sending { held.count } else { rules.fresh_countdown() };
    mine.request = LeaseRequest::Idle;
    // A renewal keeps the observation time; a newly taken lease resets it.
    mine.observed_ticks = if mine.held.is_some() { mine.observed_ticks } else { 0 };
    mine.held = Some(HeldLease { count, ..held });
}

/// The request that would change something: taking a free lease, or renewing one whose countdown has advanced.
fn useful_request(rules: &ProtocolRules, world: &ModelState, held: Option<HeldLease>) -> Option<LeaseRequest> {
    let fresh = rules.fresh_countdown();
    match held {
        None => (world.lease.left < 0).then_some(LeaseRequest::Take(fresh)),
        Some(held) => {
            let younger = HeldLease { count: fresh, ..held };
            (held.count != fresh).then_some(LeaseRequest::Renew(younger))
        }
    }
}

fn is_held_by(lease: &LeaseRow, instance: u8, term: u8) -> bool {
    lease.holder == Some(instance) && lease.term == term
}

/// The database executes the instance's pending request. `answer` says whether the reply arrives.
fn execute_request(after: &mut ModelState, rules: &ProtocolRules, instance: u8, answer: ReplyFate) {
    let proc = &mut after.instances[usize::from(instance)];
    let request = std::mem::replace(&mut proc.request, LeaseRequest::Idle);
    let reached = answer == ReplyFate::Arrives;
    match request {
        LeaseRequest::Take(count) => {
            let granted = take_lease(&mut after.lease, rules, instance)
                .map(|term| LeaseRequest::Granted(HeldLease { term, count }));
            after.instances[usize::from(instance)].request = granted.filter(|_| reached).unwrap_or(LeaseRequest::Idle);
        }
        LeaseRequest::Renew(held) => match (renew_lease(&mut after.lease, rules, instance, held.term), reached) {
            (true, true) => proc.request = LeaseRequest::Granted(held),
            (false, true) => proc.held = None,
            (_, false) => {}
        },
        LeaseRequest::Idle | LeaseRequest::Granted(_) => {}
    }
}

fn take_lease(lease: &mut LeaseRow, rules: &ProtocolRules, instance: u8) -> Option<u8> {
    if lease.left >= 0 {
        return None;
    }
    *lease = LeaseRow { holder: Some(instance), term: lease.term + 1, left: rules.ttl };
    Some(lease.term)
}

fn renew_lease(lease: &mut LeaseRow, rules: &ProtocolRules, instance: u8, term: u8) -> bool {
    let still = is_held_by(lease, instance, term) && lease.left >= 0;
    if still {
        lease.left = rules.ttl;
    }
    still
}

/// Executes a take or renew statement that arrives after its sender stopped waiting.
pub fn execute_late_statement(after: &mut ModelState, rules: &ProtocolRules, instance: u8, statement: &LateStatement) {
    match statement {
        LateStatement::Take => drop(take_lease(&mut after.lease, rules, instance)),
        LateStatement::Renew { term } => drop(renew_lease(&mut after.lease, rules, instance, *term)),
        LateStatement::Commit(_) | LateStatement::Record { .. } => {}
    }
}

/// The check before each write: the writer still holds the lease with this term, and the lease has not expired.
pub fn passes_fence(lease: &LeaseRow, instance: u8, term: u8) -> bool {
    is_held_by(lease, instance, term) && lease.left > 0
}

/// Whether the lease has a different holder or term by now.
pub fn is_superseded(lease: &LeaseRow, instance: u8, term: u8) -> bool {
    !is_held_by(lease, instance, term)
}
