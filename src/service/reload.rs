//! Reloads the configuration, at SIGHUP or on request.
//!
//! All of it or nothing: everything that the new files ask for is built first, and only when all of it could be built
//! does any of it count, from the next turn on. Mistakes are reported in the log, as a metric and by `status`, and
//! change nothing. Settings that need a restart are reported, too.
//!
//! Files are not watched: an editor saves twice, and half of a new configuration must not be used.

mod another;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

pub use another::Cluster;
use async_trait::async_trait;
use futures::future::join_all;
use pitlane_cli::Stop;
use pitlane_config::{Backup, Config, Database, Keep, LogFormat, Service};
use pitlane_model::ids::ClusterName;
use pitlane_model::shown::{InForce, RefusedConfig};
use pitlane_model::time::Time;
use pitlane_model::words::list;
use pitlane_ports::{Clock, Configuration};
use pitlane_reconcile::delivery::Channels;
use pitlane_web::{Clients, Renewal, Replace};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

use crate::service::public::{PublicListener, PublicSurface};
use crate::service::systemd;
use crate::service::telemetry::Metrics;
use crate::service::{self, FleetParts, Outside, Unit};

/// People who wait for an answer at once; more of them would learn the same.
const ASKING_MAX: usize = 4;
/// Reading some files ends sooner, unless their disk hangs. Below the surface's own deadline.
const ANSWER_WITHIN: Duration = Duration::from_secs(15);

/// What a running service cannot change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FixedSettings {
    listen: SocketAddr,
    speaks_tls: bool,
    /// Of each cluster: where its public pages listen, and whether with TLS.
    public: Vec<Option<(SocketAddr, bool)>>,
    state: PathBuf,
    log: LogFormat,
    backup: Option<Backup>,
    keep: Keep,
    database: Option<Database>,
    /// Of a fleet.
    clusters: Option<BTreeSet<String>>,
}

impl FixedSettings {
    pub fn of(service: &Service) -> Self {
        let front = service.front();
        let names = || service.clusters().iter().filter_map(|config| config.cluster.clone()).collect();
        let public =
            |config: &Config| config.public.as_ref().map(|public| (public.listen, public.tls.is_some()));
        Self {
            listen: front.http.listen,
            speaks_tls: front.http.tls.is_some(),
            public: service.clusters().iter().map(public).collect(),
            state: front.state.clone(),
            log: front.log,
            backup: front.store.backup.clone(),
            keep: front.store.keep.clone(),
            database: front.store.postgres.clone(),
            clusters: matches!(service, Service::Fleet { .. }).then(names),
        }
    }

    /// The keys that differ, and count only after a restart.
    fn differs(&self, new: &Self) -> Vec<String> {
        [
            ("http.listen", self.listen != new.listen),
            ("http.tls (with or without it)", self.speaks_tls != new.speaks_tls),
            ("public (its listener, or TLS on it)", self.public != new.public),
            ("state", self.state != new.state),
            ("log", self.log != new.log),
            ("store.backup", self.backup != new.backup),
            ("store.keep", self.keep != new.keep),
            ("store.postgres", self.database != new.database),
        ]
        .into_iter()
        .filter(|(_, differs)| *differs)
        .map(|(key, _)| key.to_owned())
        .collect()
    }

    /// Why nothing of the new configuration can count while this process runs.
    fn other_clusters(&self, new: &Self) -> Option<String> {
        let (old, new) = match (&self.clusters, &new.clusters) {
            (None, None) => return None,
            (Some(old), Some(new)) => (old, new),
            (None, Some(_)) => {
                return Some(
                    "clusters: one cluster is served, and this is a fleet; restart pitlane".to_owned(),
                );
            }
            (Some(_), None) => {
                return Some(
                    "clusters: a fleet is served, and this is one cluster; restart pitlane".to_owned(),
                );
            }
        };
        let changed =
            |what: &str, names: Vec<&String>| (!names.is_empty()).then(|| format!("{what} {}", list(names)));
        let new_ones = changed("new are", new.difference(old).collect());
        let gone = changed("gone are", old.difference(new).collect());
        let changed: Vec<String> = new_ones.into_iter().chain(gone).collect();
        (!changed.is_empty())
            .then(|| format!("clusters: {}; restart pitlane to serve these ones", changed.join(", ")))
    }
}

/// Asks for a reload, and has the configuration in force.
pub struct ReloadHandle {
    ask: mpsc::Sender<oneshot::Sender<()>>,
    now: watch::Sender<InForce>,
    metrics: Arc<Metrics>,
}

/// Requests for a reload, as the reloading task receives them.
pub struct Requests {
    requests: mpsc::Receiver<oneshot::Sender<()>>,
    reload: Arc<ReloadHandle>,
}

pub fn reload(since: Time, metrics: Arc<Metrics>) -> (Arc<ReloadHandle>, Requests) {
    let (ask, requests) = mpsc::channel(ASKING_MAX);
    let now = InForce { since, needs_restart: Vec::new(), tickets_lack: Vec::new(), refused: None };
    metrics.configuration(&now);
    let reload = Arc::new(ReloadHandle { ask, now: watch::Sender::new(now), metrics });
    (reload.clone(), Requests { requests, reload })
}

impl ReloadHandle {
    /// When the configuration began to count that counts.
    pub fn since(&self) -> Time {
        self.now.borrow().since
    }

    /// What the ticket system lacks for the configuration that is in force since `since`. Ignored if another configuration
    /// is in force by then.
    pub fn tickets_lack(&self, since: Time, lacks: Vec<String>) {
        self.now.send_if_modified(|now| {
            let current = now.since == since;
            if current {
                now.tickets_lack.extend(lacks);
            }
            current
        });
    }
}

#[async_trait]
impl Configuration for ReloadHandle {
    async fn reload(&self) -> InForce {
        let (answer, answered) = oneshot::channel();
        let asking = async {
            if self.ask.send(answer).await.is_ok() {
                let _ = answered.await;
            }
        };
        if tokio::time::timeout(ANSWER_WITHIN, asking).await.is_err() {
            tracing::warn!("the configuration is still being read after {} s", ANSWER_WITHIN.as_secs());
        }
        self.in_force()
    }

    fn in_force(&self) -> InForce {
        self.now.borrow().clone()
    }
}

/// Reads the configuration again, one time after the other.
pub struct Reload {
    pub path: PathBuf,
    pub fixed: FixedSettings,
    pub units: Arc<Vec<Unit>>,
    /// Of a fleet.
    pub fleet_parts: Option<FleetParts>,
    pub clock: Arc<dyn Clock>,
    pub replace: Replace,
    pub renewal: Renewal,
    /// In the order of the units.
    pub public: Vec<Option<PublicListener>>,
}

/// Everything that a new configuration needs, ready to be used.
struct NewConfiguration {
    service: Service,
    /// In the order of the units.
    units: Vec<NewUnit>,
    surface: axum::Router,
    tls: Option<(Arc<rustls::ServerConfig>, Clients)>,
}

struct NewUnit {
    config: Config,
    outside: Outside,
    channels: Channels,
    public: PublicSurface,
}

impl Reload {
    /// Until `stop`.
    pub async fn run(self, mut requests: Requests, stop: CancellationToken) {
        let this = Arc::new(self);
        let Ok(mut hangup) = signal(SignalKind::hangup()) else {
            tracing::error!(
                "SIGHUP cannot be heard; the configuration is read again by `pitlane reload` alone"
            );
            return;
        };
        loop {
            let answer = tokio::select! {
                () = stop.cancelled() => return,
                _ = hangup.recv() => None,
                Some(answer) = requests.requests.recv() => Some(answer),
            };
            systemd::reloading();
            this.clone().again(&requests.reload).await;
            systemd::ready();
            // The caller may have gone.
            answer.map(|answer| answer.send(()));
        }
    }

    async fn again(self: Arc<Self>, reload: &ReloadHandle) {
        let this = self.clone();
        // Files are read: off the threads that serve.
        let built = tokio::task::spawn_blocking(move || this.build()).await;
        let now = self.clock.now();
        let before = reload.in_force();
        let in_force = match built {
            Ok(Ok(built)) => match self.of_other_clusters(&built.units).await {
                none if none.is_empty() => {
                    let ticket_systems: Vec<_> =
                        built.units.iter().filter_map(|unit| unit.outside.ticket_system()).collect();
                    let mut in_force = self.take(built, now);
                    for lacks in
                        join_all(ticket_systems.iter().map(|system| service::tickets_lack(system))).await
                    {
                        in_force.tickets_lack.extend(lacks);
                    }
                    in_force
                }
                mistakes => refused(before, now, mistakes),
            },
            Ok(Err(mistakes)) => refused(before, now, mistakes),
            Err(error) => refused(before, now, vec![format!("reading it ended badly: {error}")]),
        };
        reload.metrics.configuration(&in_force);
        reload.now.send_replace(in_force);
    }

    /// Why this configuration must not count while the cases that are open are.
    async fn of_other_clusters(&self, built: &[NewUnit]) -> Vec<String> {
        let mut mistakes = Vec::new();
        for (unit, new) in self.units.iter().zip(built) {
            let Some(what) = unit.cluster().turned_into(&Cluster::of(&new.config)) else { continue };
            let what = format!("{}: {what}", self.path.display());
            match unit.context.stored.store.load().await {
                Ok(state) => mistakes.extend(another::refusal(&what, &state.cases)),
                Err(trouble) => {
                    mistakes.push(format!("{what}, and whether a case is open cannot be read: {trouble}"))
                }
            }
        }
        mistakes
    }

    /// # Errors
    /// All mistakes, as lines.
    fn build(&self) -> Result<NewConfiguration, Vec<String>> {
        let mistake = |stop: Stop| vec![stop.text];
        let service = pitlane_config::serve(&self.path)
            .map_err(|mistakes| mistakes.list().iter().map(ToString::to_string).collect::<Vec<_>>())?;
        if let Some(what) = self.fixed.other_clusters(&FixedSettings::of(&service)) {
            return Err(vec![format!("{}: {what}", self.path.display())]);
        }
        let (mut units, mut hooks) = (Vec::new(), Vec::new());
        for unit in self.units.iter() {
            let name = unit.name.as_ref().map(ClusterName::as_str);
            let config = service.cluster(name).map_err(|text| vec![text])?.clone();
            let outside = service::outside(&config, &unit.context).map_err(mistake)?;
            let channels = service::channels(&config, unit.name.as_ref()).map_err(mistake)?;
            hooks.push(outside.hook());
            let public = PublicSurface::of(&config, unit).map_err(mistake)?;
            units.push(NewUnit { config, outside, channels, public });
        }
        let tls = service::tls(service.front()).map_err(mistake)?;
        let surface =
            service::surface(&service, &self.units, hooks, self.fleet_parts.as_ref()).map_err(mistake)?;
        Ok(NewConfiguration { service, units, surface, tls })
    }

    fn take(&self, built: NewConfiguration, now: Time) -> InForce {
        let needs_restart = self.fixed.differs(&FixedSettings::of(&built.service));
        for hint in pitlane_config::hints_of(&built.service) {
            tracing::warn!("{hint}");
        }
        for ((unit, new), public) in self.units.iter().zip(built.units).zip(&self.public) {
            if let Some(public) = public {
                public.show(new.public);
            }
            *unit.cluster() = Cluster::of(&new.config);
            unit.leadership.replace(new.outside, new.config.rules, new.channels);
        }
        self.replace.with(built.surface);
        if let Some((tls, clients)) = built.tls {
            self.renewal.with(tls, clients);
        }
        tracing::info!("the configuration was read again; it counts from the next turn on");
        for key in &needs_restart {
            tracing::warn!("{key} has changed; it counts only after a restart");
        }
        InForce { since: now, needs_restart, tickets_lack: Vec::new(), refused: None }
    }
}

fn refused(before: InForce, at: Time, mistakes: Vec<String>) -> InForce {
    tracing::error!("the configuration was read again and is wrong; the one from before still counts");
    for mistake in &mistakes {
        tracing::error!("{mistake}");
    }
    InForce { refused: Some(RefusedConfig { at, mistakes }), ..before }
}
