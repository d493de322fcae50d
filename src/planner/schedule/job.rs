//! Moves as jobs for the scheduler: source, target, amount of data, and dependencies.

use super::super::instance::{GuestIndex, MoveCost, NodeIndex, PlanKind, PlannerInstance, is_throttled};
use super::super::options::HaMoveModel;
use super::super::order::OrderedMove;

/// Index into [`ScheduleWorkload::jobs`].
pub(crate) type JobIndex = usize;

#[derive(Clone, Debug)]
pub(crate) struct MoveJob {
    pub guest: GuestIndex,
    pub from: NodeIndex,
    pub to: NodeIndex,
    /// The index of the queue that the job waits in. It is the queue of the node whose bandwidth and slots are the
    /// bottleneck.
    pub lane: usize,
    pub work: MoveCost,
    /// Jobs that end before this one begins.
    pub after: Vec<JobIndex>,
    /// Whether the guest has to move. If `false`, it moves only to make room, and its move does not count towards the
    /// drain's duration.
    pub must_move: bool,
    /// The duration in seconds at the best rate, used to order the jobs.
    pub secs: f64,
    /// The best possible rate, in Mbit/s.
    pub rate: f64,
    /// Whether the move is already running, so that it starts before all others.
    pub running: bool,
    /// Whether the guest is never throttled, however many slots are in use.
    pub never_throttled: bool,
    /// Whether HA moves the guest. HA's moves start before pitlane's, in the order of the guests, and regardless of
    /// pitlane's slots.
    pub is_moved_by_ha: bool,
}

/// Everything that the scheduler needs from the instance.
#[derive(Clone, Debug)]
pub(crate) struct ScheduleWorkload {
    pub jobs: Vec<MoveJob>,
    /// The queues of jobs, one for each bottleneck node and direction.
    pub lanes: Vec<JobLane>,
    pub nics: Vec<f64>,
    pub stream: f64,
    pub slots_out: usize,
    pub slots_in: usize,
    pub slots_all: usize,
    /// How many migrations HA runs at a time.
    pub workers: usize,
    /// The job that runs first and alone.
    pub canary: Option<JobIndex>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct JobLane {
    pub node: NodeIndex,
    /// Whether the lane holds jobs that arrive at the node, as opposed to jobs that leave it.
    pub inward: bool,
}

impl ScheduleWorkload {
    pub(crate) fn from_moves(
        inst: &PlannerInstance,
        ha_model: &HaMoveModel,
        moves: &[OrderedMove],
        canary: Option<GuestIndex>,
    ) -> Self {
        let p = &inst.params;
        let is_ha_guest = |guest: GuestIndex| ha_model.guests.binary_search(&guest).is_ok();
        let workers = if moves.iter().any(|m| is_ha_guest(m.guest)) { ha_model.workers } else { 0 };
        let streams = p.slots_out.max(workers) as f64;
        let nics: Vec<f64> = inst.nodes.iter().map(|node| node.nic).collect();
        let mut job_of = vec![usize::MAX; inst.guests.len()];
        for (at, m) in moves.iter().enumerate() {
            job_of[m.guest] = at;
        }
        let mut lanes: Vec<JobLane> = Vec::new();
        let mut jobs = Vec::with_capacity(moves.len());
        for m in moves {
            let guest = &inst.guests[m.guest];
            let must_move = inst.must_move(m.guest);
            let inward = inst.kind == PlanKind::Return && must_move;
            let node = if inward { m.to } else { guest.node };
            let lane = lanes.iter().position(|l| l.node == node && l.inward == inward).unwrap_or_else(|| {
                lanes.push(JobLane { node, inward });
                lanes.len() - 1
            });
            let rate = p.stream.min(nics[guest.node]).min(nics[m.to]);
            let mut work = inst.move_cost(guest);
            work.fixed += if is_ha_guest(m.guest) { ha_model.pause } else { 0.0 };
            let worst = p.stream.min(nics[guest.node] / streams).min(nics[m.to] / p.slots_in as f64);
            jobs.push(MoveJob {
                guest: m.guest,
                from: guest.node,
                to: m.to,
                lane,
                secs: work.duration_secs_at_rate(rate),
                rate,
                never_throttled: !is_throttled(worst, work.dirty),
                work,
                after: m.after.iter().map(|g| job_of[*g]).filter(|j| *j != usize::MAX).collect(),
                must_move,
                running: m.running,
                is_moved_by_ha: is_ha_guest(m.guest),
            });
        }
        Self {
            jobs,
            lanes,
            nics,
            stream: p.stream,
            slots_out: p.slots_out.max(1),
            workers: workers.max(1),
            slots_in: p.slots_in.max(1),
            slots_all: p.max_parallel.unwrap_or(usize::MAX).max(1),
            canary: canary.map(|g| job_of[g]).filter(|j| *j != usize::MAX),
        }
    }
}
