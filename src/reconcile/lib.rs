//! The control loop: observe, decide, commit, act. A turn runs when the loop is woken and on a timer, always in the
//! same way.
//!
//! A wake-up carries no data, so losing one delays a case by a minute at most. Decisions depend on the store and on
//! observations; between turns the loop keeps only caches, the snapshot for the front ends and its retry timing.

mod access;
mod act;
mod alarms;
mod backup_descriptions;
mod backup_lists;
mod budget_slots;
mod calls;
mod ceph;
mod change_watch;
mod clock_check;
mod cluster_stop;
mod command_run;
mod customers;
pub mod delivery;
mod descriptions;
mod drain_requests;
mod failure_reasons;
mod fan_watch;
mod finished_nodes;
mod guest_statuses;
mod heartbeat;
mod lease;
mod machines;
mod maintenance;
mod measure;
mod member_conditions;
mod migration_progress;
mod monitor;
mod node_probes;
mod observe;
mod on_request;
mod patches;
mod periodic;
mod power;
mod poweroff;
mod precedents;
mod read_only;
mod reader;
mod readings;
mod recovery;
mod restore_jobs;
mod reused_guests;
mod rounds;
mod silences;
mod sleep;
mod stagger;
mod storage_readings;
mod store_cache;
pub mod store_outage_alerts;
mod stored_catalog;
mod survey;
mod target_links;
mod token_expiry;
mod turn;
mod turn_gap;

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use backoff::backoff::Backoff;
pub use backup_descriptions::DESCRIPTIONS_PER_RENEWAL_MAX;
pub use backup_lists::{BackupListLimit, BackupLister};
use change_watch::ChangeWatch;
pub use command_run::CommandRun;
pub use fan_watch::FreshFanWatch;
use futures::future::BoxFuture;
use heartbeat::Heartbeat;
pub use monitor::{MonitorFindings, MonitorPorts, read_monitor_once};
use pitlane_model::access::AccessTests;
use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::call::CallReport;
use pitlane_model::cluster_stop::StopOptions;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::locks::MutexExt;
use pitlane_model::observation::StoreBackupFailure;
use pitlane_model::rounds::Round;
use pitlane_model::rules::Rules;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::seen::PortError;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::{
    AlarmPort, BackupServerPort, BmcMonitorPort, BmcPort, CephPort, Clock, DiskMonitorPort, HelperPort, LeaseCheck,
    LetterPorts, LiveQueries, LoopMetrics, PvePort, RecordPort, RestorePort, SensorPort, SharedBudgetPort, StorePort,
    TicketPort,
};
pub use poweroff::power_off_all_nodes;
pub use precedents::FleetRecords;
pub use readings::KeptReadings;
pub use stagger::TurnOffset;
use store_cache::StoreCache;
pub use stored_catalog::load_recovery_catalog;
pub use target_links::SharedLinks;
use tokio::sync::{Notify, watch};
use tokio_util::sync::CancellationToken;
use tracing::{Instrument, error, info, info_span};
pub use turn::ShortcutAudit;
use turn_gap::TurnGap;

/// The pause between turns that would otherwise follow each other without end.
const TURN_PAUSE_MIN: Duration = Duration::from_secs(1);

/// All outside systems that the loop uses.
#[derive(Clone)]
pub struct Ports {
    pub pve: Arc<dyn PvePort>,
    pub helper: Option<Arc<dyn HelperPort>>,
    /// The script `pitlane-restore`, if it has a key.
    pub restore: Option<Arc<dyn RestorePort>>,
    /// The Backup Servers, if there is a token for any.
    pub backup_server: Option<Arc<dyn BackupServerPort>>,
    pub ceph: Option<Arc<dyn CephPort>>,
    pub sensors: Option<Arc<dyn SensorPort>>,
    pub alarms: Option<Arc<dyn AlarmPort>>,
    /// Set when Alertmanager left alerts out of a webhook delivery. The next turn then polls Alertmanager, however
    /// recent the last poll is.
    pub alerts_missed: Arc<AtomicBool>,
    /// Set only for the verdicts of one request.
    pub shared_links: Option<Arc<SharedLinks>>,
    pub bmc: Option<Arc<dyn BmcPort>>,
    /// The monitor uses its two ports only as far as `Rules::monitor` switches them on.
    pub disk_monitor: Option<Arc<dyn DiskMonitorPort>>,
    pub bmc_monitor: Option<Arc<dyn BmcMonitorPort>>,
    pub tickets: Arc<dyn TicketPort>,
    pub mailing: Option<Arc<LetterPorts>>,
    pub store: Arc<dyn StorePort>,
    pub records: Arc<dyn RecordPort>,
    /// The shared budgets, if this cluster shares any with others.
    pub fleet: Option<Arc<dyn SharedBudgetPort>>,
    /// The lease is checked immediately before each action.
    pub lease: Arc<dyn LeaseCheck>,
    pub clock: Arc<dyn Clock>,
    pub meter: Arc<dyn LoopMetrics>,
    /// While one of these files exists, no step is started.
    pub kill_files: Vec<PathBuf>,
}

/// The ports and rules that one turn uses from its first read to its last step.
struct TurnInputs {
    ports: Ports,
    rules: Rules,
}

/// The loop of one cluster.
pub struct Reconciler {
    spread: TurnOffset,
    /// Replaced between turns when the configuration is reloaded.
    inputs: watch::Sender<Arc<TurnInputs>>,
    wake: Arc<Notify>,
    snapshot: watch::Sender<Arc<TurnSnapshot>>,
    /// Notified when there are notices to deliver.
    delivery: Arc<Notify>,
    migration_logs: measure::MigrationLogs,
    /// Locked while letters are sent. A turn never takes this lock.
    letters: tokio::sync::Mutex<customers::LetterSender>,
    /// Locked while the recovery info is refreshed. A turn never takes this lock.
    recovery_refresh: tokio::sync::Mutex<recovery::LastRenewal>,
    monitor: monitor::HardwareMonitor,
    /// `None` in the service.
    command: Option<watch::Receiver<CommandRun>>,
    access: periodic::KeptValue<AccessTests>,
    alerting: periodic::KeptValue<fan_watch::LastAlerting>,
    patches: patches::PatchTracker,
    fleet_records: FleetRecords,
    /// The reasons why Proxmox tasks failed.
    reasons: tokio::sync::Mutex<failure_reasons::FailureReasons>,
    change_watch: tokio::sync::Mutex<ChangeWatch>,
    /// Detects a suspension of the process. `None` until the loop first waits between turns.
    heartbeat: Mutex<Option<Heartbeat>>,
    /// Caches what was read from the store until the next write to it.
    store_cache: StoreCache,
    readings: KeptReadings,
    /// Why backups of the store fail, if they do. The backup task sets it.
    backup_failure: Mutex<Option<StoreBackupFailure>>,
    /// How the last power command for each node ended.
    power_reports: Mutex<std::collections::BTreeMap<NodeName, pitlane_model::recovery::PowerCallReport>>,
    /// How the last turn's calls for work without a case ended.
    call_reports: Mutex<Vec<CallReport>>,
}

/// Why a turn ended without a decision.
#[derive(Debug, thiserror::Error)]
pub enum TurnError {
    #[error("reading the stored state: {0}")]
    Load(PortError),
    #[error("storing the decision: {0}")]
    Commit(PortError),
    #[error("another decision was stored in the meantime")]
    Conflict,
}

impl Reconciler {
    pub fn new(ports: Ports, rules: Rules, wake: Arc<Notify>) -> Self {
        let inputs = watch::Sender::new(Arc::new(TurnInputs { ports, rules }));
        let snapshot = watch::Sender::new(Arc::new(TurnSnapshot::before_first_turn()));
        let spread = TurnOffset::default();
        Self {
            spread,
            inputs,
            wake,
            snapshot,
            delivery: Arc::default(),
            letters: Default::default(),
            recovery_refresh: Default::default(),
            monitor: Default::default(),
            command: None,
            access: periodic::KeptValue::default(),
            alerting: periodic::KeptValue::default(),
            patches: Default::default(),
            fleet_records: FleetRecords::default(),
            change_watch: Default::default(),
            migration_logs: Default::default(),
            reasons: Default::default(),
            heartbeat: Default::default(),
            store_cache: Default::default(),
            readings: KeptReadings::default(),
            backup_failure: Default::default(),
            power_reports: Mutex::default(),
            call_reports: Mutex::default(),
        }
    }

    /// Staggers this loop's turns with those of the other clusters in the process.
    #[must_use]
    pub fn with_turn_offset(self, offset: TurnOffset) -> Self {
        Self { spread: offset, ..self }
    }

    /// Lets rounds wait for the other clusters of the fleet.
    #[must_use]
    pub fn with_fleet_records(self, fleet_records: FleetRecords) -> Self {
        Self { fleet_records, ..self }
    }

    /// Publishes snapshots on an existing channel, so that subscribers are kept when one loop of a cluster replaces
    /// another.
    #[must_use]
    pub fn with_snapshot_channel(self, snapshot: watch::Sender<Arc<TurnSnapshot>>) -> Self {
        Self { snapshot, ..self }
    }

    /// Replaces the ports and rules from the next turn on; a running turn keeps the old ones. The store must stay the
    /// same, because it holds what is owed.
    pub fn replace_inputs(&self, ports: Ports, rules: Rules) {
        self.inputs.send_replace(Arc::new(TurnInputs { ports, rules }));
        self.wake.notify_one();
    }

    fn current_inputs(&self) -> Arc<TurnInputs> {
        Arc::clone(&self.inputs.borrow())
    }

    /// Records whether backups of the store are failing. The next turn notifies the operators.
    pub fn set_backup_failure(&self, failure: Option<StoreBackupFailure>) {
        *self.backup_failure.lock_ignoring_poison() = failure;
        self.wake.notify_one();
    }

    /// The signal that wakes the delivery of notices.
    pub fn notice_delivery_wake_signal(&self) -> Arc<Notify> {
        Arc::clone(&self.delivery)
    }

    /// Subscribes to the snapshot of the last turn, for the front ends.
    pub fn subscribe_snapshots(&self) -> watch::Receiver<Arc<TurnSnapshot>> {
        self.snapshot.subscribe()
    }

    /// Measures the migrations that the last turn saw finish, from their task logs.
    pub fn measure_migrations(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let inputs = self.current_inputs();
            let snapshot = Arc::clone(&self.snapshot.borrow());
            self.migration_logs.read_new_logs(&inputs.ports, &snapshot.state, &snapshot.observed).await;
        })
    }

    /// Runs turns until `stop`. A running turn is completed. The background tasks for measurements, letters,
    /// recovery info, patch state, access and hardware monitoring are cancelled.
    pub fn run(&self, stop: CancellationToken) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let learning = self.follow_migration_logs(self.snapshot.subscribe());
            tokio::select! {
                () = self.run_turns(stop) => {}
                () = learning => {}
                () = self.run_letter_sender() => {}
                () = self.maintain_recovery_catalog_once_needed() => {}
                () = self.run_monitor() => {}
                () = self.run_periodic_readings(), if self.command.is_none() => {}
                () = self.renew_readings_beside_turns() => {}
            }
        })
    }

    async fn publish_failure(&self, turn_error: &TurnError) {
        self.snapshot.send_modify(|snapshot| Arc::make_mut(snapshot).failing = Some(turn_error.to_string()));
        self.show_stored_state_until_first_turn().await;
    }

    /// Without this, a process that has just started, or whose turns all fail, would appear to have no cases.
    async fn show_stored_state_until_first_turn(&self) {
        let inputs = self.current_inputs();
        let has_turned = self.snapshot.borrow().turn_at != Time::MIN;
        if !has_turned && let Ok(state) = inputs.ports.store.load_state_read_only().await {
            self.snapshot.send_if_modified(|snapshot| {
                Arc::make_mut(snapshot).state = Arc::new(state);
                // The subscribers wait for turns, and this is none.
                false
            });
        }
    }

    async fn run_turns(&self, stop: CancellationToken) {
        let mut retry_backoff = backoff::ExponentialBackoff {
            initial_interval: Duration::from_secs(1),
            max_interval: Duration::from_secs(30),
            // The loop retries forever.
            max_elapsed_time: None,
            ..backoff::ExponentialBackoff::default()
        };
        self.show_stored_state_until_first_turn().await;
        self.wait_until_command_is_ready(&stop).await;
        sleep::wait_for_first_turn(self.spread.first_turn_delay(), &self.wake, &stop).await;
        let mut gap = TurnGap::starting_at(Instant::now());
        let mut slowness = sleep::TurnTimeEstimate::default();
        let mut spin_guard = sleep::SpinGuard::default();
        while !stop.is_cancelled() {
            let began = Instant::now();
            let pause = match self.run_turn().instrument(info_span!("turn")).await {
                Ok(pace) => {
                    retry_backoff.reset();
                    slowness.record_turn(began.elapsed());
                    let now = self.current_inputs().ports.clock.now();
                    slowness.pause_capped_for_safety_recheck(
                        self.delay_before_next_turn(pace),
                        &self.snapshot.borrow(),
                        now,
                    )
                }
                Err(TurnError::Conflict) => {
                    info!("another decision came first; deciding again");
                    TURN_PAUSE_MIN
                }
                Err(failed) => {
                    error!(error = %failed, "the poll cycle failed: {failed}");
                    self.publish_failure(&failed).await;
                    retry_backoff.next_backoff().unwrap_or(TURN_PAUSE_MIN)
                }
            };

            let known_alerts = self.snapshot.borrow().observed.episodes.len();
            let gap_for_alerts = gap.record_turn_and_compute_pause(began, Instant::now(), known_alerts);
            let ended = tokio::time::Instant::now();
            tokio::select! {
                () = self.sleep_until_next_turn(pause) => tokio::time::sleep(spin_guard.record_sleep(ended.elapsed())).await,
                () = self.wake.notified() => tokio::time::sleep_until(ended + gap_for_alerts).await,
                () = stop.cancelled() => {}
            }
        }
    }
}

/// Discards all metrics. It is used for reads that an operator requests. If those counted as activity of the loop, an
/// open console would hide that the loop hangs.
struct NoMetrics;

impl LoopMetrics for NoMetrics {
    fn record_turn(&self, _took: Duration, _shown: &TurnSnapshot) {}
    fn record_read(&self, _source: pitlane_model::wait::ReadingSource, _outcome: Result<(), &PortError>) {}
    fn record_step(&self, _action_name: &str, _outcome: &pitlane_model::step::StepOutcome) {}
}

#[async_trait]
impl LiveQueries for Reconciler {
    async fn query_recovery_view(&self, query: &RecoveryQuery) -> Result<RecoveryView, PortError> {
        self.answer_recovery_query(query.clone()).await
    }

    async fn plan_round_or_explain_mistake(&self, file: &RoundFile) -> Result<Result<Round, String>, PortError> {
        let inputs = self.current_inputs();
        let ports = inputs.ports.for_reading();
        rounds::preview_round_or_explain_mistake(&ports, &inputs.rules, &self.store_cache, &self.fleet_records, file)
            .await
    }

    async fn preview_cluster_stop(&self, options: StopOptions) -> Result<StopPreview, PortError> {
        self.observe_and_preview_stop(options).await
    }

    async fn assess_drain(&self, node: &NodeName, shut_down: &BTreeSet<GuestId>) -> Result<VerdictWithPlan, PortError> {
        let state = self.store_cache.load_state(&self.current_inputs().ports.for_reading()).await?;
        self.prepare_verdict_of_command(node, &BackupLister::from_ports(&self.current_inputs().ports)).await;
        self.observe_and_assess_node(node, shut_down, &state).await.map(|(_, assessed)| assessed)
    }

    async fn assess_nodes(&self, nodes: &[NodeName]) -> Result<Vec<VerdictWithPlan>, PortError> {
        let state = self.store_cache.load_state(&self.current_inputs().ports.for_reading()).await?;
        self.assess_nodes_with_state(nodes, &state).await
    }
}
