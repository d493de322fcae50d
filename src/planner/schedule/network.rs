//! Simulates the migration network: which jobs run, at what rate, and which ends next.
//!
//! A migration uses no bandwidth during its fixed overhead. After that, migrations share their source's and their
//! target's bandwidth evenly. Disks are sent first, once; then memory, which the guest rewrites meanwhile.

use super::super::instance::{is_throttled, transfer_rate_minus_dirtying};
use super::job::{JobIndex, ScheduleWorkload};

/// A remaining time below this many seconds counts as zero. `MBIT_DONE` is the same for remaining data.
const SECS_DONE: f64 = 1e-9;
const MBIT_DONE: f64 = 1e-6;

#[derive(Clone, Copy, Debug)]
pub(crate) struct RunningTransfer {
    pub job: JobIndex,
    fixed: f64,
    disk: f64,
    memory: f64,
}

#[derive(Clone, Debug)]
pub(crate) struct NetworkSimulation<'a> {
    workload: &'a ScheduleWorkload,
    pub now: f64,
    pub running: Vec<RunningTransfer>,
    /// The outgoing slots in use on each node. `into` counts the incoming ones.
    pub out: Vec<u16>,
    pub into: Vec<u16>,
    /// For each node, the number of outgoing jobs that have finished their setup and are sending data.
    wire_out: Vec<u16>,
    wire_in: Vec<u16>,
    pub throttled: f64,
    /// Scratch space for one step: each running job's rate. `landed` holds the jobs whose fixed overhead has just
    /// ended.
    rates: Vec<f64>,
    landed: Vec<JobIndex>,
    /// The simulation's work so far. Each event adds one for every running job. The search's budget is counted in the
    /// same unit.
    pub steps: u64,
}

impl<'a> NetworkSimulation<'a> {
    pub(crate) fn new(workload: &'a ScheduleWorkload) -> Self {
        let nodes = workload.nics.len();
        Self {
            workload,
            now: 0.0,
            running: Vec::with_capacity(32),
            out: vec![0; nodes],
            into: vec![0; nodes],
            wire_out: vec![0; nodes],
            wire_in: vec![0; nodes],
            throttled: 0.0,
            rates: Vec::with_capacity(32),
            landed: Vec::with_capacity(32),
            steps: 0,
        }
    }

    /// Resets the simulation, keeping its allocations.
    pub(crate) fn reset(&mut self) {
        self.now = 0.0;
        self.throttled = 0.0;
        self.steps = 0;
        self.running.clear();
        for counts in [&mut self.out, &mut self.into, &mut self.wire_out, &mut self.wire_in] {
            counts.fill(0);
        }
    }

    pub(crate) fn start_job(&mut self, job_index: JobIndex) {
        let job = &self.workload.jobs[job_index];
        self.out[job.from] += 1;
        self.into[job.to] += 1;
        let disk = job.work.disk;
        let memory = job.work.memory;
        let at_once = job.work.fixed <= SECS_DONE;
        let fixed = if at_once { 0.0 } else { job.work.fixed };
        if at_once {
            self.adjust_transfer_counts(job_index, 1);
        }
        self.running.push(RunningTransfer { job: job_index, fixed, disk, memory });
    }

    fn adjust_transfer_counts(&mut self, job_index: JobIndex, sign: i16) {
        let job = &self.workload.jobs[job_index];
        for count in [&mut self.wire_out[job.from], &mut self.wire_in[job.to]] {
            *count = count.wrapping_add_signed(sign);
        }
    }

    fn current_mbit_per_sec(&self, job_index: JobIndex) -> f64 {
        let job = &self.workload.jobs[job_index];
        let out = self.workload.nics[job.from] / f64::from(self.wire_out[job.from].max(1));
        let into = self.workload.nics[job.to] / f64::from(self.wire_in[job.to].max(1));
        out.min(into).min(self.workload.stream)
    }

    /// Advances to the next event, and puts the jobs that end then into `ended_jobs`. Does nothing if no job is
    /// running.
    pub(crate) fn advance_to_next_event(&mut self, ended_jobs: &mut Vec<JobIndex>) {
        ended_jobs.clear();
        self.rates.clear();
        let mut dt = f64::INFINITY;
        for r in &self.running {
            let rate = if r.fixed > 0.0 { 0.0 } else { self.current_mbit_per_sec(r.job) };
            let left = if r.fixed > 0.0 {
                r.fixed
            } else if r.disk > 0.0 {
                r.disk / rate
            } else if r.memory > 0.0 {
                r.memory / transfer_rate_minus_dirtying(rate, self.workload.jobs[r.job].work.dirty)
            } else {
                0.0
            };
            self.rates.push(rate);
            dt = dt.min(left);
        }
        if !dt.is_finite() {
            return;
        }
        self.steps += self.running.len() as u64;
        self.now += dt;
        self.landed.clear();
        for (r, rate) in self.running.iter_mut().zip(&self.rates) {
            if r.fixed > 0.0 {
                r.fixed = subtract_snapping_to_zero(r.fixed, dt, SECS_DONE);
                if r.fixed == 0.0 {
                    self.landed.push(r.job);
                }
            } else if r.disk > 0.0 {
                r.disk = subtract_snapping_to_zero(r.disk, rate * dt, MBIT_DONE);
            } else if r.memory > 0.0 {
                let dirty = self.workload.jobs[r.job].work.dirty;
                r.memory =
                    subtract_snapping_to_zero(r.memory, transfer_rate_minus_dirtying(*rate, dirty) * dt, MBIT_DONE);
                if is_throttled(*rate, dirty) {
                    self.throttled += dt;
                }
            }
        }
        for i in 0..self.landed.len() {
            self.adjust_transfer_counts(self.landed[i], 1);
        }
        self.collect_ended_jobs(ended_jobs);
    }

    fn collect_ended_jobs(&mut self, ended_jobs: &mut Vec<JobIndex>) {
        let mut i = 0;
        while i < self.running.len() {
            let r = self.running[i];
            if r.fixed == 0.0 && r.disk == 0.0 && r.memory == 0.0 {
                self.running.remove(i);
                self.adjust_transfer_counts(r.job, -1);
                let job = &self.workload.jobs[r.job];
                self.out[job.from] -= 1;
                self.into[job.to] -= 1;
                ended_jobs.push(r.job);
            } else {
                i += 1;
            }
        }
    }

    /// Whether starting this job would throttle its own guest or that of a running job. Guests that would be throttled
    /// even when migrating alone are ignored.
    pub(crate) fn would_throttle(&self, job_index: JobIndex) -> bool {
        let jobs = &self.workload.jobs;
        let new = &jobs[job_index];
        if !new.work.needs_network() {
            return false;
        }
        let busy = |other: JobIndex| {
            let job = &jobs[other];
            if job.never_throttled || is_throttled(job.rate, job.work.dirty) {
                return false;
            }
            let out = self.count_transferring_jobs(|j| j.from == job.from) + u32::from(new.from == job.from);
            let into = self.count_transferring_jobs(|j| j.to == job.to) + u32::from(new.to == job.to);
            let out = self.workload.nics[job.from] / f64::from(out.max(1));
            let into = self.workload.nics[job.to] / f64::from(into.max(1));
            is_throttled(out.min(into).min(self.workload.stream), job.work.dirty)
        };
        busy(job_index) || self.running.iter().any(|r| busy(r.job))
    }

    fn count_transferring_jobs(&self, matches_job: impl Fn(&super::job::MoveJob) -> bool) -> u32 {
        let jobs = self.running.iter().map(|r| &self.workload.jobs[r.job]);
        jobs.filter(|job| job.work.needs_network() && matches_job(job)).count() as u32
    }
}

/// Subtracts `amount` from `value`, and treats a remainder of at most `tolerance` as zero.
fn subtract_snapping_to_zero(value: f64, amount: f64, tolerance: f64) -> f64 {
    let value = value - amount;
    if value <= tolerance { 0.0 } else { value }
}

#[cfg(test)]
mod tests {
    use super::super::super::HaMoveModel;
    use super::super::super::tests::{live_guest, test_instance};
    use super::super::OrderedMove;
    use super::*;

    /// Three guests that move to one node over 10 000 Mbit/s, each rewriting memory at `dirty_rate` Mbit/s.
    fn workload_of_three_moves(dirty_rate: f64) -> ScheduleWorkload {
        let mut inst = test_instance(2, ["x", "y", "z"].map(|id| live_guest(id, 0, 1000)).to_vec());
        inst.guests.iter_mut().for_each(|guest| guest.dirty = dirty_rate);
        let go = |guest| OrderedMove { guest, to: 1, after: Vec::new(), running: false };
        ScheduleWorkload::from_moves(&inst, &HaMoveModel::default(), &[0, 1, 2].map(go), None)
    }

    /// How many jobs start before one more would throttle a guest.
    fn max_parallel_jobs_without_throttling(dirty_rate: f64) -> usize {
        let workload = workload_of_three_moves(dirty_rate);
        let mut flow = NetworkSimulation::new(&workload);
        while flow.running.len() < 3 && !flow.would_throttle(flow.running.len()) {
            flow.start_job(flow.running.len());
        }
        flow.running.len()
    }

    #[test]
    fn as_many_jobs_run_in_parallel_as_possible_without_throttling() {
        // A guest is throttled if it writes faster than four fifths of its migration's rate. In Mbit/s, that is 6400
        // with one job (limited by the rate of one stream), 4000 with two jobs and 2667 with three.
        assert_eq!([2600.0, 2700.0, 3900.0, 4100.0, 6300.0].map(max_parallel_jobs_without_throttling), [3, 2, 2, 1, 1]);
    }
}
