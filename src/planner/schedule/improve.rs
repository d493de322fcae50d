//! Searches for a better order: starts from a few good candidates, then makes many small changes and keeps those that
//! help or hardly hurt.
//!
//! The search is deterministic: the changes come from a fixed sequence, and it ends after a number of simulated events,
//! not seconds. The further the result is from the lower bound, the longer it runs.

use super::super::options::SearchEffort;
use super::decode::{ScheduleCandidate, ScheduleScore, ScheduleSimulator};
use super::job::{JobIndex, ScheduleWorkload};

/// The search stops once the duration is within this factor of the lower bound.
const GOAL_FACTOR: f64 = 1.004;
/// The stages of the search. Each has a budget of simulated events and a factor. A stage stops early once the plan's
/// duration is at most that factor times the lower bound. Simulating an event takes about ten nanoseconds.
const SEARCH_STAGES: [(u64, f64); 4] = [(150_000, 1.0), (1_000_000, 1.015), (5_000_000, 1.025), (12_000_000, 1.03)];

/// The search budget is at most this many simulated events per pair of jobs. A small plan has few possible orders and
/// needs less searching.
const EVENTS_PER_JOB_PAIR: u64 = 30_000;
/// A stage of the search must simulate at least this many events without improvement before it gives up.
const STALE_EVENTS_MIN: u64 = 100_000;

/// Without a `search_effort`, the result is the best starting candidate.
pub(crate) fn search_best_schedule(
    workload: &ScheduleWorkload,
    lower_bound_secs: f64,
    search_effort: Option<SearchEffort>,
) -> (ScheduleCandidate, ScheduleScore) {
    let mut simulator = ScheduleSimulator::new(workload);
    let (mut best, mut best_score) = best_initial_candidate(workload, &mut simulator);
    let Some(search_effort) = search_effort else { return (best, best_score) };
    if workload.jobs.len() < 2 {
        return (best, best_score);
    }
    let mut rng = XorShiftRng(0x9E37_79B9_7F4A_7C15);
    let mut candidate = best.clone();
    let mut cost = best_score.weighted_cost();
    let mut spent = 0;
    for (effort, until) in SEARCH_STAGES {
        let effort =
            search_effort.scale_search_budget(effort.min(EVENTS_PER_JOB_PAIR * (workload.jobs.len() as u64).pow(2)));
        let goal = GOAL_FACTOR.max(until) * lower_bound_secs;
        let begun = spent;
        let mut improved = spent;
        while spent < effort && spent - improved < STALE_EVENTS_MIN.max(effort.saturating_sub(begun) / 2) {
            if best_score.throttled == 0.0 && best_score.makespan <= goal {
                break;
            }
            simulator.steps = 0;
            let old = candidate.clone();
            mutate_candidate(&mut candidate, &mut rng);
            // To escape local optima, also accept a slightly worse candidate. The allowed margin shrinks to zero as the
            // budget is used up.
            let left = 1.0 - (spent - begun) as f64 / effort.saturating_sub(begun).max(1) as f64;
            let margin = 0.004 * lower_bound_secs * left * left;
            let limit = cost + margin;
            let score = simulator.simulate_candidate(&candidate, limit, None);
            spent += simulator.steps.max(1);
            if score.weighted_cost() <= limit {
                cost = score.weighted_cost();
                if cost < best_score.weighted_cost() {
                    improved = spent;
                    best = candidate.clone();
                    best_score = score;
                }
            } else {
                candidate = old;
            }
        }
        candidate = best.clone();
        cost = best_score.weighted_cost();
    }
    (best, best_score)
}

/// The best of several starting candidates: long or write-heavy jobs first.
fn best_initial_candidate(
    workload: &ScheduleWorkload,
    simulator: &mut ScheduleSimulator,
) -> (ScheduleCandidate, ScheduleScore) {
    let mut best: Option<(ScheduleCandidate, ScheduleScore)> = None;
    for order in [longest_first_order(workload), write_heavy_first_order(workload)] {
        for avoid_throttling in [true, false] {
            let candidate = ScheduleCandidate { order: order.clone(), avoid_throttling };
            let score = simulator.simulate_candidate(&candidate, f64::INFINITY, None);
            if best.as_ref().is_none_or(|(_, least)| score.weighted_cost() < least.weighted_cost()) {
                best = Some((candidate, score));
            }
        }
    }
    best.unwrap_or_else(|| (ScheduleCandidate { order: Vec::new(), avoid_throttling: true }, ScheduleScore::default()))
}

/// Orders the migrations: first those that make room, then those with the longest way to the end. That is a migration's
/// own duration, or the time that its target needs for it and all shorter ones. Otherwise the small guests of one target
/// would be left at the end, and could not fill the slots.
fn longest_first_order(workload: &ScheduleWorkload) -> Vec<JobIndex> {
    let jobs = &workload.jobs;
    let mut order: Vec<JobIndex> = (0..jobs.len()).collect();
    order.sort_by(|a, b| jobs[*b].secs.total_cmp(&jobs[*a].secs));

    let mut queue_secs_by_target = vec![0.0; workload.nics.len()];
    let mut remaining_secs = vec![0.0; jobs.len()];
    for index in order.iter().rev() {
        let job = &jobs[*index];
        remaining_secs[*index] = job.secs;
        if !job.is_moved_by_ha {
            queue_secs_by_target[job.to] += job.secs / workload.slots_in as f64;
            remaining_secs[*index] = job.secs.max(queue_secs_by_target[job.to]);
        }
    }

    order.sort_by(|a, b| {
        jobs[*a].must_move.cmp(&jobs[*b].must_move).then(remaining_secs[*b].total_cmp(&remaining_secs[*a]))
    });
    order
}

/// Orders the migrations with write-heavy guests first, while few others are running, because every parallel stream
/// slows them down.
fn write_heavy_first_order(workload: &ScheduleWorkload) -> Vec<JobIndex> {
    let mut order = longest_first_order(workload);
    let busy = |job: &JobIndex| workload.jobs[*job].work.dirty > 0.1 * workload.jobs[*job].rate;
    order.sort_by_key(|job| (workload.jobs[*job].must_move, !busy(job)));
    order
}

fn mutate_candidate(candidate: &mut ScheduleCandidate, rng: &mut XorShiftRng) {
    let n = candidate.order.len();
    let i = rng.next_random_below(n);
    let j = rng.next_random_below(n);
    match rng.next_random_below(7) {
        0..=2 => candidate.order.swap(i, j),
        3 | 4 => {
            let job = candidate.order.remove(i);
            candidate.order.insert(j, job);
        }
        _ => candidate.order.swap(i, (i + 1) % n),
    }
}

/// A xorshift generator, which gives the same pseudo-random sequence on every run.
struct XorShiftRng(u64);

impl XorShiftRng {
    fn next_random_below(&mut self, bound: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        ((u128::from(self.0) * bound as u128) >> 64) as usize
    }
}
