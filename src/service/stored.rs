//! What one cluster remembers, behind the ports, and the right by which it is written: in a file of this machine, or in a
//! database that several instances share.

use std::sync::Arc;

use pitlane_adapters::store::{
    Keep, MemoryStore, PostgresFleet, PostgresSettings, PostgresStore, SqliteStore, StoreError,
};
use pitlane_cli::Stop;
use pitlane_config::{Config, Database};
use pitlane_model::ids::ClusterName;
use pitlane_net::tls::Trust;
use pitlane_ports::{
    Archive, Clock, FileLock, Fleet, Inbox, LeaseCheck, NoLease, Outbox, Records, Store, Tickets, random_hex,
};

use super::outside::own_certificate;
use super::{failed, usage};

/// Of which cluster alerts are that lead to none. No cluster can have this name.
const NO_CLUSTER: &str = "*";

/// Cheap to clone.
#[derive(Clone)]
pub struct Stored {
    pub store: Arc<dyn Store>,
    pub inbox: Arc<dyn Inbox>,
    pub outbox: Arc<dyn Outbox>,
    pub archive: Arc<dyn Archive>,
    pub records: Arc<dyn Records>,
    /// The built-in ticket system.
    pub board: Arc<dyn Tickets>,
    /// Budgets that count over several clusters, where there are others.
    pub fleet: Option<Arc<dyn Fleet>>,
    pub lease: Arc<dyn LeaseCheck>,
}

impl Stored {
    /// One store behind all of its ports.
    fn of<S: Store + Inbox + Outbox + Archive + Records + Clone + 'static>(
        store: &S,
        board: Arc<dyn Tickets>,
        fleet: Option<Arc<dyn Fleet>>,
        lease: Arc<dyn LeaseCheck>,
    ) -> Self {
        Self {
            store: Arc::new(store.clone()),
            inbox: Arc::new(store.clone()),
            outbox: Arc::new(store.clone()),
            archive: Arc::new(store.clone()),
            records: Arc::new(store.clone()),
            board,
            fleet,
            lease,
        }
    }

    /// The lock of the file is the lease.
    pub fn file(store: &SqliteStore, fleet: Option<Arc<dyn Fleet>>) -> Self {
        Self::of(store, Arc::new(store.board()), fleet, Arc::new(FileLock))
    }

    /// For the command line, which only reads.
    pub fn without_rights(store: &PostgresStore) -> Self {
        Self::of(store, Arc::new(store.board()), None, Arc::new(NoLease))
    }

    /// Gone with this process: for a single look.
    pub fn memory(store: &MemoryStore) -> Self {
        Self::of(store, Arc::new(store.board()), None, Arc::new(FileLock))
    }
}

/// How long what is over is kept, as the configuration has it.
pub fn retention(config: &Config) -> Keep {
    Keep {
        closed_cases: config.store.keep.closed_cases.map(|period| period.0),
        journal: config.store.keep.journal.map(|period| period.0),
    }
}

/// One cluster in a database.
#[derive(Clone)]
pub struct Shared {
    pub database: PostgresFleet,
    pub cluster: ClusterName,
    pub clock: Arc<dyn Clock>,
    pub keep: Keep,
    /// Budgets are shared with others.
    pub in_fleet: bool,
}

impl Shared {
    /// For reading, and for taking in: nothing is decided by it.
    ///
    /// # Errors
    /// The cluster has no name.
    pub fn without_lease(&self) -> Result<Stored, Stop> {
        self.under(Arc::new(NoLease)).map_err(usage)
    }

    /// Under this very right, and never another one that comes after it.
    ///
    /// # Errors
    /// The cluster has no name.
    pub fn under(&self, lease: Arc<dyn LeaseCheck>) -> Result<Stored, String> {
        let store = self.database.store(&self.cluster, lease.clone(), self.clock.clone());
        let store = store.map_err(|e| e.chain())?;
        store.keep(self.keep);
        let fleet = self.in_fleet.then(|| Arc::new(self.database.budgets(lease.clone())) as Arc<dyn Fleet>);
        Ok(Stored::of(&store, Arc::new(store.board()), fleet, lease))
    }
}

/// Where alerts are kept that lead to no cluster: any instance takes them in.
///
/// # Errors
/// None that can happen: the name is ours.
pub fn of_no_cluster(database: &PostgresFleet, clock: &Arc<dyn Clock>) -> Result<Stored, Stop> {
    let (cluster, clock) = (ClusterName::from(NO_CLUSTER), clock.clone());
    Shared { database: database.clone(), cluster, clock, keep: Keep::default(), in_fleet: true }
        .without_lease()
}

/// Connects, if the configuration names a database.
///
/// # Errors
/// It cannot be reached, or not be used.
pub async fn database(config: &Config) -> Result<Option<PostgresFleet>, Stop> {
    let Some(database) = &config.store.postgres else { return Ok(None) };
    let connected = connect(database).await;
    connected.map(Some).map_err(|e| match e {
        StoreError::Address(_) => usage(e.chain()),
        e => failed("the database", e.chain()),
    })
}

/// As another life of this program.
///
/// # Errors
/// It cannot be reached, or not be used.
pub async fn connect(database: &Database) -> Result<PostgresFleet, StoreError> {
    PostgresFleet::connect(&settings(database)?).await
}

fn settings(database: &Database) -> Result<PostgresSettings, StoreError> {
    let Database { url, password, ca_pem, fingerprint, cert, key, lease } = database.clone();
    let named = ca_pem.is_some() || fingerprint.is_some();
    let trust = Trust::chosen(ca_pem.map(Into::into), fingerprint.as_slice());
    let trust = trust.map_err(|why| StoreError::Address(why.to_string()))?;
    Ok(PostgresSettings {
        url,
        password: password.map(|password| password.0),
        trust: named.then_some(trust),
        certificate: own_certificate(cert, key),
        holder: life(),
        lease: lease.0,
    })
}

/// This life of this process: where it is, for people, and what no other one will ever have.
fn life() -> String {
    let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
    let host = host.trim().split('.').next().filter(|host| !host.is_empty()).unwrap_or("pitlane").to_owned();
    format!("{host}-{}-{}", std::process::id(), random_hex::<6>())
}

/// A cluster in the database, for the command line: reading alone.
///
/// # Errors
/// It cannot be reached, or not be used.
pub async fn reader(database: &Database, cluster: &ClusterName) -> Result<PostgresStore, StoreError> {
    connect(database).await?.store(cluster, Arc::new(NoLease), Arc::new(super::SystemClock))
}
