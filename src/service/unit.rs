//! One cluster's service: its store, its loop, its notices, its surface. A fleet is several of them in one process, which know
//! nothing of each other.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use pitlane_adapters::alertmanager;
use pitlane_adapters::store::{self, PostgresFleet, SqliteStore};
use pitlane_cli::Stop;
use pitlane_config::Config;
use pitlane_model::ids::ClusterName;
use pitlane_ports::{Clock, Configuration, CorrectedClock, Fleet};
use pitlane_reconcile::last_word;
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::leadership::{Leadership, Term};
use super::lease_watch::LeaseWatch;
use super::stored::{Shared, Stored, retention};
use super::{ClusterContext, copies, failed, lead, notify, outside, rights, tickets};
use crate::service::reload::{Cluster, ReloadHandle};
use crate::service::systemd;
use crate::service::telemetry::Metrics;

/// What the clusters of one process share.
#[derive(Clone)]
pub struct Common {
    pub clock: Arc<dyn Clock>,
    pub pace: Arc<pitlane_web::Pace>,
    pub reload: Arc<ReloadHandle>,
    /// `None` where there is no file to be read again.
    pub configuration: Option<Arc<dyn Configuration>>,
    /// There are several of them.
    pub in_fleet: bool,
    /// Their shared budgets, where they are in files.
    pub places: Option<Arc<dyn Fleet>>,
    /// Where several instances share what is remembered, and who of them looks after what.
    pub database: Option<(PostgresFleet, LeaseWatch)>,
    pub directory: alertmanager::SharedDirectory,
    pub stop: CancellationToken,
}

/// One cluster's service.
pub struct Unit {
    /// Its name in a fleet; `None`: there is but one cluster.
    pub name: Option<ClusterName>,
    pub context: ClusterContext,
    pub leadership: Arc<Leadership>,
    ownership: Ownership,
    /// Of the configuration that counts.
    cluster: Mutex<Cluster>,
    /// Says `true` when the first turn has begun.
    pub begun: watch::Receiver<bool>,
}

/// What gives this instance the right to decide.
enum Ownership {
    /// The lock of its file, until the process ends.
    File(Term),
    /// A lease, whenever there is one.
    Lease(Shared, LeaseWatch),
}

impl Unit {
    /// The store is opened first: without it the service must not even look. Also returns the routes of its ticket system.
    ///
    /// # Errors
    /// The state is not ours to use, or a matter of configuration.
    pub fn open(
        config: &Config,
        metrics: Arc<Metrics>,
        common: &Common,
    ) -> Result<(Self, axum::Router), Stop> {
        let name = common.in_fleet.then(|| config.cluster.as_deref().map(ClusterName::from)).flatten();
        let of =
            |what: &str| name.as_ref().map_or_else(|| what.to_owned(), |name| format!("{what} of {name}"));
        // Each cluster has its own correction, because it is compared with its own members.
        let common = &Common { clock: Arc::new(CorrectedClock::new(common.clock.clone())), ..common.clone() };
        let shared = common.database.clone().map(|(database, leases)| {
            let cluster = ClusterName(config.cluster.clone().unwrap_or_default());
            let (clock, keep, in_fleet) = (common.clock.clone(), retention(config), common.in_fleet);
            (Shared { database, cluster, clock, keep, in_fleet }, leases)
        });
        let stored = match &shared {
            Some((shared, _)) => {
                store::nothing_left(&config.state).map_err(|e| failed(&of("the state"), e))?;
                shared.without_lease()?
            }
            None => Stored::file(&opened(config, common, &of("the state"))?, common.places.clone()),
        };
        let (meter, begun) = systemd::watched(metrics.clone());
        let context = ClusterContext {
            cluster: name.clone(),
            stored,
            directory: common.directory.clone(),
            clock: common.clock.clone(),
            metrics,
            meter,
            wake: Arc::new(Notify::new()),
            alerts_missed: Arc::default(),
            pace: common.pace.clone(),
            status_page: Arc::default(),
            configuration: common.configuration.clone(),
        };
        let outside = outside(config, &context)?;
        if let Some(ticket_system) = outside.ticket_system() {
            let (reload, since) = (common.reload.clone(), common.reload.since());
            tokio::spawn(async move { reload.tickets_lack(since, tickets::lacks(&ticket_system).await) });
        }
        let (hook, channels) = (outside.hook(), notify::channels(config, name.as_ref())?);
        let leadership = Leadership::new(context.clone(), outside, config.rules.clone(), channels);
        let ownership = match shared {
            Some((shared, leases)) => Ownership::Lease(shared, leases),
            None => {
                let term = leadership.start(context.stored.clone(), 0);
                copies::begin(config, &context, &term.reconciler, &common.stop)?;
                Ownership::File(term)
            }
        };
        let cluster = Cluster::of(config).into();
        Ok((Self { name, context, leadership: Arc::new(leadership), ownership, cluster, begun }, hook))
    }

    /// Where it is in a database that several instances share.
    pub fn shared(&self) -> Option<&Shared> {
        match &self.ownership {
            Ownership::Lease(shared, _) => Some(shared),
            Ownership::File(_) => None,
        }
    }

    /// The cluster of the configuration that counts.
    pub fn cluster(&self) -> MutexGuard<'_, Cluster> {
        // A panic elsewhere does not make a name wrong.
        self.cluster.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Its turns, and what goes on beside them.
    pub fn begin(&self, stop: &CancellationToken) -> JoinSet<()> {
        let leadership = self.leadership.clone();
        let span = self.context.span();
        tokio::spawn(rights::watch(leadership.shown(), stop.clone()).instrument(span.clone()));
        let (shown, last_words, pages) = (leadership.shown(), leadership.last_words.clone(), {
            let leadership = leadership.clone();
            move || leadership.pages()
        });
        let word = last_word::watch(shown, pages, last_words, self.context.clock.clone(), stop.clone());
        tokio::spawn(word.instrument(span));
        match &self.ownership {
            Ownership::File(term) => term.begin(&leadership, stop),
            Ownership::Lease(shared, leases) => {
                let mut tasks = JoinSet::new();
                let (shared, leases) = (shared.clone(), leases.clone());
                tasks.spawn(lead::lead(shared, leases, leadership, self.context.clone(), stop.clone()));
                tasks
            }
        }
    }
}

/// The state directory, held by this process.
fn opened(config: &Config, common: &Common, what: &str) -> Result<SqliteStore, Stop> {
    store::fit(&config.state).map_err(|e| failed(what, e))?;
    let store = store::open(&config.state, common.clock.clone()).map_err(|e| failed(what, e.chain()))?;
    store.keep(retention(config));
    Ok(store)
}
