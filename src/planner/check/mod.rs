//! Verifies a plan: carries it out in a simple model of the cluster and lists every rule that it breaks.
//!
//! It shares only data types with the search, so that a bug has to be made twice to go unnoticed. A plan that it
//! rejects is never shown, approved or carried out.

mod cluster_model;

use std::fmt;

use cluster_model::CheckCluster;

use super::instance::{
    GuestIndex, MoveCost, NodeIndex, PlanKind, PlannerAffinityKind, PlannerInstance, THROTTLED_GAIN,
};
use super::outcome::{PlannedMove, PlannerResult, UnplacedReason};

/// What the plan check does with a move that is due to start when its target has no room.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MoveAdmission {
    /// The move starts only when its target has room.
    Guarded,
    /// The move starts regardless; a lack of room is a violation.
    Unguarded,
}

/// A rule that the plan breaks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlanViolation {
    /// The target cannot accept the guest when its move starts.
    Refused {
        guest: GuestIndex,
        to: NodeIndex,
        why: UnplacedReason,
    },
    /// The guest's move never gets to start.
    Stuck {
        guest: GuestIndex,
    },
    /// The plan separates guests that were together and must stay together.
    Split {
        rule: usize,
    },
    /// The plan shuts down a guest that may not be shut down.
    MayNotStop {
        guest: GuestIndex,
    },
    /// The guest is left on its node, and the plan does not say so.
    Undeclared {
        guest: GuestIndex,
    },
    HasTarget {
        guest: GuestIndex,
        to: NodeIndex,
    },
}

impl fmt::Display for PlanViolation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Refused { guest, to, why } => {
                write!(f, "guest #{guest} cannot go to node #{to}: {}", why.name())
            }
            Self::Stuck { guest } => write!(f, "the turn of guest #{guest} never comes"),
            Self::Split { rule } => write!(f, "rule #{rule} keeps guests together, the plan does not"),
            Self::MayNotStop { guest } => write!(f, "guest #{guest} may not be shut down"),
            Self::Undeclared { guest } => write!(f, "guest #{guest} is left behind without a word"),
            Self::HasTarget { guest, to } => {
                write!(f, "guest #{guest} is said to be stuck, but could go to node #{to}")
            }
        }
    }
}

/// The result of carrying a plan out in the model.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlanCheckResult {
    pub violations: Vec<PlanViolation>,
    /// The plan's total duration in seconds.
    pub makespan: f64,
    pub throttled: f64,
}

/// Simulates the plan from its first move to its last, and returns the rules that it breaks. If the plan's
/// `guard_dirty` is set, moves that would slow a guest down are held back.
pub fn check_plan(inst: &PlannerInstance, plan: &PlannerResult, admission: MoveAdmission) -> PlanCheckResult {
    let mut run = PlanExecution::new(inst, plan, admission);
    run.run_to_completion();
    run.record_final_state_violations();
    run.checked
}

struct PlanExecution<'a> {
    inst: &'a PlannerInstance,
    plan: &'a PlannerResult,
    admission: MoveAdmission,
    world: CheckCluster<'a>,
    waiting: Vec<&'a PlannedMove>,
    active: Vec<ActiveMove>,
    /// For each guest, the number of its moves that have not ended.
    pending: Vec<u32>,
    now: f64,
    checked: PlanCheckResult,
}

struct ActiveMove {
    guest: GuestIndex,
    from: NodeIndex,
    to: NodeIndex,
    dirty: f64,
    /// The remaining work: seconds of fixed overhead, Mbit of disks and Mbit of memory.
    left: MoveCost,
}

impl<'a> PlanExecution<'a> {
    fn new(inst: &'a PlannerInstance, plan: &'a PlannerResult, admission: MoveAdmission) -> Self {
        let mut pending = vec![0; inst.guests.len()];
        plan.moves.iter().for_each(|m| pending[m.guest] += 1);
        let mut run = Self {
            inst,
            plan,
            admission,
            world: CheckCluster::new(inst),
            waiting: plan.moves.iter().filter(|m| !m.running).collect(),
            active: Vec::new(),
            pending,
            now: 0.0,
            checked: PlanCheckResult::default(),
        };
        // Start the moves that are already running without checking them. They were checked when they really started.
        plan.moves.iter().filter(|m| m.running).for_each(|m| run.start_move(m));
        for guest in &plan.stops {
            if !inst.guests[*guest].may_stop {
                run.checked.violations.push(PlanViolation::MayNotStop { guest: *guest });
            }
            run.world.stop_guest(*guest);
        }
        run
    }

    fn run_to_completion(&mut self) {
        loop {
            self.start_due_moves();
            if self.active.is_empty() {
                break;
            }
            while !self.advance_and_report_if_move_ended() {}
        }
        let stuck = self.waiting.iter().map(|m| PlanViolation::Stuck { guest: m.guest });
        self.checked.violations.extend(stuck);
    }

    /// Starts every move that is due, in the plan's order.
    fn start_due_moves(&mut self) {
        let mut i = 0;
        while i < self.waiting.len() {
            let next = self.waiting[i];
            let wave = self.waiting.iter().map(|m| m.wave).min();
            let earlier = self
                .active
                .iter()
                .any(|a| self.plan.moves.iter().any(|m| m.guest == a.guest && m.to == a.to && Some(m.wave) < wave));
            if Some(next.wave) != wave || earlier || !self.may_start_move(next) {
                i += 1;
                continue;
            }
            let why = self.world.refusal_reason(next.guest, next.to);
            if let Some(why) = why {
                if self.admission == MoveAdmission::Guarded && why != UnplacedReason::Immovable {
                    i += 1;
                    continue;
                }
                let refused = PlanViolation::Refused { guest: next.guest, to: next.to, why };
                self.checked.violations.push(refused);
            }
            self.start_move(next);
            self.waiting.remove(i);
            i = 0;
        }
    }

    fn may_start_move(&self, planned_move: &PlannedMove) -> bool {
        let p = &self.inst.params;
        let from = self.world.at[planned_move.guest];
        let sending = self.active.iter().filter(|a| a.from == from).count();
        let receiving = self.active.iter().filter(|a| a.to == planned_move.to).count();
        sending < p.slots_out
            && receiving < p.slots_in
            && p.max_parallel.is_none_or(|most| self.active.len() < most)
            && planned_move.after.iter().all(|guest| self.pending[*guest] == 0)
            && !(self.plan.guard_dirty && !self.active.is_empty() && self.would_throttle(planned_move, from))
    }

    fn start_move(&mut self, planned_move: &PlannedMove) {
        let guest = &self.inst.guests[planned_move.guest];
        let work = self.inst.move_cost(guest);
        self.active.push(ActiveMove {
            guest: planned_move.guest,
            from: self.world.at[planned_move.guest],
            to: planned_move.to,
            dirty: work.dirty,
            left: work,
        });
        self.world.begin_move(planned_move.guest, planned_move.to);
    }

    /// Whether starting the move would slow a guest down. As in real execution, every running move counts, even one
    /// that is not transferring yet.
    fn would_throttle(&self, planned_move: &PlannedMove, source: NodeIndex) -> bool {
        let dirty = self.inst.move_cost(&self.inst.guests[planned_move.guest]).dirty;
        let short = |src: NodeIndex, dst: NodeIndex, dirty: f64| {
            let out = self.active.iter().filter(|a| a.from == src).count() + usize::from(src == source);
            let into = self.active.iter().filter(|a| a.to == dst).count() + usize::from(dst == planned_move.to);
            self.mbit_per_sec_per_move(src, out, dst, into) * (1.0 - THROTTLED_GAIN) < dirty
        };
        short(source, planned_move.to, dirty)
            || self.active.iter().any(|a| a.dirty > 0.0 && short(a.from, a.to, a.dirty))
    }

    fn mbit_per_sec_per_move(
        &self,
        src: NodeIndex,
        outgoing_count: usize,
        dst: NodeIndex,
        incoming_count: usize,
    ) -> f64 {
        let src = self.inst.nodes[src].nic;
        let dst = self.inst.nodes[dst].nic;
        (src / outgoing_count.max(1) as f64).min(dst / incoming_count.max(1) as f64).min(self.inst.params.stream)
    }

    fn current_mbit_per_sec(&self, active_move: &ActiveMove) -> f64 {
        let wired = || self.active.iter().filter(|a| a.left.fixed <= 0.0);
        let out = wired().filter(|a| a.from == active_move.from).count();
        let into = wired().filter(|a| a.to == active_move.to).count();
        self.mbit_per_sec_per_move(active_move.from, out, active_move.to, into)
    }

    /// Advances the time to the next event. Returns `true` if a move ended then.
    fn advance_and_report_if_move_ended(&mut self) -> bool {
        let rates: Vec<f64> = self.active.iter().map(|a| self.current_mbit_per_sec(a)).collect();
        let net = |a: &ActiveMove, rate: f64| (rate - a.dirty).max(THROTTLED_GAIN * rate);
        let mut dt = f64::INFINITY;
        for (a, rate) in self.active.iter().zip(&rates) {
            dt = dt.min(match &a.left {
                left if left.fixed > 0.0 => left.fixed,
                left if left.disk > 0.0 => left.disk / rate,
                left => left.memory / net(a, *rate),
            });
        }
        self.now += dt;
        for (a, rate) in self.active.iter_mut().zip(&rates) {
            let by = |left: f64, by: f64, done: f64| if left - by <= done { 0.0 } else { left - by };
            if a.left.fixed > 0.0 {
                a.left.fixed = by(a.left.fixed, dt, 1e-9);
            } else if a.left.disk > 0.0 {
                a.left.disk = by(a.left.disk, rate * dt, 1e-6);
            } else if a.left.memory > 0.0 {
                if a.dirty > rate * (1.0 - THROTTLED_GAIN) + 1e-6 {
                    self.checked.throttled += dt;
                }
                let net = (rate - a.dirty).max(THROTTLED_GAIN * rate);
                a.left.memory = by(a.left.memory, net * dt, 1e-6);
            }
        }
        let over = |a: &ActiveMove| a.left.fixed <= 0.0 && a.left.disk <= 0.0 && a.left.memory <= 0.0;
        let ended: Vec<(GuestIndex, NodeIndex)> =
            self.active.iter().filter(|a| over(a)).map(|a| (a.guest, a.to)).collect();
        self.active.retain(|a| !over(a));
        for (guest, to) in &ended {
            let must_move = match self.inst.kind {
                PlanKind::Drain => self.inst.must_move(*guest),
                PlanKind::Return => self.inst.must_move(*guest) && self.inst.guests[*guest].home == Some(*to),
            };
            if must_move {
                self.checked.makespan = self.now;
            }
            self.world.end_move(*guest);
            self.pending[*guest] -= 1;
        }
        !ended.is_empty()
    }

    /// Checks the rules that must hold once all moves have ended.
    fn record_final_state_violations(&mut self) {
        let inst = self.inst;
        let world = &self.world;
        let mut found = Vec::new();
        for (r, rule) in
            inst.rules.iter().enumerate().filter(|(_, r)| r.strict && r.kind == PlannerAffinityKind::Together)
        {
            let run: Vec<GuestIndex> = rule.guests.iter().copied().filter(|g| !world.stopped[*g]).collect();
            // A move that is already running began before this plan, so it does not count as splitting its group. The
            // group's other guests must still stay together.
            let under_way = |g: &GuestIndex| self.plan.moves.iter().any(|m| m.running && m.guest == *g);
            let rest: Vec<GuestIndex> = run.iter().copied().filter(|g| !under_way(g)).collect();
            let same = |who: &[GuestIndex], place: &dyn Fn(GuestIndex) -> NodeIndex| {
                who.windows(2).all(|w| place(w[0]) == place(w[1]))
            };
            if same(&run, &|g| inst.guests[g].node) && !same(&rest, &|g| world.at[g]) {
                found.push(PlanViolation::Split { rule: r });
            }
        }
        for guest in inst.guests_to_move() {
            let there = match inst.kind {
                PlanKind::Drain => world.at[guest] != inst.guests[guest].node || world.stopped[guest],
                PlanKind::Return => Some(world.at[guest]) == inst.guests[guest].home,
            };
            if there {
                continue;
            }
            let Some(left) = self.plan.left.iter().find(|left| left.guest == guest) else {
                found.push(PlanViolation::Undeclared { guest });
                continue;
            };
            for node in inst.remaining_nodes().filter(|_| !left.blockers.is_empty()) {
                let reason = left.blockers.iter().find(|(n, _)| *n == node).map(|(_, why)| *why);
                if reason != Some(UnplacedReason::NPlusOne) && world.refusal_reason(guest, node).is_none() {
                    found.push(PlanViolation::HasTarget { guest, to: node });
                }
            }
        }
        self.checked.violations.extend(found);
    }
}
