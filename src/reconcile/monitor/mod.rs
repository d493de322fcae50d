//! Runs the built-in hardware monitor in the background of the leader's loop. One task runs the reads that are due, and
//! another stores what follows from them, so a slow store delays no read and a slow read no alert.

mod reads;
mod storage;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, Weak};
use std::time::Duration;

use futures::StreamExt as _;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use pitlane_decide::monitor::{ClusterMonitor, MonitorRead, MonitorTime, NodeRead, ReadTarget};
use pitlane_model::alert::AlertEpisode;
use pitlane_model::fan_watch::WatchProblem;
use pitlane_model::ids::NodeName;
use pitlane_model::in_band::InBandObstacle;
use pitlane_model::locks::MutexExt;
use pitlane_model::monitor::rules::MonitorRules;
use pitlane_model::monitor::status::SharedNodeHardware;
use pitlane_model::observation::Observed;
use pitlane_model::observed::ClusterSnapshot;
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
pub use reads::MonitorPorts;
use tokio::sync::Notify;

use crate::{Ports, Reconciler, TurnInputs, lease};

/// How often the schedule is checked while no read finishes.
const TICK_MAX: Duration = Duration::from_secs(1);
/// The pause after storing, in which the changes of many reads add up to one write.
const STORE_PAUSE: Duration = Duration::from_millis(100);
const STORE_RETRY_AFTER: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct HardwareMonitor {
    state: Mutex<MonitorState>,
    /// `None` until the records have been loaded. Locked while they are written; a turn never takes this lock.
    stored: tokio::sync::Mutex<Option<storage::StoredDocuments>>,
    /// Notified when a record may have changed.
    changed: Notify,
}

#[derive(Default)]
struct MonitorState {
    cluster: ClusterMonitor,
    is_loaded: bool,
    /// What `cluster` was last told of.
    followed: (Weak<TurnInputs>, Weak<TurnSnapshot>),
    /// The last quorate view of the nodes, without guests. It stays in use while the cluster cannot be read.
    members: Option<ClusterSnapshot>,
}

impl Reconciler {
    /// Runs the monitor's reads that are due by the cluster's clock, one after another, and stores their results. It
    /// serves simulated time, in which no background task runs.
    pub fn run_due_monitor_reads(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            if !is_monitor_wired(&inputs) || self.store_monitor_changes().await.is_err() {
                return;
            }
            self.follow_last_turn(&inputs);
            while let Some(read) = self.start_next_monitor_read(&inputs.ports) {
                self.run_monitor_read(Arc::clone(&inputs), read).await;
            }
            // After a failure the changes are kept for the next call.
            drop(self.store_monitor_changes().await);
        })
    }

    /// Monitors the hardware for as long as turns run.
    pub(super) async fn run_monitor(&self) {
        tokio::join!(self.run_monitor_reads(), self.run_monitor_storage());
    }

    async fn run_monitor_reads(&self) {
        let mut reloads = self.inputs.subscribe();
        let mut turns = self.subscribe_snapshots();
        let mut running = FuturesUnordered::new();
        loop {
            let inputs = self.current_inputs();
            if is_monitor_wired(&inputs) {
                self.follow_last_turn(&inputs);
                while let Some(read) = self.start_next_monitor_read(&inputs.ports) {
                    running.push(self.run_monitor_read(Arc::clone(&inputs), read));
                }
            }
            let is_enabled = inputs.rules.monitor.is_enabled();
            let tick = inputs.rules.monitor.poll_every.0 / 8;
            tokio::select! {
                Some(()) = running.next() => {}
                () = tokio::time::sleep(tick.min(TICK_MAX)), if is_enabled => {}
                _ = turns.changed() => {}
                _ = reloads.changed() => {}
            }
        }
    }

    async fn run_monitor_storage(&self) {
        let mut logged = None;
        loop {
            self.monitor.changed.notified().await;
            let failure = self.store_monitor_changes().await.err();
            if let Some(error) = &failure {
                if logged != failure {
                    tracing::warn!(
                        "the hardware monitor's alerts cannot be stored, and are kept until they can: {error}"
                    );
                }
                self.monitor.changed.notify_one();
            }
            tokio::time::sleep(if failure.is_some() { STORE_RETRY_AFTER } else { STORE_PAUSE }).await;
            logged = failure;
        }
    }

    /// Tells the monitor of a new turn or configuration.
    fn follow_last_turn(&self, inputs: &Arc<TurnInputs>) {
        let snapshot = Arc::clone(&self.snapshot.borrow());
        let state = &mut *self.monitor.lock_state();
        if !state.is_loaded {
            return self.monitor.changed.notify_one();
        }
        let is_reloaded = !state.followed.0.ptr_eq(&Arc::downgrade(inputs));
        let is_news = is_reloaded || !state.followed.1.ptr_eq(&Arc::downgrade(&snapshot));
        if !is_news || (state.cluster.is_idle() && !inputs.rules.monitor.is_enabled()) {
            return;
        }
        state.followed = (Arc::downgrade(inputs), Arc::downgrade(&snapshot));
        if let Some(seen) = snapshot.observed.pve.first.last_value().filter(|seen| seen.quorate) {
            let member = seen.member.clone();
            let nodes = seen.nodes.clone();
            state.members =
                Some(ClusterSnapshot { member, cluster: None, quorate: true, nodes, guests: BTreeMap::new() });
        }
        let Some(members) = &state.members else { return };
        let time = monitor_time(&inputs.ports);
        state.cluster.follow_cluster(&effective_rules(inputs), members, &snapshot.state, time);
        if is_reloaded {
            state.cluster.retry_failed_reads(time);
        }
        self.monitor.changed.notify_one();
    }

    fn start_next_monitor_read(&self, ports: &Ports) -> Option<MonitorRead> {
        let may_read = lease::may_start_action(&*ports.lease);
        may_read.then(|| self.monitor.lock_state().cluster.start_next_read(monitor_time(ports)))?
    }

    async fn run_monitor_read(&self, inputs: Arc<TurnInputs>, read: MonitorRead) {
        let answer = reads::read_with_deadline(inputs.ports.for_monitor(), &read.target).await;
        // A turn may have handed the node over while the read was running.
        self.follow_last_turn(&self.current_inputs());
        let is_awaited = self.is_first_reading_of_fans(&read.target);
        self.monitor.lock_state().cluster.finish_read(read, answer, monitor_time(&inputs.ports));
        self.monitor.changed.notify_one();
        if is_awaited {
            self.wake.notify_one();
        }
    }

    /// People look at the status right after a start, and only a turn shows what the monitor has read.
    fn is_first_reading_of_fans(&self, target: &ReadTarget) -> bool {
        let ReadTarget::Node(node, NodeRead::BmcSummary) = target else { return false };
        let snapshot = self.snapshot.borrow();
        let tracked = snapshot.observed.fan_watch.get(node);
        tracked.is_some_and(|tracked| tracked.is_expected && tracked.watch.problem() == Some(&WatchProblem::Pending))
    }

    /// What the monitor knows of each node, for an observation.
    pub(super) fn monitored_hardware(
        &self,
        inputs: &TurnInputs,
        observed: &Observed,
    ) -> BTreeMap<NodeName, SharedNodeHardware> {
        if !inputs.rules.monitor.is_enabled() {
            return BTreeMap::new();
        }
        let members = observed.pve.first.last_value().into_iter().flat_map(|seen| seen.nodes.keys());
        self.monitor.lock_state().cluster.hardware_of_members(&effective_rules(inputs), members)
    }
}

/// The result of reading every source of the monitor once.
pub struct MonitorFindings {
    pub read_at: Time,
    pub hardware: BTreeMap<NodeName, SharedNodeHardware>,
    pub alerts: Vec<AlertEpisode>,
    /// The nodes with a source that could not be read, each with its first error.
    pub unread_nodes: BTreeMap<NodeName, PortError>,
}

/// Reads every source of the monitor once. No alert is stored, because without the service nothing would end it.
pub async fn read_monitor_once(
    ports: MonitorPorts<'_>,
    rules: &MonitorRules,
    members: &ClusterSnapshot,
) -> MonitorFindings {
    // The monitor's time stands still, so that no source is due a second time.
    let time = MonitorTime { now: ports.clock.now(), elapsed: ports.clock.monotonic_elapsed() };
    let mut monitor = ClusterMonitor::default();
    monitor.follow_cluster(rules, members, &Default::default(), time);
    let mut running = FuturesUnordered::new();
    loop {
        while let Some(read) = monitor.start_next_read(time) {
            running.push(async move { (reads::read_with_deadline(ports, &read.target).await, read) });
        }
        let Some((answer, read)) = running.next().await else { break };
        monitor.finish_read(read, answer, time);
    }
    let records = members.nodes.keys().filter_map(|node| monitor.record_of(node));
    let alerts = records.flat_map(|record| record.alerts.values()).flat_map(|alert| &alert.firing).cloned().collect();
    let mut unread_nodes = BTreeMap::new();
    let hardware = monitor.hardware_of_members(rules, members.nodes.keys());
    for (node, hardware) in &hardware {
        // A BMC that is not set up to be read is not watched, like that of a node without one.
        let lacks_setup = hardware.in_band_obstacle.is_some_and(InBandObstacle::is_lack_of_setup);
        let watched = hardware.sources.iter().filter(|(source, _)| !(lacks_setup && source.is_from_bmc()));
        let mut failures = watched.filter_map(|(_, status)| status.failure.as_ref());
        // A source that the node does not have, such as ZFS, hides no fault.
        if let Some(why) = failures.find(|why| !matches!(why, PortError::NotFound(_))) {
            unread_nodes.insert(node.clone(), why.clone());
        }
    }
    MonitorFindings { read_at: time.now, hardware, alerts, unread_nodes }
}

impl HardwareMonitor {
    fn lock_state(&self) -> MutexGuard<'_, MonitorState> {
        self.state.lock_ignoring_poison()
    }
}

/// A command that runs a loop of its own has no monitor ports. It must leave the service's records and alerts alone,
/// rather than take the monitor for switched off.
fn is_monitor_wired(TurnInputs { ports, rules }: &TurnInputs) -> bool {
    !rules.monitor.is_enabled() || ports.disk_monitor.is_some() || ports.bmc_monitor.is_some()
}

fn effective_rules(TurnInputs { ports, rules }: &TurnInputs) -> MonitorRules {
    MonitorRules {
        proxmox: rules.monitor.proxmox && ports.disk_monitor.is_some(),
        bmc: rules.monitor.bmc && ports.bmc_monitor.is_some(),
        bmc_in_band: rules.monitor.bmc_in_band && ports.bmc_monitor.is_some(),
        ..rules.monitor.clone()
    }
}

fn monitor_time(ports: &Ports) -> MonitorTime {
    MonitorTime { now: ports.clock.now(), elapsed: ports.clock.monotonic_elapsed() }
}
