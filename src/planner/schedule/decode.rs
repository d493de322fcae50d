//! Turns an order of jobs (migrations) into a timetable. Each node that is a bottleneck has a queue of jobs, called a
//! lane. As in a real drain, a free slot takes the first job of its lane that may start.

use super::job::{JobIndex, ScheduleWorkload};
use super::network::NetworkSimulation;

/// A candidate schedule: the values that the search varies.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ScheduleCandidate {
    /// All jobs, in their preferred starting order.
    pub order: Vec<JobIndex>,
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

/// When a job starts and ends.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct JobStart {
    pub job: JobIndex,
    pub starts: f64,
    pub ends: f64,
    /// The job whose end this one awaited beside a free slot, because an earlier start would have throttled a guest.
    pub held_until: Option<JobIndex>,
}

pub(crate) struct ScheduleSimulator<'a> {
    workload: &'a ScheduleWorkload,
    flow: NetworkSimulation<'a>,
    queues: Vec<Vec<JobIndex>>,
    heads: Vec<usize>,
    state: Vec<SimulatedJobState>,
    ended: Vec<JobIndex>,
    /// The jobs that were held back since the last end, to avoid throttling.
    held: Vec<JobIndex>,
    /// [`JobStart::held_until`] for each job.
    held_until: Vec<Option<JobIndex>>,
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
            held: Vec::new(),
            held_until: vec![None; workload.jobs.len()],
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
        self.held_until.fill(None);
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
            self.start_job(job, &mut start_log);
        }
        self.is_ha_pending = true;
        self.start_ready_jobs(candidate, &mut start_log);
        self.is_ha_pending = false;
        loop {
            self.start_ready_jobs(candidate, &mut start_log);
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
            self.steps += self.held.len() as u64;
            for job in self.held.drain(..) {
                self.held_until[job] = ended.last().copied();
            }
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

    fn start_ready_jobs(&mut self, candidate: &ScheduleCandidate, start_log: &mut Option<&mut Vec<JobStart>>) {
        for lane in 0..self.queues.len() {
            while let Some(job) = self.next_ready_job(candidate, lane) {
                self.start_job(job, start_log);
            }
        }
    }

    fn start_job(&mut self, job: JobIndex, start_log: &mut Option<&mut Vec<JobStart>>) {
        self.flow.start_job(job);
        self.state[job] = SimulatedJobState::Running;
        if let Some(start_log) = start_log {
            start_log.push(JobStart {
                job,
                starts: self.flow.now,
                ends: f64::INFINITY,
                held_until: self.held_until[job],
            });
        }
    }

    /// The job of this lane that can start at the current time, if any.
    fn next_ready_job(&mut self, candidate: &ScheduleCandidate, lane: usize) -> Option<JobIndex> {
        let Self { workload, flow, queues, heads, state, is_ha_pending, held, .. } = self;
        let queue = &queues[lane];
        while queue.get(heads[lane]).is_some_and(|job| state[*job] != SimulatedJobState::Waiting) {
            heads[lane] += 1;
        }
        let waiting = queue[heads[lane]..].iter().copied().filter(|job| state[*job] == SimulatedJobState::Waiting);
        for at in waiting {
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

            let is_source_full = usize::from(flow.out[job.from]) >= workload.slots_out;
            let is_target_full = usize::from(flow.into[job.to]) >= workload.slots_in;
            let is_lane_full = if workload.lanes[lane].inward { is_target_full } else { is_source_full };
            if is_lane_full {
                return None;
            }
            let needs_room = job.after.iter().any(|other| state[*other] != SimulatedJobState::Done);
            if needs_room || is_source_full || is_target_full {
                continue;
            }
            if candidate.avoid_throttling && !flow.running.is_empty() && flow.would_throttle(at) {
                held.push(at);
                continue;
            }
            return Some(at);
        }
        None
    }
}
