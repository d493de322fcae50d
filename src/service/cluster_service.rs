//! One cluster's service: its store, loop, notices and routes. A fleet runs several of them in one process,
//! independently of each other.

use std::sync::{Arc, Mutex, MutexGuard};

use pitlane_adapters::alertmanager;
use pitlane_adapters::store::{self, PostgresFleet, ServiceClaim, SqlStore};
use pitlane_cli::CliError;
use pitlane_config::ClusterConfig;
use pitlane_decide::CommandScope;
use pitlane_model::ids::ClusterName;
use pitlane_model::locks::MutexExt;
use pitlane_ports::{Clock, ConfigPort, CorrectedClock, SharedBudgetPort};
use pitlane_reconcile::{CommandRun, Reconciler, store_outage_alerts};
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::drill::ticket::keep_closing_left_tickets;
use super::leadership::{LeaderTerm, Leadership};
use super::lease_watch::LeaseWatch;
use super::store_handles::{SharedClusterStore, StoreHandles, retention_periods};
use super::{ClusterContext, backups, command_failed_error, lease_loop, notify, rights, tickets, wiring};
use crate::service::reload::{ClusterIdentity, ReloadHandle};
use crate::service::systemd;
use crate::service::telemetry::ServiceMetrics;

/// What the clusters of one process share.
#[derive(Clone)]
pub(crate) struct ProcessContext {
    pub clock: Arc<dyn Clock>,
    pub rate_limiter: Arc<pitlane_web::RateLimiter>,
    pub reload: Arc<ReloadHandle>,
    /// `None` if there is no configuration file to reload.
    pub configuration: Option<Arc<dyn ConfigPort>>,
    /// Set if a command runs the loop, because there is no service.
    pub command: Option<watch::Receiver<CommandRun>>,
    /// Whether the process serves a fleet of clusters.
    pub in_fleet: bool,
    /// The records of the fleet's clusters, for the rounds that wait for another cluster.
    pub fleet_records: pitlane_reconcile::FleetRecords,
    /// The fleet's shared budgets, if it uses SQLite.
    pub sqlite_budgets: Option<Arc<dyn SharedBudgetPort>>,
    /// The PostgreSQL database that instances share, and the poller that reports who holds its leases; `None` with
    /// SQLite.
    pub database: Option<(PostgresFleet, LeaseWatch)>,
    pub directory: alertmanager::SharedDirectory,
    pub stop: CancellationToken,
}

/// The running parts that belong to one cluster.
pub(crate) struct ClusterService {
    /// The cluster's name in a fleet; `None` if the service manages a single cluster.
    pub name: Option<ClusterName>,
    pub context: ClusterContext,
    pub leadership: Arc<Leadership>,
    ownership: DecisionAuthority,
    /// The cluster's identity according to the current configuration.
    identity: Mutex<ClusterIdentity>,
    /// Becomes `true` when the first turn has begun.
    pub begun: watch::Receiver<bool>,
    /// Keeps commands from running a loop of their own.
    _claim: Option<ServiceClaim>,
}

/// What gives this instance the right to decide.
enum DecisionAuthority {
    /// The SQLite store's file lock, held until the process ends.
    File(LeaderTerm),
    /// A lease in PostgreSQL, whenever this instance holds it.
    Lease(SharedClusterStore, LeaseWatch),
}

impl ClusterService {
    /// Builds one cluster's service, and returns it with the router of its ticket webhook. The store is opened first,
    /// because the service must not even observe without it.
    ///
    /// # Errors
    /// The state is unusable, or the configuration is invalid.
    pub(crate) fn open(
        config: &ClusterConfig,
        metrics: Arc<ServiceMetrics>,
        process: &ProcessContext,
    ) -> Result<(Self, axum::Router), CliError> {
        let name = process.in_fleet.then(|| config.cluster.as_deref().map(ClusterName::from)).flatten();
        let of = |what: &str| name.as_ref().map_or_else(|| what.to_owned(), |name| format!("{what} of {name}"));
        // Each cluster has its own clock correction, because it is measured against that cluster's members.
        let process =
            &ProcessContext { clock: Arc::new(CorrectedClock::new(process.clock.clone())), ..process.clone() };
        let shared = process.database.clone().map(|(database, leases)| {
            let identity = ClusterName(config.cluster.clone().unwrap_or_default());
            let clock = process.clock.clone();
            let retention = retention_periods(config);
            let in_fleet = process.in_fleet;
            (SharedClusterStore { database, cluster: identity, clock, retention, in_fleet }, leases)
        });
        let mut claim = None;
        let stored = match &shared {
            Some((shared, _)) => {
                store::fail_if_unmigrated_sqlite_store_exists(&config.state)
                    .map_err(|e| command_failed_error(&of("the state"), e))?;
                shared.handles_without_lease()?
            }
            None => {
                let store;
                (store, claim) = open_sqlite_store(config, process)
                    .map_err(|e| command_failed_error(&of("the state"), e.full_message()))?;
                StoreHandles::from_sqlite(&store, process.sqlite_budgets.clone())
            }
        };
        if let Some(name) = &name {
            process.fleet_records.add_cluster(name.clone(), stored.records.clone());
        }
        let (loop_metrics, begun) = systemd::watchdog_metrics_and_first_turn_signal(metrics.clone());
        let context = ClusterContext {
            cluster: name.clone(),
            stored,
            directory: process.directory.clone(),
            fleet_records: process.fleet_records.clone(),
            clock: process.clock.clone(),
            metrics,
            loop_metrics,
            wake: Arc::new(Notify::new()),
            alerts_missed: Arc::default(),
            rate_limiter: process.rate_limiter.clone(),
            status_page: Arc::default(),
            configuration: process.configuration.clone(),
            command: process.command.clone(),
        };
        let adapters = wiring::build_adapters(config, &context, None)?;
        if let Some(ticket_system) = adapters.ticket_system() {
            let reload = process.reload.clone();
            let since = process.reload.config_active_since();
            tokio::spawn(async move {
                reload.record_ticket_problems(since, tickets::find_ticket_configuration_problems(&ticket_system).await)
            });
        }
        let hook = adapters.ticket_webhook_router();
        let channels = notify::build_channels(config, name.as_ref())?;
        let leadership = Leadership::new(context.clone(), adapters, config.rules.clone(), channels);
        let ownership = match shared {
            Some((shared, leases)) => DecisionAuthority::Lease(shared, leases),
            None => {
                let term = leadership.start_term(context.stored.clone(), 0);
                if context.is_long_running() {
                    backups::start_backup_task(config, &context, &term.reconciler, &process.stop)?;
                }
                DecisionAuthority::File(term)
            }
        };
        let identity = ClusterIdentity::from_config(config).into();
        Ok((Self { name, context, leadership: Arc::new(leadership), ownership, identity, begun, _claim: claim }, hook))
    }

    /// The cluster's PostgreSQL store; `None` with SQLite.
    pub(crate) fn shared_store(&self) -> Option<&SharedClusterStore> {
        match &self.ownership {
            DecisionAuthority::Lease(shared, _) => Some(shared),
            DecisionAuthority::File(_) => None,
        }
    }

    /// The loop of a cluster whose store is SQLite.
    pub(crate) fn local_reconciler(&self) -> Option<&Reconciler> {
        match &self.ownership {
            DecisionAuthority::File(term) => Some(&term.reconciler),
            DecisionAuthority::Lease(..) => None,
        }
    }

    /// Locks the cluster's identity according to the current configuration.
    pub(crate) fn lock_identity(&self) -> MutexGuard<'_, ClusterIdentity> {
        self.identity.lock_ignoring_poison()
    }

    /// Spawns the cluster's loop and its background tasks. A command that only looks gets none, because they would
    /// send the notices and letters in its copy of the store.
    pub(crate) fn spawn_tasks(&self, stop: &CancellationToken) -> JoinSet<()> {
        if is_only_looking(self.context.command.as_ref()) {
            return JoinSet::new();
        }
        let leadership = self.leadership.clone();
        let span = self.context.tracing_span();
        tokio::spawn(
            rights::log_privilege_and_pin_warnings(leadership.subscribe_snapshot(), stop.clone())
                .instrument(span.clone()),
        );
        let snapshot = leadership.subscribe_snapshot();
        let direct_delivery = leadership.direct_delivery.clone();
        let pages = {
            let leadership = leadership.clone();
            move || leadership.paging_channels()
        };
        let outage_alerts = store_outage_alerts::watch_store_outages(
            snapshot,
            pages,
            direct_delivery,
            self.context.clock.clone(),
            stop.clone(),
        );
        if self.context.is_long_running() {
            let cleanup = keep_closing_left_tickets(self.context.clone(), leadership.clone()).instrument(span.clone());
            let stop = stop.clone();
            tokio::spawn(async move { stop.run_until_cancelled(cleanup).await });
        }
        tokio::spawn(outage_alerts.instrument(span));
        match &self.ownership {
            DecisionAuthority::File(term) => term.spawn_tasks(&leadership, stop),
            DecisionAuthority::Lease(shared, leases) => {
                let mut tasks = JoinSet::new();
                let shared = shared.clone();
                let leases = leases.clone();
                tasks.spawn(lease_loop::run_lease_loop(shared, leases, leadership, self.context.clone(), stop.clone()));
                tasks
            }
        }
    }
}

fn is_only_looking(command: Option<&watch::Receiver<CommandRun>>) -> bool {
    command.is_some_and(|command| command.borrow().scope == CommandScope::Look)
}

/// Checks, locks and opens the SQLite store in the state directory. The service claims the directory first; a command
/// has done so already.
fn open_sqlite_store(
    config: &ClusterConfig,
    process: &ProcessContext,
) -> Result<(SqlStore, Option<ServiceClaim>), store::StoreError> {
    if is_only_looking(process.command.as_ref()) {
        return Ok((store::copy_store_into_memory(&config.state, process.clock.clone())?, None));
    }
    store::validate_state_dir(&config.state)?;
    let claim = process.command.is_none().then(|| store::claim_for_service(&config.state)).transpose()?;
    let store = store::open_store(&config.state, process.clock.clone())?;
    store.set_retention(retention_periods(config));
    Ok((store, claim))
}
