//! Decides when each guest moves. The goals are a saturated network, no throttled guest, and a node that is empty as
//! early as possible.
//!
//! Only the order and the dependencies between moves are binding. Times are a forecast, and execution never depends on
//! them. A move depends on another only if that makes room for it, or if both together would throttle a guest.

mod decode;
mod improve;
mod job;
mod network;

use decode::ScheduleSimulator;
use improve::search_best_schedule;
use job::ScheduleWorkload;

use super::instance::{GuestIndex, PlanKind, PlannerInstance, PlannerMoveMethod};
use super::options::{HaMoveModel, SearchEffort};
use super::order::OrderedMove;
use super::outcome::PlannedMove;

/// The moves with their dependencies, in starting order, with the total duration and the seconds for which guests are
/// throttled.
#[derive(Clone, Debug, Default)]
pub(crate) struct MoveTimetable {
    pub moves: Vec<PlannedMove>,
    pub makespan: f64,
    pub throttled: f64,
}

impl MoveTimetable {
    /// Appends `part`, which starts `delay_secs` after this timetable ends, or at once if this one is empty.
    pub(crate) fn append_after_delay(&mut self, part: Self, delay_secs: f64) {
        let last = |moves: &[PlannedMove]| moves.iter().map(|m| m.ends).fold(0.0, f64::max);
        let wave = self.moves.iter().map(|m| m.wave + 1).max().unwrap_or(0);
        let begins = if self.moves.is_empty() { 0.0 } else { last(&self.moves) + delay_secs };
        self.moves.extend(part.moves.into_iter().map(|m| PlannedMove {
            starts: begins + m.starts,
            ends: begins + m.ends,
            wave: wave + m.wave,
            ..m
        }));
        self.makespan = if part.makespan > 0.0 { begins + part.makespan } else { self.makespan };
        self.throttled += part.throttled;
    }
}

pub(crate) fn schedule_moves(
    inst: &PlannerInstance,
    ha_model: &HaMoveModel,
    moves: &[OrderedMove],
    lower_bound_secs: f64,
    canary: Option<GuestIndex>,
    effort: Option<SearchEffort>,
) -> MoveTimetable {
    let workload = ScheduleWorkload::from_moves(inst, ha_model, moves, canary);
    let (candidate, _) = search_best_schedule(&workload, lower_bound_secs, effort);
    let mut starts = Vec::with_capacity(moves.len());
    let score = ScheduleSimulator::new(&workload).simulate_candidate(&candidate, f64::INFINITY, Some(&mut starts));
    let planned = starts.iter().map(|start| {
        let job = &workload.jobs[start.job];
        let first = canary == Some(job.guest);
        let mut after: Vec<GuestIndex> = job.after.iter().map(|j| workload.jobs[*j].guest).collect();
        if let Some(awaited) = start.held_until.map(|j| workload.jobs[j].guest)
            && !after.contains(&awaited)
        {
            after.push(awaited);
        }
        PlannedMove {
            guest: job.guest,
            to: job.to,
            running: job.running,
            after,
            wave: u32::from(canary.is_some() && !first),
            starts: start.starts,
            ends: start.ends,
        }
    });
    MoveTimetable { moves: planned.collect(), makespan: score.makespan, throttled: score.throttled }
}

/// Chooses the guest for the trial migration: the smallest one that pitlane itself migrates live. If migration between
/// the nodes is broken, only this guest is affected.
pub(crate) fn choose_canary(inst: &PlannerInstance, moves: &[OrderedMove]) -> Option<GuestIndex> {
    let live = moves.iter().map(|m| m.guest).filter(|g| {
        let guest = &inst.guests[*g];
        guest.running
            && guest.way == PlannerMoveMethod::Live
            && !guest.ha
            && inst.must_move(*g)
            && inst.kind == PlanKind::Drain
    });
    live.filter(|g| moves.iter().all(|m| m.guest != *g || m.after.is_empty()))
        .min_by_key(|g| (inst.guests[*g].used as u64, *g))
}
