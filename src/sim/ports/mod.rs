//! Implements the ports directly on the simulated cluster. The async methods never wait, so a thousand test runs take
//! seconds. They must reveal no more than the real adapters would see.

mod cluster_tasks;
mod failed_view;
mod guest_detail;
mod maintenance;
mod monitor;
mod node_detail;
mod other_ports;
mod pve;
mod restore;

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::{Duration, Instant};

use pitlane_model::ids::NodeName;
use pitlane_model::locks::MutexExt;
use pitlane_model::observed::{PveTask, TaskLog};
use pitlane_model::seen::PortError;
use pitlane_model::time::{Time, age_at};
use pitlane_ports::Clock;

use super::SimCluster;
use super::world::{InjectedFailure, PortCall};

/// All the ports, backed by one simulated cluster.
#[derive(Clone, Debug)]
pub struct SimulatedPorts {
    world: Arc<Mutex<SimCluster>>,
    query_count: Arc<AtomicUsize>,
    query_time: Arc<Mutex<Duration>>,
}

impl SimulatedPorts {
    /// Every task of `world` as pitlane would read it, with its log.
    pub fn list_tasks_with_logs(world: &SimCluster) -> Vec<(PveTask, TaskLog)> {
        let tasks = world.tasks.iter();
        tasks
            .map(|task| (node_detail::to_observed_task(world, task), TaskLog { lines: task.log_lines(), cut: false }))
            .collect()
    }

    pub fn new(world: SimCluster) -> Self {
        Arc::new(Mutex::new(world)).into()
    }

    /// The number of reads through these ports since the last call.
    pub fn take_query_count(&self) -> usize {
        self.query_count.swap(0, Ordering::Relaxed)
    }

    /// The real time that the simulation has spent on answering reads since the last call. Benchmarks leave it out.
    pub fn take_query_time(&self) -> Duration {
        std::mem::take(&mut self.query_time.lock_ignoring_poison())
    }

    /// Locks the simulated cluster, for scripted events and audits. Never hold the guard across an `.await`.
    pub fn lock_cluster(&self) -> MutexGuard<'_, SimCluster> {
        // A safety violation panics and poisons the lock. The cluster holds the record of that violation, so it must
        // stay readable.
        self.world.lock_ignoring_poison()
    }

    /// Returns a handle to the same cluster, for the simulated API.
    pub fn shared_cluster(&self) -> Arc<Mutex<SimCluster>> {
        Arc::clone(&self.world)
    }

    /// Advances simulated time by `secs` seconds.
    pub fn advance_secs(&self, secs: u64) {
        self.lock_cluster().advance_secs(secs);
    }

    /// Runs a read, unless a failure was injected for `call`.
    fn run_query<T>(
        &self,
        call: PortCall,
        query: impl FnOnce(&SimCluster) -> Result<T, PortError>,
    ) -> Result<T, PortError> {
        self.query_count.fetch_add(1, Ordering::Relaxed);
        let mut world = self.lock_cluster();
        if let Some(failure) = world.take_injected_failure(call) {
            return Err(failure.to_port_error());
        }

        let began = Instant::now();
        let answer = query(&world);
        *self.query_time.lock_ignoring_poison() += began.elapsed();
        answer
    }

    /// Runs a write. An injected failure either prevents it, or lets it happen and loses the response.
    fn run_action<T>(
        &self,
        call: PortCall,
        action: impl FnOnce(&mut SimCluster) -> Result<T, PortError>,
    ) -> Result<T, PortError> {
        let mut world = self.lock_cluster();
        match world.take_injected_failure(call) {
            None => action(&mut world),
            Some(InjectedFailure::AnswerLost) => {
                action(&mut world)?;
                Err(InjectedFailure::AnswerLost.to_port_error())
            }
            Some(failure) => Err(failure.to_port_error()),
        }
    }
}

impl From<Arc<Mutex<SimCluster>>> for SimulatedPorts {
    fn from(world: Arc<Mutex<SimCluster>>) -> Self {
        Self { world, query_count: Arc::default(), query_time: Arc::default() }
    }
}

impl Clock for SimulatedPorts {
    fn now(&self) -> Time {
        self.lock_cluster().pitlane_now()
    }

    fn monotonic_elapsed(&self) -> Duration {
        age_at(self.lock_cluster().now, Time::UNIX_EPOCH)
    }
}

/// Picks the member that an adapter would connect to: the first reachable one with quorum, or else the first reachable
/// one.
fn pick_reachable_member(world: &SimCluster, is_avoided: impl Fn(&NodeName) -> bool) -> Result<&NodeName, PortError> {
    let answering =
        || world.nodes.keys().filter(|name| !is_avoided(name) && world.require_reachable_member(name).is_ok());
    answering()
        .find(|name| world.has_quorum(name))
        .or_else(|| answering().next())
        .ok_or_else(|| PortError::Unreachable("no member answers".into()))
}

#[cfg(test)]
mod tests;
