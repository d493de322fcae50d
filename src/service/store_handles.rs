//! The handles through which one cluster's store is used, together with the lease that permits writing. The store is
//! either a local SQLite file or a PostgreSQL database that several instances share.

use std::sync::Arc;

use pitlane_adapters::store::{PostgresFleet, PostgresOptions, RetentionPeriods, SqlStore, StoreError};
use pitlane_cli::CliError;
use pitlane_config::{ClientCertificateSettings, ClusterConfig, PostgresSettings};
use pitlane_model::ids::ClusterName;
use pitlane_net::tls::TlsTrust;
use pitlane_ports::{
    AlertInbox, ArchivePort, Clock, FileLock, LeaseCheck, NoLease, NoticeOutbox, RecordPort, SharedBudgetPort,
    StorePort, TicketPort, random_hex,
};

use super::connection::build_client_certificate;
use super::drill::intake::DrillFilter;
use super::{command_failed_error, usage_error};

/// The cluster name under which alerts that match no cluster are stored. No real cluster can have it.
const NO_CLUSTER: &str = "*";

/// One handle for each port that a cluster's store implements, and the lease that permits writing. It is cheap to
/// clone.
#[derive(Clone)]
pub(crate) struct StoreHandles {
    pub store: Arc<dyn StorePort>,
    pub inbox: Arc<dyn AlertInbox>,
    pub outbox: Arc<dyn NoticeOutbox>,
    pub archive: Arc<dyn ArchivePort>,
    pub records: Arc<dyn RecordPort>,
    /// The built-in ticket system.
    pub board: Arc<dyn TicketPort>,
    /// The budgets shared with other clusters; `None` outside a fleet.
    pub fleet: Option<Arc<dyn SharedBudgetPort>>,
    pub lease: Arc<dyn LeaseCheck>,
}

impl StoreHandles {
    /// Uses one store for all ports.
    fn from_store(
        store: &SqlStore,
        shared_budgets: Option<Arc<dyn SharedBudgetPort>>,
        lease: Arc<dyn LeaseCheck>,
    ) -> Self {
        Self {
            store: Arc::new(store.clone()),
            inbox: Arc::new(DrillFilter { inbox: Arc::new(store.clone()), records: Arc::new(store.clone()) }),
            outbox: Arc::new(store.clone()),
            archive: Arc::new(store.clone()),
            records: Arc::new(store.clone()),
            board: Arc::new(store.ticket_board()),
            fleet: shared_budgets,
            lease,
        }
    }

    /// Wraps an SQLite store, whose file lock serves as the lease.
    pub(crate) fn from_sqlite(store: &SqlStore, shared_budgets: Option<Arc<dyn SharedBudgetPort>>) -> Self {
        Self::from_store(store, shared_budgets, Arc::new(FileLock))
    }

    /// Wraps a PostgreSQL store without a lease, for the command line, which only reads.
    pub(crate) fn from_postgres_without_lease(store: &SqlStore) -> Self {
        Self::from_store(store, None, Arc::new(NoLease))
    }
}

/// The configured retention of closed cases and journal entries.
pub(crate) fn retention_periods(config: &ClusterConfig) -> RetentionPeriods {
    RetentionPeriods {
        closed_cases: config.store.keep.closed_cases.map(|period| period.0),
        journal: config.store.keep.journal.map(|period| period.0),
    }
}

/// One cluster in a PostgreSQL database that several instances share.
#[derive(Clone)]
pub(crate) struct SharedClusterStore {
    pub database: PostgresFleet,
    pub cluster: ClusterName,
    pub clock: Arc<dyn Clock>,
    pub retention: RetentionPeriods,
    /// Whether the cluster shares budgets with others.
    pub in_fleet: bool,
}

impl SharedClusterStore {
    /// Returns store handles that can read, and can save alerts and requests, but cannot save decisions.
    ///
    /// # Errors
    /// The cluster has no name.
    pub(crate) fn handles_without_lease(&self) -> Result<StoreHandles, CliError> {
        self.handles_with_lease(Arc::new(NoLease)).map_err(usage_error)
    }

    /// Returns store handles that write only while this `lease` is valid. Acquiring the lease again later does not make
    /// them valid again.
    ///
    /// # Errors
    /// The cluster has no name.
    pub(crate) fn handles_with_lease(&self, lease: Arc<dyn LeaseCheck>) -> Result<StoreHandles, String> {
        let store = self.database.cluster_store(&self.cluster, lease.clone(), self.clock.clone());
        let store = store.map_err(|e| e.full_message())?;
        store.set_retention(self.retention);
        let fleet =
            self.in_fleet.then(|| Arc::new(self.database.shared_budgets(lease.clone())) as Arc<dyn SharedBudgetPort>);
        Ok(StoreHandles::from_store(&store, fleet, lease))
    }
}

/// Returns the store for alerts that match no cluster. Any instance may write to it.
///
/// # Errors
/// Never in practice, since the cluster name is a valid constant.
pub(crate) fn unmatched_alert_store(
    database: &PostgresFleet,
    clock: &Arc<dyn Clock>,
) -> Result<StoreHandles, CliError> {
    let cluster = ClusterName::from(NO_CLUSTER);
    let clock = clock.clone();
    SharedClusterStore {
        database: database.clone(),
        cluster,
        clock,
        retention: RetentionPeriods::default(),
        in_fleet: true,
    }
    .handles_without_lease()
}

/// Connects to PostgreSQL, if the configuration names a database.
///
/// # Errors
/// The database is unreachable or unusable.
pub(crate) async fn connect_configured_database(config: &ClusterConfig) -> Result<Option<PostgresFleet>, CliError> {
    let Some(database) = &config.store.postgres else { return Ok(None) };
    let connected = connect_postgres(database).await;
    connected.map(Some).map_err(|e| match e {
        StoreError::Address(_) => usage_error(e.full_message()),
        e => command_failed_error("the database", e.full_message()),
    })
}

/// Connects to PostgreSQL with a new lease holder id.
///
/// # Errors
/// The database is unreachable or unusable.
pub(crate) async fn connect_postgres(database: &PostgresSettings) -> Result<PostgresFleet, StoreError> {
    PostgresFleet::connect(&postgres_settings(database)?).await
}

fn postgres_settings(database: &PostgresSettings) -> Result<PostgresOptions, StoreError> {
    let PostgresSettings { url, password, ca_pem, fingerprint, cert, key, lease } = database.clone();
    let named = ca_pem.is_some() || fingerprint.is_some();
    let trust = TlsTrust::from_config(ca_pem.map(Into::into), fingerprint.as_slice());
    let trust = trust.map_err(|why| StoreError::Address(why.to_string()))?;
    Ok(PostgresOptions {
        url,
        password: password.map(|password| password.0),
        trust: named.then_some(trust),
        certificate: build_client_certificate(ClientCertificateSettings { cert, key }),
        holder: new_lease_holder_id(),
        lease: lease.0,
    })
}

/// Returns an id for this process as a lease holder. The id contains the host name and process id, which help operators
/// find the process. A random part makes it unique.
fn new_lease_holder_id() -> String {
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let host = host.trim().split('.').next().filter(|host| !host.is_empty()).unwrap_or("pitlane").to_owned();
    format!("{host}-{}-{}", std::process::id(), random_hex::<6>())
}

/// Opens a cluster's PostgreSQL store without a lease, for the command line to read.
///
/// # Errors
/// The database is unreachable or unusable.
pub(crate) async fn open_postgres_reader(
    database: &PostgresSettings,
    cluster: &ClusterName,
) -> Result<SqlStore, StoreError> {
    connect_postgres(database).await?.cluster_store(cluster, Arc::new(NoLease), Arc::new(super::SystemClock))
}
