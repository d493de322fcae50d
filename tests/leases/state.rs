//! The model's state: the database's rows, the outside systems and two instances. It is kept small, because every field
//! multiplies the number of states.
//!
//! Time is stored only as remaining ticks, so that the state space is finite. For the same reason, terms are renumbered
//! by their order after each move ([`ModelState::renumber_terms`]).

/// A number of remaining ticks; negative means expired.
pub type TicksLeft = i8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ModelState {
    pub lease: LeaseRow,
    pub flag: FlagCase,
    pub order: OrderCase,
    pub instances: [ModelInstance; 2],
    /// The calls in flight to the cluster or the ticket system, sorted.
    pub calls: [Option<InFlightCall>; MAX_CALLS],
    pub violation: Option<InvariantViolation>,
}

/// The most calls that can be in flight at once. The model panics if there are more.
pub const MAX_CALLS: usize = 3;

/// The cluster's row in the database's lease table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LeaseRow {
    pub holder: Option<u8>,
    pub term: u8,
    /// `until - now()`; -1 is `until < now()`.
    pub left: TicksLeft,
}

/// The first case sets a flag, which is an observable and repeatable step. A person may abort this case.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct FlagCase {
    pub phase: FlagPhase,
    pub owed: bool,
    /// The flag was observed in the cluster at least once.
    pub seen: bool,
    /// A person has requested that the case be aborted.
    pub abort_requested: bool,
    /// Whether the flag is really set in the cluster.
    pub is_set: bool,
    /// The highest term that has committed a decision about this case.
    pub last_term: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum FlagPhase {
    Holding,
    GivingBack,
    Closed,
}

/// The second case opens a work order. A search may miss a new ticket, so only the step's id prevents a duplicate.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct OrderCase {
    pub status: OrderStatus,
    /// How many tickets really exist in the ticket system.
    pub tickets: u8,
    pub last_term: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum OrderStatus {
    Unplanned,
    Owed,
    Done,
}

/// One instance. There is no "alive" field: a stopped, dead or disconnected instance simply makes no moves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ModelInstance {
    pub held: Option<HeldLease>,
    pub request: LeaseRequest,
    pub turn: TurnProgress,
    /// A statement that is still in flight to the database although the instance stopped waiting for it.
    pub late_statement: Option<LateStatement>,
    /// The ticks since the instance took its lease, capped at `observation_ticks`.
    pub observed_ticks: u8,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct HeldLease {
    pub term: u8,
    pub count: LeaseCountdown,
}

/// The lease time that remains according to an instance's two clocks, and the clock faults since the countdown started.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct LeaseCountdown {
    pub monotonic: TicksLeft,
    pub wall: TicksLeft,
    /// Both clocks have run slow by the margin.
    pub slow: bool,
    pub monotonic_stopped: bool,
    pub wall_set_back: bool,
}

/// An instance's pending request to take or renew the lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LeaseRequest {
    Idle,
    Take(LeaseCountdown),
    Renew(HeldLease),
    /// The database granted the request, but the instance has not read the reply yet.
    Granted(HeldLease),
}

/// How far an instance is in its current turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum TurnProgress {
    Idle,
    /// The instance has decided, and its commit is in flight.
    Committing(ModelCommit),
    /// The commit succeeded, and these steps remain to be started.
    Steps {
        term: u8,
        todo: PendingSteps,
    },
    /// The lease check passed, but the call is not sent yet. Used only if `stops_before_sending` is set.
    Checked {
        term: u8,
        todo: PendingSteps,
        stopped: u8,
    },
    /// A call is in flight; the steps in `rest` follow it.
    Calling {
        term: u8,
        rest: PendingSteps,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct PendingSteps {
    pub flag: Option<CallAction>,
    pub order: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum CallAction {
    Set,
    Clear,
    OpenOrder,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ModelCommit {
    pub term: u8,
    pub flag: Option<FlagWrite>,
    pub order: Option<OrderWrite>,
    pub todo: PendingSteps,
    /// The flag case has not changed since this commit's turn read it.
    pub flag_fits: bool,
    pub order_fits: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum FlagWrite {
    Owe,
    /// The value tells whether the flag was observed.
    GiveBack(bool),
    DropDebt,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum OrderWrite {
    Owe,
    Found,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum LateStatement {
    Take,
    Renew {
        term: u8,
    },
    Commit(ModelCommit),
    /// Records that the work order was opened, after the call has returned.
    Record {
        term: u8,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct InFlightCall {
    pub instance: u8,
    /// The sender still waits for the call. This is false after a crash, because a helper may outlive its process.
    pub awaited: bool,
    pub term: u8,
    pub act: CallAction,
    pub left: TicksLeft,
    pub slow: bool,
}

/// A violated invariant of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum InvariantViolation {
    /// Two tickets for one planned order.
    TwoTickets,
    /// A former leader's call took effect after its successor had started to act on the case.
    StaleEffect,
    /// A former leader wrote to the database.
    PastHolderWrote,
    /// The flag is set, or a call to set it is in flight, but no debt is stored.
    DebtForgotten,
    /// A case is closed and owes something.
    ClosedOwing,
    /// Both instances may start a step at the same moment.
    TwoLeaders,
}

impl ModelState {
    pub fn new() -> Self {
        let proc = ModelInstance {
            held: None,
            request: LeaseRequest::Idle,
            turn: TurnProgress::Idle,
            late_statement: None,
            observed_ticks: 0,
        };
        Self {
            lease: LeaseRow { holder: None, term: 0, left: -1 },
            flag: FlagCase {
                phase: FlagPhase::Holding,
                owed: false,
                seen: false,
                abort_requested: false,
                is_set: false,
                last_term: 0,
            },
            order: OrderCase { status: OrderStatus::Unplanned, tickets: 0, last_term: 0 },
            instances: [proc; 2],
            calls: [None; MAX_CALLS],
            violation: None,
        }
    }

    /// Replaces each term with its rank. Terms are only ever compared, so equivalent states merge.
    pub fn renumber_terms(&mut self) {
        let mut terms = 1_u32 << self.lease.term;
        self.for_each_term(&mut |term| terms |= 1 << *term);
        let rank = |term: u8| (terms & ((1_u32 << term) - 1)).count_ones() as u8;
        self.for_each_term(&mut |term| *term = rank(*term));
        self.lease.term = rank(self.lease.term);
        self.flag.last_term = rank(self.flag.last_term);
        self.order.last_term = rank(self.order.last_term);
        self.calls.sort_unstable_by_key(|call| (call.is_none(), *call));
    }

    /// Visits every term that an instance, statement or call still refers to.
    fn for_each_term(&mut self, visit: &mut impl FnMut(&mut u8)) {
        for proc in &mut self.instances {
            if let Some(held) = &mut proc.held {
                visit(&mut held.term);
            }
            match &mut proc.request {
                LeaseRequest::Renew(held) | LeaseRequest::Granted(held) => visit(&mut held.term),
                LeaseRequest::Idle | LeaseRequest::Take(_) => {}
            }
            match &mut proc.turn {
                TurnProgress::Committing(commit) => visit(&mut commit.term),
                TurnProgress::Steps { term, .. }
                | TurnProgress::Checked { term, .. }
                | TurnProgress::Calling { term, .. } => visit(term),
                TurnProgress::Idle => {}
            }
            match &mut proc.late_statement {
                Some(LateStatement::Commit(commit)) => visit(&mut commit.term),
                Some(LateStatement::Renew { term } | LateStatement::Record { term }) => visit(term),
                Some(LateStatement::Take) | None => {}
            }
        }
        for call in self.calls.iter_mut().flatten() {
            visit(&mut call.term);
        }
    }
}
