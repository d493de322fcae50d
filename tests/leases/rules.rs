//! The protocol's rules as switches. [`PROTOCOL`] is the intended design, and tests switch off one rule at a time to
//! show that it is needed.

use super::state::{HeldLease, LeaseCountdown, TicksLeft};

#[derive(Clone, Copy, Debug)]
pub struct ProtocolRules {
    pub ttl: TicksLeft,
    pub margin: TicksLeft,
    /// How many ticks of the lease must remain for a call to start.
    pub call_ticks: TicksLeft,
    pub call_timeout: CallTimeout,
    /// Immediately before each call, the instance checks that the lease will outlast it.
    pub checks_lease_before_call: bool,
    /// The check before a call also requires the term under which the step was committed.
    pub steps_keep_their_term: bool,
    /// Each write locks the lease's row and requires its holder and term to be unchanged.
    pub fenced: bool,
    /// Each write requires that the case has not changed since it was read.
    pub checks_revisions: bool,
    /// The lease countdown starts before the request is sent, not when its reply is read.
    pub counts_from_sending: bool,
    pub clocks: CountdownClocks,
    /// A step's id depends only on its case and subject.
    pub stable_step_ids: bool,
    /// A lease is released only between two turns.
    pub releases_between_turns: bool,
    /// A lease is released only while no take or renew request is pending.
    pub releases_without_request: bool,
    /// How many ticks a leader must have observed before it drops a debt that is not visible in the cluster.
    pub observation_ticks: u8,
    /// A debt that was visible earlier is dropped as soon as it disappears.
    pub seen_is_paid: bool,
    pub faults: EnabledFaults,
}

/// When a call times out at its client, even if the process that started it has died.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CallTimeout {
    /// After `call_ticks`.
    Fixed,
    /// When the lease, as it stood at the start of the call, expires.
    RestOfLease,
    /// After this many ticks. This models a call that only its own process would have cancelled in time.
    Longer(TicksLeft),
}

/// Which clocks an instance uses for its lease countdown. With both, the earlier expiry applies.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CountdownClocks {
    Both,
    Monotonic,
    Wall,
}

/// The optional faults. Stopped and killed instances and an unreachable database are always modelled.
#[derive(Clone, Copy, Debug, Default)]
pub struct EnabledFaults {
    /// A statement may reach the database after its sender stopped waiting.
    pub late_statements: bool,
    /// A clock may run slow, by one tick in each lease.
    pub slow_clocks: bool,
    /// The monotonic clock may stop (a suspended machine) or the wall clock may be set, but only one of them per lease.
    pub clock_jumps: bool,
    /// Both clocks may be wrong during the same lease.
    pub both_at_once: bool,
    /// For up to how many ticks an instance may be stopped between checking its lease and sending a call.
    pub stops_before_sending: Option<u8>,
}

/// The intended protocol, with the smallest tick counts at which every rule matters.
pub const PROTOCOL: ProtocolRules = ProtocolRules {
    ttl: 3,
    margin: 1,
    call_ticks: 1,
    call_timeout: CallTimeout::Fixed,
    checks_lease_before_call: true,
    steps_keep_their_term: true,
    fenced: true,
    checks_revisions: true,
    counts_from_sending: true,
    clocks: CountdownClocks::Both,
    stable_step_ids: true,
    releases_between_turns: true,
    releases_without_request: true,
    observation_ticks: 0,
    seen_is_paid: true,
    faults: EnabledFaults {
        late_statements: false,
        slow_clocks: false,
        clock_jumps: false,
        both_at_once: false,
        stops_before_sending: None,
    },
};

impl ProtocolRules {
    pub fn fresh_countdown(&self) -> LeaseCountdown {
        let left = self.ttl - self.margin;
        LeaseCountdown { monotonic: left, wall: left, slow: false, monotonic_stopped: false, wall_set_back: false }
    }

    pub fn ticks_left(&self, count: &LeaseCountdown) -> TicksLeft {
        match self.clocks {
            CountdownClocks::Both => count.monotonic.min(count.wall),
            CountdownClocks::Monotonic => count.monotonic,
            CountdownClocks::Wall => count.wall,
        }
    }

    /// Whether, by the holder's own countdown, enough of the lease remains for a call.
    pub fn may_begin_call(&self, held: Option<&HeldLease>) -> bool {
        held.is_some_and(|held| self.ticks_left(&held.count) >= self.call_ticks)
    }
}
