//! Implements `recovery --offline`: computes cards and restore plans from the store, in this process. It writes nothing
//! and needs no running service.

use std::sync::Arc;

use pitlane_adapters::store;
use pitlane_cli::{CliError, CliExit};
use pitlane_config::{ClusterConfig, StoreLocation};
use pitlane_decide::recovery;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::observation::Observed;
use pitlane_model::seen::PortError;
use pitlane_ports::{Clock as _, LiveQueries as _};
use pitlane_reconcile::{Reconciler, load_recovery_catalog};

use super::store_handles::{self, StoreHandles};
use super::{SystemClock, standalone};

/// Computes recovery cards and plans without the service. If `config` gives access to the cluster, this also observes
/// the cluster once. The store alone would only show the state at the time when the service stopped.
///
/// # Errors
/// The store cannot be read.
pub(crate) async fn offline_recovery_view(
    location: &StoreLocation,
    config: Option<&ClusterConfig>,
    query: &RecoveryQuery,
) -> Result<RecoveryView, CliError> {
    let unseen = |why: PortError| CliError::new(CliExit::Unseen, why.to_string());
    let stored = open_store_for_reading(location).await.map_err(unseen)?;
    let view = match config.filter(|config| config.proxmox.is_some()) {
        Some(config) => {
            let ports = standalone::build_standalone_ports(config, stored)?;
            Reconciler::new(ports, config.rules.clone(), Arc::default()).query_recovery_view(query).await
        }
        None => recovery_view_from_store(&stored, config, query).await,
    };
    view.map_err(unseen)
}

async fn open_store_for_reading(location: &StoreLocation) -> Result<StoreHandles, PortError> {
    Ok(match location {
        StoreLocation::Dir(dir) => {
            StoreHandles::from_sqlite(&store::open_store_read_only(dir, Arc::new(SystemClock), true)?, None)
        }
        StoreLocation::Database { database, cluster, .. } => {
            StoreHandles::from_postgres_without_lease(&store_handles::open_postgres_reader(database, cluster).await?)
        }
    })
}

async fn recovery_view_from_store(
    handles: &StoreHandles,
    config: Option<&ClusterConfig>,
    query: &RecoveryQuery,
) -> Result<RecoveryView, PortError> {
    let state = handles.store.load_state_read_only().await?;
    let catalog = load_recovery_catalog(&*handles.records).await?;
    let rules = config.map_or_else(|| pitlane_config::policy::minimal_rules(Vec::new()), |config| config.rules.clone());
    let mut seen = Observed::empty_at(SystemClock.now());
    seen.pve.first = PortError::NotConfigured("the configuration gives no access to it".to_owned()).into();
    Ok(recovery::build_recovery_view(query, &catalog, &state, &seen, &rules))
}
