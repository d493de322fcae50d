//! Computes the verdicts of `init` with the loop of a command that looks. It needs no token and no listener,
//! works beside a service with any store, and writes nothing.

use std::io::Write as _;
use std::sync::Arc;
use std::time::Duration;

use pitlane_adapters::pve::{DetectedCeph, ProxmoxAdapter};
use pitlane_adapters::store::{self, SqlStore};
use pitlane_cli::{CliError, CliExit, LocalVerdicts};
use pitlane_config::{ClusterConfig, StoreLocation};
use pitlane_decide::CommandScope;
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::ids::NodeName;
use pitlane_model::rules::CephSetup;
use pitlane_model::seen::Seen;
use pitlane_model::state::StoredState;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::{Clock, StorePort};
use pitlane_reconcile::{CommandRun, KeptReadings, Ports, Reconciler};
use tokio::sync::watch;

use super::hardware_reader::HardwareReader;
use super::store_handles::{self, StoreHandles};
use super::telemetry::ServiceMetrics;
use super::{ClusterContext, SystemClock, command_failed_error, systemd, wiring};

/// How long to wait for the store. The command must also work while the database is down.
const STORE_TIMEOUT: Duration = Duration::from_secs(3);

/// Computes the verdict for every member.
///
/// # Errors
/// The configuration is invalid, or the cluster cannot be observed.
pub(crate) async fn compute_verdicts(
    config: &ClusterConfig,
    state: Option<&StoreLocation>,
) -> Result<LocalVerdicts, CliError> {
    let mut config = config.clone();
    let clock: Arc<dyn Clock> = Arc::new(SystemClock);
    if config.ceph.client.is_none() && config.rules.ceph == CephSetup::Hyperconverged {
        config.rules.ceph = detect_ceph_setup(&config, clock.clone()).await;
    }
    let memory = StoreHandles::from_sqlite(&SqlStore::in_memory(clock), None);
    let ports = build_standalone_ports(&config, memory.clone())?;
    let look = CommandRun { scope: CommandScope::Look, alerts: Vec::new(), readings: KeptReadings::default() };
    let command = watch::Sender::new(look);
    let reconciler =
        Reconciler::new(ports, config.rules.clone(), Arc::default()).with_command_run(Some(command.subscribe()));

    let hardware = HardwareReader::new(config.clone());
    let (looked, alerts, state) = tokio::join!(
        reconciler.look_at_cluster(false),
        hardware.read_unless_recent(),
        load_service_state_or_warn(state, &memory)
    );
    let unseen = |why: &dyn std::fmt::Display| CliError::new(CliExit::Unseen, why.to_string());
    looked.map_err(|why| unseen(&why))?;

    let snapshot = Arc::clone(&reconciler.subscribe_snapshots().borrow());
    let view = &snapshot.observed.pve;
    let Some(cluster) = view.first.last_value() else {
        let why = match &view.first {
            Seen::Unknown { why } => format!("the cluster cannot be read: {why}"),
            _ => "the cluster cannot be read".to_owned(),
        };
        return Err(unseen(&why));
    };
    let nodes: Vec<NodeName> = cluster.nodes.keys().cloned().collect();
    memory.inbox.ingest_alerts(alerts?).await.map_err(|why| unseen(&why))?;

    let judged = reconciler.assess_nodes_with_state(&nodes, &state).await.map_err(|why| unseen(&why))?;
    // This command does not query Alertmanager. So return only the verdict for a drain that an operator requests, and
    // not one for an alarm.
    let verdicts = judged.iter().map(|one| VerdictWithPlan { in_place: None, ..one.for_manual_drain().clone() });

    // The loop has looked with an empty store, so its snapshot knows no case and no outage.
    let with_state = TurnSnapshot { state: Arc::new(state), ..TurnSnapshot::clone(&snapshot) };
    Ok(LocalVerdicts { verdicts: verdicts.collect(), situations: with_state.node_situations() })
}

async fn load_service_state_or_warn(location: Option<&StoreLocation>, memory_store: &StoreHandles) -> StoredState {
    let Some(location) = location else { return StoredState::default() };
    if let Ok(Some(state)) = tokio::time::timeout(STORE_TIMEOUT, load_service_state(location, memory_store)).await {
        return state;
    }

    // Ignore write errors: the reader may have closed the pipe.
    let _ = writeln!(std::io::stderr(), "Warning: the store cannot be read, so open cases are not taken into account.");
    StoredState::default()
}

/// Loads the service's state, and copies its firing alerts into `memory_store`. Returns `None` if there is a store that
/// this user cannot read.
async fn load_service_state(location: &StoreLocation, memory_store: &StoreHandles) -> Option<StoredState> {
    let store: Box<dyn StorePort> = match location {
        StoreLocation::Dir(dir) => Box::new(store::copy_store_into_memory(dir, Arc::new(SystemClock)).ok()?),
        StoreLocation::Database { database, cluster, .. } => {
            Box::new(store_handles::open_postgres_reader(database, cluster).await.ok()?)
        }
    };
    let firing = store.load_alert_episodes(SystemClock.now()).await.ok()?;
    memory_store.inbox.ingest_alerts(firing.iter().cloned().collect()).await.ok()?;
    store.load_state().await.ok()
}

/// Builds the ports for a single observation in this process.
///
/// # Errors
/// The configuration is invalid.
pub(super) fn build_standalone_ports(config: &ClusterConfig, stored: StoreHandles) -> Result<Ports, CliError> {
    let mut config = config.clone();
    // A verdict needs only Proxmox, Ceph, the helper and the Backup Servers.
    let file = &mut config.file;
    file.alertmanager = None;
    file.prometheus = None;
    file.tickets = None;
    file.monitor.bmc_in_band = false;
    (file.bmc, file.notify) = Default::default();
    let metrics = Arc::new(ServiceMetrics::new().map_err(|e| command_failed_error("metrics", e))?);
    let (loop_metrics, _) = systemd::watchdog_metrics_and_first_turn_signal(metrics.clone());
    let context = ClusterContext {
        cluster: None,
        stored,
        directory: Default::default(),
        fleet_records: Default::default(),
        clock: Arc::new(SystemClock),
        metrics,
        loop_metrics,
        wake: Arc::default(),
        alerts_missed: Arc::default(),
        status_page: Arc::default(),
        rate_limiter: Arc::default(),
        configuration: None,
        command: None,
    };
    Ok(wiring::build_adapters(&config, &context, None)?.ports_with_store(&context.stored))
}

/// Asks Proxmox whether the cluster has Ceph, because a minimal configuration does not say so. If the answer is
/// unclear, Ceph is assumed to be present.
async fn detect_ceph_setup(config: &ClusterConfig, clock: Arc<dyn Clock>) -> CephSetup {
    let settings = config.proxmox.as_ref().and_then(|proxmox| wiring::proxmox_settings(proxmox).ok());
    let Some(pve) = settings.and_then(|settings| ProxmoxAdapter::with_https(settings, clock).ok()) else {
        return CephSetup::Hyperconverged;
    };
    match pve.detect_ceph().await {
        DetectedCeph::None => CephSetup::None,
        DetectedCeph::External { .. } => CephSetup::External,
        DetectedCeph::Hyperconverged { .. } | DetectedCeph::Unclear { .. } => CephSetup::Hyperconverged,
    }
}
