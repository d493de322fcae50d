//! Turns an order of jobs (migrations) into a timetable. Each node that is a bottleneck has a queue of jobs, called a
//! lane. The jobs of a lane start in order. Each job starts once the number of running jobs in its lane is below that
//! job's limit.
//!
//! The search varies only the order and these limits. They can describe every timetable in which jobs start when others
//! end.

use super::job::{JobIndex, ScheduleWorkload};
use super::network::NetworkSimulation;

/// A candidate schedule: the values that the search varies.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ScheduleCandidate {
    /// All jobs, in their preferred starting order.
    pub order: Vec<JobIndex>,
    /// One limit per job: a job with data to send starts only when fewer jobs than this are running in its lane.
    pub parallel_max: Vec<u16>,
    /// Whether to hold back a start that would throttle a guest.
    pub avoid_throttling: bool,
}

/// How good a timetable is.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct ScheduleScore {
    pub makespan: f64,
    pub throttled: f64,
    /// Seconds until the last move has ended, including moves that only make room.
    pub total: f64,
}

impl ScheduleScore {
    /// Throttling harms a customer, so a throttled second weighs as much as ten seconds of drain time.
    pub(crate) fn weighted_cost(&self) -> f64 {
        self.makespan + 10.0 * self.throttled + 1e-4 * self.total
    }
}

/// When a job starts and ends, and which job's end allowed it to start.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct JobStart {
    pub job: JobIndex,
    pub starts: f64,
    pub ends: f64,
    pub trigger: Option<JobIndex>,
}

/// How many jobs at the front of a queue are examined to find one that can start. The first jobs may be waiting for
/// another node.
const LOOK_AHEAD: usize = 6;

pub(crate) struct ScheduleSimulator<'a> {
    workload: &'a ScheduleWorkload,
    flow: NetworkSimulation<'a>,
    queues: Vec<Vec<JobIndex>>,
    heads: Vec<usize>,
    state: Vec<SimulatedJobState>,
    ended: Vec<JobIndex>,
    /// Whether HA has been asked to move its guests but has not begun. Until it begins, the migration slots are free
    /// for pitlane's own moves.
    is_ha_pending: bool,
    pub steps: u64,
}

#[derive(Clone, Copy, PartialEq)]
enum SimulatedJobState {
    Waiting,
    Running,
    Done,
}

impl<'a> ScheduleSimulator<'a> {
    pub(crate) fn new(workload: &'a ScheduleWorkload) -> Self {
        Self {
            workload,
            flow: NetworkSimulation::new(workload),
            queues: vec![Vec::new(); workload.lanes.len()],
            heads: vec![0; workload.lanes.len()],
            state: vec![SimulatedJobState::Waiting; workload.jobs.len()],
            ended: Vec::new(),
            is_ha_pending: false,
            steps: 0,
        }
    }

    /// Simulates a candidate schedule. Gives up, with an infinite duration, once it is certain to take longer than
    /// `limit_secs`.
    pub(crate) fn simulate_candidate(
        &mut self,
        candidate: &ScheduleCandidate,
        limit_secs: f64,
        mut start_log: Option<&mut Vec<JobStart>>,
    ) -> ScheduleScore {
        self.flow.reset();
        self.heads.fill(0);
        self.state.fill(SimulatedJobState::Waiting);
        self.queues.iter_mut().for_each(Vec::clear);
        let jobs = &self.workload.jobs;
        let canary = self.workload.canary;
        let theirs = (0..jobs.len()).filter(|job| jobs[*job].is_moved_by_ha);
        let ours = candidate.order.iter().copied().filter(|job| Some(*job) != canary && !jobs[*job].is_moved_by_ha);
        for job in canary.into_iter().chain(theirs).chain(ours) {
            self.queues[jobs[job].lane].push(job);
        }
        let mut score = ScheduleScore::default();
        for (job, _) in self.workload.jobs.iter().enumerate().filter(|(_, job)| job.running) {
            self.start_job(job, None, &mut start_log);
        }
        let mut trigger = None;
        self.is_ha_pending = true;
        self.start_ready_jobs(candidate, trigger, usize::MAX, &mut start_log);
        self.is_ha_pending = false;
        loop {
            self.start_ready_jobs(candidate, trigger, LOOK_AHEAD, &mut start_log);
            if self.flow.running.is_empty() {
                // The only job that can start may be further back in the queue, behind the jobs that wait for it.
                self.start_ready_jobs(candidate, trigger, usize::MAX, &mut start_log);
            }
            if self.flow.running.is_empty() {
                break;
            }
            let mut ended = std::mem::take(&mut self.ended);
            self.flow.advance_to_next_event(&mut ended);
            // Skip ahead until a job ends. No new job can start before then, because only a job's end frees resources.
            while ended.is_empty() {
                self.flow.advance_to_next_event(&mut ended);
            }
            for job in &ended {
                self.state[*job] = SimulatedJobState::Done;
                if self.workload.jobs[*job].must_move {
                    score.makespan = self.flow.now;
                }
                if let Some(start) = start_log.as_mut().and_then(|r| r.iter_mut().find(|s| s.job == *job)) {
                    start.ends = self.flow.now;
                }
            }
            trigger = ended.last().copied();
            self.ended = ended;
            if self.flow.now > limit_secs {
                self.steps += self.flow.steps;
                return ScheduleScore { makespan: f64::INFINITY, ..score };
            }
        }
        self.steps += self.flow.steps;
        score.total = self.flow.now;
        score.throttled = self.flow.throttled;
        score
    }

    fn start_ready_jobs(
        &mut self,
        candidate: &ScheduleCandidate,
        trigger: Option<JobIndex>,
        look_ahead: usize,
        start_log: &mut Option<&mut Vec<JobStart>>,
    ) {
        for lane in 0..self.queues.len() {
            while let Some(job) = self.next_ready_job(candidate, lane, look_ahead) {
                self.start_job(job, trigger, start_log);
            }
        }
    }

    fn start_job(&mut self, job: JobIndex, trigger: Option<JobIndex>, start_log: &mut Option<&mut Vec<JobStart>>) {
        self.flow.start_job(job);
        self.state[job] = SimulatedJobState::Running;
        if let Some(start_log) = start_log {
            start_log.push(JobStart { job, starts: self.flow.now, ends: f64::INFINITY, trigger });
        }
    }

    /// The job of this lane that can start at the current time, if any.
    fn next_ready_job(&mut self, candidate: &ScheduleCandidate, lane: usize, look_ahead: usize) -> Option<JobIndex> {
        let Self { workload, flow, queues, heads, state, is_ha_pending, .. } = self;
        let queue = &queues[lane];
        while queue.get(heads[lane]).is_some_and(|job| state[*job] != SimulatedJobState::Waiting) {
            heads[lane] += 1;
        }
        let waiting = queue[heads[lane]..].iter().copied().filter(|job| state[*job] == SimulatedJobState::Waiting);
        for at in waiting.take(look_ahead) {
            let job = &workload.jobs[at];
            let alone = workload.canary.is_some_and(|canary| at != canary && state[canary] != SimulatedJobState::Done);
            if alone || flow.running.len() >= workload.slots_all {
                return None;
            }
            if job.is_moved_by_ha {
                if *is_ha_pending {
                    continue;
                }
                let running = flow.running.iter().filter(|r| workload.jobs[r.job].is_moved_by_ha).count();
                return (running < workload.workers).then_some(at);
            }
            if job.work.needs_network() && flow.wired[lane] >= candidate.parallel_max[at] && flow.wired[lane] > 0 {
                return None;
            }
            let waits = job.after.iter().any(|other| state[*other] != SimulatedJobState::Done);
            let full = usize::from(flow.out[job.from]) >= workload.slots_out
                || usize::from(flow.into[job.to]) >= workload.slots_in;
            if waits || full {
                continue;
            }
            if candidate.avoid_throttling && !flow.running.is_empty() && flow.would_throttle(at) {
                return None;
            }
            return Some(at);
        }
        None
    }
}
