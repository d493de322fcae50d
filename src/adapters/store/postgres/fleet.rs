//! The database that a fleet of clusters shares: its connection pools, and each cluster's store, leases and budgets.

use std::collections::BTreeMap;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::ids::ClusterName;
use pitlane_model::seen::PortError;
use pitlane_ports::{Clock, LeaseCheck, WakeSignals};

use super::budgets::PostgresBudgets;
use super::cluster::ClusterDatabase;
use super::lease::PostgresLeases;
use super::pool::{ConnectionPool, TRANSACTION_DEADLINE, attempt};
use super::settings::{ConnectOptions, PostgresOptions, build_connect_options};
use super::{schema, wakes};
use crate::store::SqlStore;
use crate::store::error::StoreError;

/// The pool size of one instance, shared by all of its clusters. A turn needs a connection for only a few milliseconds.
const CONNECTIONS: usize = 8;

/// The size of the separate pool for leases and wake-up polling.
const LEASE_CONNECTIONS: usize = 2;

/// A database that holds clusters. Cheap to clone.
#[derive(Clone)]
pub struct PostgresFleet {
    pub(super) pool: Arc<ConnectionPool>,
    leases: Arc<PostgresLeases>,
}

impl PostgresFleet {
    /// Connects, and creates or upgrades the tables if necessary.
    ///
    /// # Errors
    /// The settings are invalid, the server is unreachable, or the schema is too new for this version.
    pub async fn connect(settings: &PostgresOptions) -> Result<Self, StoreError> {
        let ConnectOptions { config, tls } = build_connect_options(settings)?;
        let pool =
            Arc::new(ConnectionPool::new(ConnectOptions { config: config.clone(), tls: tls.clone() }, CONNECTIONS));
        schema::ensure_schema(&pool).await?;
        let lease_pool = Arc::new(ConnectionPool::new(ConnectOptions { config, tls }, LEASE_CONNECTIONS));
        let leases = PostgresLeases { pool: lease_pool, holder: settings.holder.clone(), duration: settings.lease };
        Ok(Self { pool, leases: Arc::new(leases) })
    }

    /// The leases, which determine the instance that may decide for each cluster.
    pub fn leases(&self) -> Arc<PostgresLeases> {
        Arc::clone(&self.leases)
    }

    /// Returns one cluster's store. With [`NoLease`](pitlane_ports::NoLease) it can read and record input, but not save
    /// decisions.
    ///
    /// # Errors
    /// The cluster's name is empty.
    pub fn cluster_store(
        &self,
        cluster: &ClusterName,
        lease: Arc<dyn LeaseCheck>,
        clock: Arc<dyn Clock>,
    ) -> Result<SqlStore, StoreError> {
        if cluster.0.is_empty() {
            let why = "a cluster in PostgreSQL needs a name; give it one with the key cluster";
            return Err(StoreError::Address(why.to_owned()));
        }
        Ok(SqlStore::new(ClusterDatabase { pool: Arc::clone(&self.pool), name: cluster.clone(), lease }, clock))
    }

    /// Returns the shared budgets, in which slots are claimed under one cluster's `lease`.
    pub fn shared_budgets(&self, lease: Arc<dyn LeaseCheck>) -> PostgresBudgets {
        PostgresBudgets { pool: Arc::clone(&self.pool), lease }
    }
}

#[async_trait]
impl WakeSignals for PostgresFleet {
    async fn wake_counts_by_cluster(&self, of: &[ClusterName]) -> Result<BTreeMap<ClusterName, u64>, PortError> {
        let pool = &self.leases.pool;
        let mut counts =
            attempt!(pool, TRANSACTION_DEADLINE, "polling for new input", conn => wakes::read_wake_counters(conn))?;
        counts.retain(|cluster, _| of.contains(cluster));
        Ok(counts)
    }
}
