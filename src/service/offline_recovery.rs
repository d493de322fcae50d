//! `recovery --offline`: cards and plans from the store, in this process. It writes nothing, and needs no running service.

use std::sync::Arc;

use pitlane_adapters::store;
use pitlane_cli::{Exit, Stop};
use pitlane_config::{Config, Whereabouts};
use pitlane_decide::recovery;
use pitlane_model::observed::Observed;
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::seen::Trouble;
use pitlane_ports::{Clock as _, Looker as _};
use pitlane_reconcile::{Reconciler, load_wills};

use super::stored::{self, Stored};
use super::{SystemClock, standalone};

/// With a `config` that names the cluster, it is looked at once: the store does not know what has happened since the service stopped.
///
/// # Errors
/// The store cannot be read.
pub async fn show(
    state: &Whereabouts,
    config: Option<&Config>,
    query: &RecoveryQuery,
) -> Result<RecoveryView, Stop> {
    let unseen = |why: Trouble| Stop::new(Exit::Unseen, why.to_string());
    let stored = open(state).await.map_err(unseen)?;
    let view = match config.filter(|config| config.proxmox.is_some()) {
        Some(config) => {
            let world = standalone::world(config, stored)?;
            Reconciler::new(world, config.rules.clone(), Arc::default()).recovery(query).await
        }
        None => from_store_alone(&stored, config, query).await,
    };
    view.map_err(unseen)
}

async fn open(state: &Whereabouts) -> Result<Stored, Trouble> {
    Ok(match state {
        Whereabouts::Dir(dir) => Stored::file(&store::open_to_read(dir, Arc::new(SystemClock), true)?, None),
        Whereabouts::Database { database, cluster, .. } => {
            Stored::without_rights(&stored::reader(database, cluster).await?)
        }
    })
}

async fn from_store_alone(
    stored: &Stored,
    config: Option<&Config>,
    query: &RecoveryQuery,
) -> Result<RecoveryView, Trouble> {
    let (state, wills) = (stored.store.snapshot().await?, load_wills(&*stored.records).await?);
    let rules =
        config.map_or_else(|| pitlane_config::policy::rules_of(Vec::new()), |config| config.rules.clone());
    let mut seen = Observed::nothing(SystemClock.now());
    seen.pve.first = Trouble::NotConfigured("the configuration gives no access to it".to_owned()).into();
    Ok(recovery::show(query, &wills, &state, &seen, &rules))
}
