//! The hardware monitor in the real loop with a real store: processes that end, two leaders, hanging BMCs and reloads.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use pitlane::adapters::store::SqlStore;
use pitlane::config::policy::{load_policies, minimal_rules};
use pitlane::model::ids::NodeName;
use pitlane::model::in_band::InBandObstacle;
use pitlane::model::monitor::event_log::{LogPage, LogPosition};
use pitlane::model::monitor::reading::{PartHealth, PartReadings};
use pitlane::model::monitor::record::MonitorRecord;
use pitlane::model::monitor::rules::MonitorRules;
use pitlane::model::observed::{PartKey, PartKind};
use pitlane::model::patches::FirmwareVersions;
use pitlane::model::record::{Record, RecordFilter, RecordWrite};
use pitlane::model::rules::Rules;
use pitlane::model::seen::PortError;
use pitlane::model::time::{Period, Time};
use pitlane::ports::{BmcMonitorPort, NoLease, PvePort as _, RecordPort, StorePort};
use pitlane::reconcile::{MonitorPorts, Ports, Reconciler, read_monitor_once};
use pitlane::sim::world::SimBmc;
use pitlane::sim::{SimCluster, SimulatedPorts};
use tokio_util::sync::CancellationToken;

use crate::minimal_ports::minimal_ports;

/// FAN3 stops three times for five seconds. FAN4 stops once, for longer than a poll.
const FAN_EVENTS: [(u64, &str, PartHealth); 8] = [
    (70, "FAN3", PartHealth::Critical),
    (75, "FAN3", PartHealth::Good),
    (80, "FAN4", PartHealth::Critical),
    (85, "FAN3", PartHealth::Critical),
    (90, "FAN3", PartHealth::Good),
    (150, "FAN3", PartHealth::Critical),
    (155, "FAN3", PartHealth::Good),
    (200, "FAN4", PartHealth::Good),
];
const EXPECTED_ALERTS: [&str; 4] = ["FAN3 ended", "FAN3 ended", "FAN3 ended", "FAN4 ended"];
const STORY_SECS: u64 = 330;

struct MonitoredCluster {
    world: SimulatedPorts,
    store: Arc<SqlStore>,
    ports: Ports,
    rules: Rules,
}

impl MonitoredCluster {
    /// Three nodes in observe mode, of which the named ones have their BMC watched.
    fn watching(nodes: &[&str]) -> Self {
        let world = SimulatedPorts::new(SimCluster::builder(3).with_bmcs().build());
        let store = Arc::new(SqlStore::in_memory(Arc::new(world.clone())));
        let ports = Ports {
            bmc_monitor: Some(Arc::new(world.clone())),
            tickets: Arc::new(world.clone()),
            ..minimal_ports(&world, &store)
        };
        let bmc_endpoints = SimBmc::endpoints_of_nodes(nodes.iter().map(|node| NodeName::from(*node)));
        let monitor = MonitorRules { bmc: true, bmc_endpoints, ..MonitorRules::default() };
        let rules = Rules { monitor, ..minimal_rules(load_policies(None, &mut Default::default())) };
        Self { world, store, ports, rules }
    }

    async fn start_process(&self, ports: &Ports) -> Reconciler {
        let reconciler = Reconciler::new(ports.clone(), self.rules.clone(), Arc::default());
        reconciler.run_turn().await.expect("a turn");
        reconciler
    }

    fn set_fan_health(&self, fan: &str, health: PartHealth) {
        let fan = PartKey { kind: PartKind::Fan, slot: fan.to_owned() };
        self.world.lock_cluster().set_bmc_part_health(&"pve2".into(), &fan, health).expect("it has a BMC");
    }

    fn advance_story_to(&self, secs: u64) {
        self.world.advance_secs(5);
        FAN_EVENTS.iter().filter(|(at, ..)| *at == secs).for_each(|(_, fan, health)| self.set_fan_health(fan, *health));
    }

    async fn stored_alerts(&self) -> Vec<String> {
        let episodes = self.store.load_alert_episodes(Time::UNIX_EPOCH).await.expect("readable");
        let state = |is_firing| if is_firing { "fires" } else { "ended" };
        let mut alerts: Vec<_> =
            episodes.iter().map(|one| format!("{} {}", &one.labels["component"], state(one.is_firing()))).collect();
        alerts.sort();
        alerts
    }

    async fn stored_records(&self) -> Vec<String> {
        self.store.read_records_as_json(MonitorRecord::KIND, RecordFilter::All).await.expect("readable")
    }

    async fn wait_for_alerts(&self, expected: &[&str]) {
        while self.stored_alerts().await != expected {
            self.world.advance_secs(1);
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    }
}

/// Fails at one point. Each write has one before it and one after it; a delivery of alerts lies between two writes.
struct FailingRecords {
    store: Arc<SqlStore>,
    failing_point: usize,
    points_passed: AtomicUsize,
}

impl FailingRecords {
    fn pass_point(&self) -> Result<(), PortError> {
        let is_failing = self.points_passed.fetch_add(1, Ordering::SeqCst) == self.failing_point;
        if is_failing { Err(PortError::TooSlow("the connection broke".into())) } else { Ok(()) }
    }

    fn has_failed(&self) -> bool {
        self.points_passed.load(Ordering::SeqCst) > self.failing_point
    }
}

#[async_trait]
impl RecordPort for FailingRecords {
    async fn read_records_as_json(&self, kind: &'static str, filter: RecordFilter) -> Result<Vec<String>, PortError> {
        self.store.read_records_as_json(kind, filter).await
    }

    async fn write_records(&self, writes: Vec<RecordWrite>) -> Result<(), PortError> {
        self.pass_point()?;
        self.store.write_records(writes).await?;
        self.pass_point()
    }

    async fn compare_and_write_record(&self, expected: Option<String>, write: RecordWrite) -> Result<bool, PortError> {
        self.pass_point()?;
        let is_written = self.store.compare_and_write_record(expected, write).await?;
        self.pass_point().map(|()| is_written)
    }

    async fn erase_deleted_records(&self) -> Result<(), PortError> {
        self.store.erase_deleted_records().await
    }
}

/// The monitor does nothing more after a failed write, so a new process at that moment is like one after SIGKILL.
#[tokio::test]
async fn no_log_entry_is_doubled_or_missed_wherever_the_process_ends_or_a_write_fails() {
    for is_killed in [true, false] {
        for failing_point in 0.. {
            let cluster = MonitoredCluster::watching(&["pve2"]);
            let records = Arc::new(FailingRecords {
                store: cluster.store.clone(),
                failing_point,
                points_passed: AtomicUsize::new(0),
            });
            let ports = Ports { records: records.clone(), ..cluster.ports.clone() };
            let mut process = cluster.start_process(&ports).await;
            for secs in (5..=STORY_SECS).step_by(5) {
                cluster.advance_story_to(secs);
                let had_failed = records.has_failed();
                process.run_due_monitor_reads().await;
                if is_killed && records.has_failed() && !had_failed {
                    process = cluster.start_process(&ports).await;
                }
            }
            assert_eq!(cluster.stored_alerts().await, EXPECTED_ALERTS, "point {failing_point}, killed: {is_killed}");
            if !records.has_failed() {
                assert!(
                    (12..40).contains(&failing_point),
                    "only changes are written, but {failing_point} points passed"
                );
                break;
            }
        }
    }
}

#[tokio::test]
async fn a_deposed_leader_that_still_runs_doubles_nothing() {
    let cluster = MonitoredCluster::watching(&["pve2"]);
    let leaders = [cluster.start_process(&cluster.ports).await, cluster.start_process(&cluster.ports).await];
    for secs in (5..=STORY_SECS).step_by(5) {
        cluster.advance_story_to(secs);
        leaders[usize::from(secs % 10 == 0)].run_due_monitor_reads().await;
    }
    assert_eq!(cluster.stored_alerts().await, EXPECTED_ALERTS);
}

#[tokio::test]
async fn neither_an_instance_without_the_lease_nor_a_command_touches_the_alerts() {
    let cluster = MonitoredCluster::watching(&["pve2"]);
    let follower = cluster.start_process(&cluster.ports).await;
    let command = cluster.start_process(&cluster.ports).await;
    follower.replace_inputs(Ports { lease: Arc::new(NoLease), ..cluster.ports.clone() }, cluster.rules.clone());
    command.replace_inputs(Ports { bmc_monitor: None, ..cluster.ports.clone() }, cluster.rules.clone());
    cluster.set_fan_health("FAN3", PartHealth::Critical);
    cluster.start_process(&cluster.ports).await.run_due_monitor_reads().await;
    let records = cluster.stored_records().await;
    cluster.set_fan_health("FAN3", PartHealth::Good);
    follower.run_due_monitor_reads().await;
    command.run_due_monitor_reads().await;
    assert_eq!((cluster.stored_alerts().await, cluster.stored_records().await), (vec!["FAN3 fires".into()], records));
}

#[tokio::test]
async fn the_alerts_of_an_unreadable_record_end_and_the_record_is_replaced() {
    let cluster = MonitoredCluster::watching(&["pve2"]);
    cluster.set_fan_health("FAN3", PartHealth::Critical);
    cluster.start_process(&cluster.ports).await.run_due_monitor_reads().await;
    let damaged = RecordWrite { doc: Some("{}".into()), ..MonitorRecord::empty("pve2".into()).to_write() };
    cluster.store.write_records(vec![damaged]).await.expect("writable");
    cluster.set_fan_health("FAN3", PartHealth::Good);
    cluster.set_fan_health("FAN4", PartHealth::Critical);
    cluster.world.advance_secs(5);
    cluster.start_process(&cluster.ports).await.run_due_monitor_reads().await;
    assert_eq!(cluster.stored_alerts().await, ["FAN3 ended", "FAN4 fires"]);
}

/// Only the BMC of pve2 ever answers.
struct HangingBmcs(SimulatedPorts);

async fn hang_unless_pve2(node: &NodeName) {
    if node.as_str() != "pve2" {
        std::future::pending::<()>().await;
    }
}

#[async_trait]
impl BmcMonitorPort for HangingBmcs {
    async fn read_summary(&self, node: &NodeName) -> Result<PartReadings, PortError> {
        hang_unless_pve2(node).await;
        self.0.read_summary(node).await
    }

    async fn read_firmware(&self, _node: &NodeName) -> Result<FirmwareVersions, PortError> {
        std::future::pending().await
    }

    async fn read_details(&self, _node: &NodeName) -> Result<PartReadings, PortError> {
        std::future::pending().await
    }

    async fn read_event_log(&self, node: &NodeName, position: Option<&LogPosition>) -> Result<LogPage, PortError> {
        hang_unless_pve2(node).await;
        self.0.read_event_log(node, position).await
    }
}

#[tokio::test]
async fn the_background_tasks_follow_reloads_and_wait_for_no_hanging_bmc() {
    let mut cluster = MonitoredCluster::watching(&["pve1", "pve2", "pve3"]);
    cluster.ports.bmc_monitor = Some(Arc::new(HangingBmcs(cluster.world.clone())));
    cluster.rules.monitor.poll_every = Period::secs(1);
    let switched_off = Rules { monitor: MonitorRules::default(), ..cluster.rules.clone() };
    let service = Reconciler::new(cluster.ports.clone(), switched_off.clone(), Arc::default());
    let operator = async {
        service.subscribe_snapshots().wait_for(|turn| turn.turn_at != Time::MIN).await.map(drop).expect("it runs");
        service.replace_inputs(cluster.ports.clone(), cluster.rules.clone());
        cluster.set_fan_health("FAN3", PartHealth::Critical);
        cluster.wait_for_alerts(&["FAN3 fires"]).await;
        cluster.set_fan_health("FAN4", PartHealth::Critical);
        cluster.wait_for_alerts(&["FAN3 fires", "FAN4 fires"]).await;
        service.replace_inputs(cluster.ports.clone(), switched_off.clone());
        cluster.wait_for_alerts(&["FAN3 ended", "FAN4 ended"]).await;
        while !cluster.stored_records().await.is_empty() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::select! {
        () = service.run(CancellationToken::new()) => panic!("the loop ended"),
        () = tokio::time::sleep(Duration::from_secs(60)) => panic!("stuck with {:?}", cluster.stored_alerts().await),
        () = operator => {}
    }
}

#[tokio::test]
async fn the_first_reading_of_the_fans_is_shown_without_waiting_for_a_quiet_turn() {
    let mut cluster = MonitoredCluster::watching(&["pve1"]);
    cluster.rules.limits.turn_quiet = Period::hours(1);
    let service = Reconciler::new(cluster.ports.clone(), cluster.rules.clone(), Arc::default());
    let mut turns = service.subscribe_snapshots();
    let shown = turns.wait_for(|turn| turn.observed.fan_watch.values().any(|tracked| tracked.watch.reading.is_some()));

    tokio::select! {
        () = service.run(CancellationToken::new()) => panic!("the loop ended"),
        () = tokio::time::sleep(Duration::from_secs(60)) => panic!("no turn has shown the reading"),
        shown = shown => assert!(shown.is_ok()),
    }
}

#[tokio::test]
async fn a_command_does_not_suspect_a_node_whose_bmc_is_not_set_up_to_be_read() {
    let world = SimulatedPorts::new(SimCluster::builder(3).with_bmcs().build());
    let rules = MonitorRules { bmc_in_band: true, ..MonitorRules::default() };
    let view = world.observe_cluster(&[].into(), &[].into(), &[].into()).await;
    let members = view.first.last_value().expect("the cluster answers");

    for (obstacle, suspected) in [(InBandObstacle::NoPackage, 0), (InBandObstacle::HelperSilent, 3)] {
        let ports = MonitorPorts { disks: None, bmcs: Some(&UnreadableBmcs(obstacle)), clock: &world };
        assert_eq!(read_monitor_once(ports, &rules, members).await.unread_nodes.len(), suspected, "{obstacle:?}");
    }
}

struct UnreadableBmcs(InBandObstacle);

#[async_trait]
impl BmcMonitorPort for UnreadableBmcs {
    async fn read_summary(&self, _node: &NodeName) -> Result<PartReadings, PortError> {
        Err(self.0.into())
    }

    async fn read_firmware(&self, _node: &NodeName) -> Result<FirmwareVersions, PortError> {
        Err(self.0.into())
    }

    async fn read_details(&self, _node: &NodeName) -> Result<PartReadings, PortError> {
        Err(self.0.into())
    }

    async fn read_event_log(&self, _node: &NodeName, _: Option<&LogPosition>) -> Result<LogPage, PortError> {
        Err(self.0.into())
    }
}
