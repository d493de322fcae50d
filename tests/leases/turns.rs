//! Models an instance's loop: observe, decide, commit, act. There are two cases with one step each. A step's
//! `not_after` is left out, which only allows more behaviours.

use super::lease_requests;
use super::moves::{ModelMove, ReplyFate, Successors};
use super::rules::{CallTimeout, ProtocolRules};
use super::state::{
    CallAction, FlagPhase, FlagWrite, HeldLease, InFlightCall, InvariantViolation, LateStatement, ModelCommit,
    ModelState, OrderStatus, OrderWrite, PendingSteps, TurnProgress,
};

pub fn add_turn_moves(rules: &ProtocolRules, world: &ModelState, instance: u8, next: &mut Successors) {
    let i = usize::from(instance);
    let proc = world.instances[i];
    match proc.turn {
        TurnProgress::Idle => {
            let Some(held) = proc.held else { return add_late_statement_moves(rules, world, instance, next) };
            // The ticket search may miss a ticket that already exists.
            let finds: &[bool] = if world.order.tickets > 0 { &[true, false] } else { &[false] };
            for finds in finds {
                if let Some(commit) = decide_commit(rules, world, held.term, proc.observed_ticks, *finds) {
                    let mut after = *world;
                    after.instances[i].turn = TurnProgress::Committing(commit);
                    next.push((ModelMove::Decides(instance), after));
                }
            }
        }
        TurnProgress::Committing(commit) => {
            for answer in [ReplyFate::Arrives, ReplyFate::GetsLost] {
                let mut after = *world;
                after.instances[i].turn = TurnProgress::Idle;
                let written = apply_commit(&mut after, rules, instance, &commit);
                if written && answer == ReplyFate::Arrives {
                    after.instances[i].turn = turn_for_steps(commit.term, commit.todo);
                }
                next.push((ModelMove::CommitExecuted(instance, answer), after));
            }
            if rules.faults.late_statements && proc.late_statement.is_none() {
                let mut after = *world;
                after.instances[i].turn = TurnProgress::Idle;
                after.instances[i].late_statement = Some(LateStatement::Commit(commit));
                next.push((ModelMove::StopsWaiting(instance), after));
            }
        }
        TurnProgress::Steps { term, todo } => {
            let mut after = *world;
            after.instances[i].turn = turn_for_steps(term, split_first_step(todo).1);
            next.push((ModelMove::SkipsStep(instance), after));
            if may_send_call(rules, world, instance, term) {
                let mut after = *world;
                match rules.faults.stops_before_sending {
                    None => send_call(&mut after, rules, instance, term, todo),
                    Some(_) => after.instances[i].turn = TurnProgress::Checked { term, todo, stopped: 0 },
                }
                let step = match rules.faults.stops_before_sending {
                    None => ModelMove::BeginsStep(instance),
                    Some(_) => ModelMove::ChecksLease(instance),
                };
                next.push((step, after));
            }
        }
        TurnProgress::Checked { term, todo, stopped } => {
            let mut after = *world;
            if rules.faults.stops_before_sending.is_some_and(|max| stopped <= max) {
                send_call(&mut after, rules, instance, term, todo);
                next.push((ModelMove::BeginsStep(instance), after));
            } else {
                after.instances[i].turn = turn_for_steps(term, split_first_step(todo).1);
                next.push((ModelMove::SkipsStep(instance), after));
            }
        }
        TurnProgress::Calling { .. } => {}
    }
    add_late_statement_moves(rules, world, instance, next);
}

fn add_late_statement_moves(rules: &ProtocolRules, world: &ModelState, instance: u8, next: &mut Successors) {
    let i = usize::from(instance);
    let Some(statement) = world.instances[i].late_statement else { return };
    let mut lost = *world;
    lost.instances[i].late_statement = None;
    let mut after = lost;
    next.push((ModelMove::StatementLost(instance), lost));
    match statement {
        LateStatement::Take | LateStatement::Renew { .. } => {
            lease_requests::execute_late_statement(&mut after, rules, instance, &statement)
        }
        LateStatement::Commit(commit) => drop(apply_commit(&mut after, rules, instance, &commit)),
        LateStatement::Record { term } => record_order_opened(&mut after, rules, instance, term),
    }
    next.push((ModelMove::LateStatement(instance), after));
}

/// The statement that records the work order as opened reaches the database.
pub fn record_order_opened(after: &mut ModelState, rules: &ProtocolRules, instance: u8, term: u8) {
    if !rules.fenced || lease_requests::passes_fence(&after.lease, instance, term) {
        after.order.status = OrderStatus::Done;
        detect_stale_write(after, instance, term);
    }
}

/// Continues the instance's turn after its call has ended, whatever the result.
pub fn continue_after_call(world: &mut ModelState, instance: u8) {
    let turn = &mut world.instances[usize::from(instance)].turn;
    if let TurnProgress::Calling { term, rest } = *turn {
        *turn = turn_for_steps(term, rest);
    }
}

/// Removes commits, steps and statements that can only be refused or skipped, so that equivalent states merge.
pub fn prune_doomed_actions(rules: &ProtocolRules, world: &mut ModelState) {
    let lease = world.lease;
    for instance in 0..2 {
        let proc = &mut world.instances[usize::from(instance)];
        let refused = |term| rules.fenced && lease_requests::is_superseded(&lease, instance, term);
        let hopeless =
            |commit: &ModelCommit| (rules.checks_revisions && !commit.has_current_revisions()) || refused(commit.term);
        let skips = |term, held: Option<HeldLease>| {
            let asked = rules.checks_lease_before_call && rules.steps_keep_their_term;
            asked && held.is_none_or(|held| held.term != term)
        };
        match proc.turn {
            TurnProgress::Committing(commit) if hopeless(&commit) => proc.turn = TurnProgress::Idle,
            TurnProgress::Steps { term, .. } if skips(term, proc.held) => proc.turn = TurnProgress::Idle,
            _ => {}
        }
        match proc.late_statement {
            Some(LateStatement::Commit(commit)) if hopeless(&commit) => proc.late_statement = None,
            Some(LateStatement::Record { term }) if refused(term) => proc.late_statement = None,
            Some(LateStatement::Renew { term }) if lease_requests::is_superseded(&lease, instance, term) => {
                proc.late_statement = None
            }
            _ => {}
        }
        if proc.held.is_some_and(|held| refused(held.term) && !rules.may_begin_call(Some(&held))) {
            proc.held = None;
        }
        // The observation time is irrelevant here, so reset it to merge states.
        if proc.held.is_none() || world.flag.phase == FlagPhase::Closed {
            proc.observed_ticks = 0;
        }
    }
}

/// The commit that a turn decides on, or `None` if there is nothing to write.
fn decide_commit(rules: &ProtocolRules, world: &ModelState, term: u8, watched: u8, finds: bool) -> Option<ModelCommit> {
    let (flag, act) = decide_flag(rules, world, watched);
    let order = match world.order.status {
        OrderStatus::Done => None,
        OrderStatus::Owed if finds && rules.stable_step_ids => Some(OrderWrite::Found),
        OrderStatus::Unplanned | OrderStatus::Owed => Some(OrderWrite::Owe),
    };
    let todo = PendingSteps { flag: act, order: order == Some(OrderWrite::Owe) };
    let commit = ModelCommit { term, flag, order, todo, flag_fits: true, order_fits: true };
    (flag.is_some() || order.is_some()).then_some(commit)
}

fn decide_flag(rules: &ProtocolRules, world: &ModelState, watched: u8) -> (Option<FlagWrite>, Option<CallAction>) {
    let case = &world.flag;
    let clear = (case.is_set && case.owed).then_some(CallAction::Clear);
    match case.phase {
        FlagPhase::Holding if case.abort_requested => (Some(FlagWrite::GiveBack(case.is_set)), clear),
        // Save the debt before setting the flag, and repeat while the flag is not observed.
        FlagPhase::Holding if !case.is_set => (Some(FlagWrite::Owe), Some(CallAction::Set)),
        FlagPhase::Holding | FlagPhase::Closed => (None, None),
        // Clear the flag only if it is owed; otherwise somebody else set it.
        FlagPhase::GivingBack if clear.is_some() => (Some(FlagWrite::GiveBack(true)), clear),
        FlagPhase::GivingBack => {
            let sure = !case.owed || (case.seen && rules.seen_is_paid) || watched >= rules.observation_ticks;
            (sure.then_some(FlagWrite::DropDebt), None)
        }
    }
}

impl ModelCommit {
    /// Whether the cases that this commit writes are unchanged since they were read.
    fn has_current_revisions(&self) -> bool {
        (self.flag.is_none() || self.flag_fits) && (self.order.is_none() || self.order_fits)
    }
}

/// Applies a commit atomically if it passes the fence and the revision check. Returns whether it did.
fn apply_commit(after: &mut ModelState, rules: &ProtocolRules, instance: u8, commit: &ModelCommit) -> bool {
    if (rules.checks_revisions && !commit.has_current_revisions())
        || (rules.fenced && !lease_requests::passes_fence(&after.lease, instance, commit.term))
    {
        return false;
    }
    detect_stale_write(after, instance, commit.term);
    if let Some(write) = commit.flag {
        match write {
            FlagWrite::Owe => after.flag.owed = true,
            FlagWrite::GiveBack(saw) => {
                after.flag.phase = FlagPhase::GivingBack;
                // Track `seen` only if the rules use it, to keep the number of states small.
                after.flag.seen |= saw && rules.observation_ticks > 0 && rules.seen_is_paid;
            }
            FlagWrite::DropDebt => {
                after.flag.phase = FlagPhase::Closed;
                after.flag.owed = false;
            }
        }
        after.flag.last_term = after.flag.last_term.max(commit.term);
    }
    if let Some(write) = commit.order {
        after.order.status = match write {
            OrderWrite::Owe => OrderStatus::Owed,
            OrderWrite::Found => OrderStatus::Done,
        };
        after.order.last_term = after.order.last_term.max(commit.term);
    }
    for proc in &mut after.instances {
        let waiting = match &mut proc.turn {
            TurnProgress::Committing(commit) => Some(commit),
            _ => None,
        };
        let late = match &mut proc.late_statement {
            Some(LateStatement::Commit(commit)) => Some(commit),
            _ => None,
        };
        for other in waiting.into_iter().chain(late) {
            other.flag_fits &= commit.flag.is_none();
            other.order_fits &= commit.order.is_none();
        }
    }
    true
}

fn detect_stale_write(after: &mut ModelState, instance: u8, term: u8) {
    if lease_requests::is_superseded(&after.lease, instance, term) {
        after.violation = Some(InvariantViolation::PastHolderWrote);
    }
}

/// The lease check that happens immediately before each call.
fn may_send_call(rules: &ProtocolRules, world: &ModelState, instance: u8, term: u8) -> bool {
    let held = world.instances[usize::from(instance)].held;
    let same = !rules.steps_keep_their_term || held.is_some_and(|held| held.term == term);
    !rules.checks_lease_before_call || (same && rules.may_begin_call(held.as_ref()))
}

fn send_call(after: &mut ModelState, rules: &ProtocolRules, instance: u8, term: u8, todo: PendingSteps) {
    let (act, rest) = split_first_step(todo);
    let Some(act) = act else { return };
    let held = after.instances[usize::from(instance)].held;
    let left = match rules.call_timeout {
        CallTimeout::Fixed => rules.call_ticks,
        CallTimeout::RestOfLease => held.map_or(0, |held| rules.ticks_left(&held.count)).max(rules.call_ticks),
        CallTimeout::Longer(than) => than,
    };
    let slow = held.is_some_and(|held| held.count.slow);
    let free = after.calls.iter_mut().find(|slot| slot.is_none()).expect("room for another call");
    *free = Some(InFlightCall { instance, awaited: true, term, act, left, slow });
    after.instances[usize::from(instance)].turn = TurnProgress::Calling { term, rest };
}

fn split_first_step(todo: PendingSteps) -> (Option<CallAction>, PendingSteps) {
    match todo {
        PendingSteps { flag: Some(act), order } => (Some(act), PendingSteps { flag: None, order }),
        PendingSteps { flag: None, order: true } => {
            (Some(CallAction::OpenOrder), PendingSteps { flag: None, order: false })
        }
        PendingSteps { flag: None, order: false } => (None, todo),
    }
}

/// The turn state for these remaining steps: idle if there are none.
fn turn_for_steps(term: u8, todo: PendingSteps) -> TurnProgress {
    if split_first_step(todo).0.is_some() { TurnProgress::Steps { term, todo } } else { TurnProgress::Idle }
}
