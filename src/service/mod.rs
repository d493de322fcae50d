//! The running program: of which parts it is made, and in which order they start and stop.

mod answers;
mod ceph_rights;
mod copies;
mod customers;
mod discover;
mod fleet;
mod helpers;
mod inspection;
mod keep;
mod lead;
mod leadership;
mod lease_watch;
mod notify;
mod offline_recovery;
mod outside;
mod program;
pub mod public;
mod reload;
mod rights;
mod running;
mod sensors;
mod standalone;
mod stored;
mod systemd;
pub mod telemetry;
mod tickets;
mod unit;
mod unserved;
mod wakes;

use std::collections::BTreeMap;
use std::io::Write as _;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use async_trait::async_trait;
use fleet::surface;
use leadership::Leadership;
use notify::channels;
use outside::{Outside, outside};
use pitlane_adapters::alertmanager::{self, Answer, Intake, Receiver};
use pitlane_adapters::store;
use pitlane_cli::{
    self, Command, DiscoverArgs, Discovered, DrainArgs, Ended, Exit, Global, Local, Output, Stop,
    StoreCommand, TicketsTold,
};
use pitlane_config::{Config, LogFormat, Service, Whereabouts};
use pitlane_model::access::{KnownToken, Role};
use pitlane_model::coverage::Coverage;
use pitlane_model::ids::{CaseId, ClusterName, NodeName};
use pitlane_model::jobs::Jobs;
use pitlane_model::notice::ChannelName;
use pitlane_model::observed::HelperVersion;
use pitlane_model::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::rights::{CephRights, TokenRights};
use pitlane_model::seen::Trouble;
use pitlane_model::shown::Judged;
use pitlane_model::time::Time;
use pitlane_ports::{Archive, Clock, Configuration, random_hex};
use pitlane_web::{Access, App, Clients};
pub use program::program;
use running::{FleetParts, Running};
use sha2::{Digest, Sha256};
use stored::Stored;
use telemetry::{Delivery, Lines, Metrics};
use tickets::lacks as tickets_lack;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::Notify;
use tracing::level_filters::LevelFilter;
use unit::Unit;

/// The machine's clock.
struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> Time {
        // Whole milliseconds: what is dated by it is read by people and compared by machines, never to the nanosecond.
        let now = Time::now();
        Time::from_millisecond(now.as_millisecond()).unwrap_or(now)
    }
}

/// The state on this machine, for the command line.
struct LocalState;

#[async_trait]
impl Local for LocalState {
    async fn archive(&self, state: &Whereabouts) -> Result<Arc<dyn Archive>, Trouble> {
        Ok(match state {
            Whereabouts::Dir(dir) => Arc::new(store::open_to_read(dir, Arc::new(SystemClock), true)?),
            Whereabouts::Database { database, cluster, .. } => {
                Arc::new(stored::reader(database, cluster).await?)
            }
        })
    }

    async fn verify(&self, state: &Whereabouts) -> Result<String, Trouble> {
        let head = match state {
            Whereabouts::Dir(dir) => store::open_to_read(dir, Arc::new(SystemClock), false)?.verify().await?,
            Whereabouts::Database { database, cluster, .. } => {
                stored::reader(database, cluster).await?.verify().await?
            }
        };
        let gone = match head.begins_after {
            0 => String::new(),
            last => format!(" Those up to number {last} were let go (store.keep)."),
        };
        Ok(format!(
            "The journal is whole: {} entries, the last one's hash is {}.{gone}",
            head.entries(),
            head.hash
        ))
    }

    async fn journal_lines(
        &self,
        state: &Whereabouts,
        case: Option<CaseId>,
        after: u64,
        limit: usize,
    ) -> Result<Vec<(u64, String)>, Trouble> {
        Ok(match state {
            Whereabouts::Dir(dir) => {
                store::open_to_read(dir, Arc::new(SystemClock), false)?.lines(case, after, limit).await?
            }
            Whereabouts::Database { database, cluster, .. } => {
                stored::reader(database, cluster).await?.lines(case, after, limit).await?
            }
        })
    }

    async fn store(&self, state: &Whereabouts, command: &StoreCommand) -> Result<Output, Stop> {
        keep::keep(state, command).await
    }

    async fn discover(&self, at: &DiscoverArgs) -> Result<Discovered, Stop> {
        discover::ask(at, Arc::new(SystemClock)).await
    }

    async fn test_channels(&self, config: &Config) -> Vec<(ChannelName, Result<(), Trouble>)> {
        notify::test(config).await
    }

    async fn test_rights(&self, config: &Config) -> Option<Result<TokenRights, Trouble>> {
        rights::ask(config, Arc::new(SystemClock)).await
    }

    async fn test_ceph_rights(&self, config: &Config) -> Option<Result<CephRights, Trouble>> {
        ceph_rights::ask(config, Arc::new(SystemClock)).await
    }

    async fn test_helpers(&self, config: &Config) -> Vec<(NodeName, Result<HelperVersion, Trouble>)> {
        helpers::ask(config, Arc::new(SystemClock)).await
    }

    async fn test_answers(&self, config: &Config) -> BTreeMap<String, Result<(), Trouble>> {
        answers::ask(config, Arc::new(SystemClock)).await
    }

    async fn test_privileges(&self, config: &Config) -> Option<pitlane_model::observed::Privileges> {
        inspection::privileges(config, Arc::new(SystemClock)).await
    }

    async fn test_pins(&self, config: &Config) -> BTreeMap<String, pitlane_model::certificate_pin::PinState> {
        inspection::certificate_pins(config, Arc::new(SystemClock)).await
    }

    async fn test_alert_route(&self, config: &Config) -> std::collections::BTreeSet<String> {
        inspection::unrouted_alerts(config, Arc::new(SystemClock)).await
    }

    async fn test_alertmanager(&self, config: &Config) -> Option<Result<(), Trouble>> {
        answers::alertmanager(config, Arc::new(SystemClock)).await
    }

    async fn test_sensors(&self, config: &Config) -> Option<Result<Coverage, Trouble>> {
        sensors::ask(config, Arc::new(SystemClock)).await
    }

    async fn judge(
        &self,
        config: &Config,
        state: Option<&Whereabouts>,
        only: Option<&NodeName>,
    ) -> Result<Vec<Judged>, Stop> {
        standalone::judge(config, state, only).await
    }

    async fn recovery(
        &self,
        state: &Whereabouts,
        config: Option<&Config>,
        query: &RecoveryQuery,
    ) -> Result<RecoveryView, Stop> {
        offline_recovery::show(state, config, query).await
    }

    fn site_copy(&self, dir: &std::path::Path) -> Box<dyn pitlane_cli::SiteCopy> {
        Box::new(public::LocalCopy::open(dir))
    }

    fn calls(&self) -> Vec<pitlane_model::reach::Call> {
        pitlane_adapters::statement()
    }

    async fn test_tickets(&self, config: &Config) -> Option<TicketsTold> {
        let survey = tickets::survey(config, Arc::new(SystemClock)).await?;
        Some(TicketsTold { saw: survey.saw, lacks: survey.lacks })
    }
}

pub fn usage(text: impl Into<String>) -> Stop {
    Stop::new(Exit::Usage, text)
}

pub fn failed(what: &str, error: impl std::fmt::Display) -> Stop {
    Stop::new(Exit::Failed, format!("{what}: {error}"))
}

fn configured(global: &Global) -> Result<Service, Stop> {
    pitlane_config::serve(&global.config).map_err(|mistakes| usage(mistakes.to_string()))
}

/// `pitlane run`: until SIGTERM or SIGINT. SIGHUP reads the configuration again.
pub async fn service(global: &Global) -> Ended {
    // Before anything is begun: whoever hears that we are ready may stop us in the same moment.
    let mut stop = StopSignals::listen()?;
    let service = configured(global)?;
    start_logging(service.front(), global, LevelFilter::INFO);
    for hint in pitlane_config::hints_of(&service) {
        tracing::warn!("{hint}");
    }
    let listen = service.front().http.listen;
    let running = Running::start(service, listen, Some(global.config.clone())).await?;
    tracing::info!("pitlane {} serves {}", env!("CARGO_PKG_VERSION"), running.address);
    let looking = async {
        running.first_look().await;
        systemd::ready();
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = stop.asked() => {}
        () = looking => {}
    }
    systemd::stopping();
    tracing::info!("stopping: the running turn is finished first");
    Ok(running.stop().await)
}

/// `drain --standalone`: the same service on a loopback port, for one drain, asked through its own API.
pub async fn drain_here(global: &Global, args: &DrainArgs) -> Ended {
    let mut config = configured(global)?.cluster(global.cluster.as_deref()).map_err(usage)?.clone();
    start_logging(&config, global, LevelFilter::WARN);
    let token = random_hex::<32>();
    let name = std::env::var("USER").unwrap_or_else(|_| "root".to_owned());
    let sha256 = Sha256::digest(token.as_bytes()).into();
    config.tokens = vec![KnownToken { name, role: Role::Operate, sha256, clusters: None }];
    config.file.http.tls = None;
    if config.store.postgres.is_some() {
        return Err(usage(
            "the state is in a database that instances share, so the cluster is drained by the one that looks after it: drain \
             without --standalone",
        ));
    }
    // Its budgets beside other clusters are kept by the fleet's process, which would have to be stopped for this.
    if config.rules.shared.is_some() {
        return Err(usage(
            "this cluster shares budgets with others, so it is drained by their service: drain without --standalone",
        ));
    }
    let listen = SocketAddr::from(([127, 0, 0, 1], 0));
    let mut stop = StopSignals::listen()?;
    let running = Running::start(Service::One(Box::new(config)), listen, None).await?;
    let url = Some(format!("http://{}", running.address));
    let here = Global { url, token: Some(token), cluster: None, ..global.clone() };
    let mut args = args.clone();
    args.wait.wait = true;
    let drain = Command::Drain(args);
    let exit = tokio::select! {
        exit = pitlane_cli::run(&here, &drain, &LocalState) => exit,
        () = stop.asked() => Exit::Waiting,
    };
    running.stop().await;
    if exit == Exit::Done {
        // A closed pipe is the reader's choice.
        let _ = writeln!(
            std::io::stderr(),
            "The node stays out until `pitlane run` is told that the work is done."
        );
    }
    Ok(exit)
}

fn start_logging(config: &Config, global: &Global, level: LevelFilter) {
    let lines = match global.log_format.unwrap_or(config.log) {
        LogFormat::Text => Lines::Text,
        LogFormat::Json => Lines::Json,
    };
    telemetry::start(lines, level);
}

/// SIGTERM and SIGINT. Those that came since `listen` count.
struct StopSignals {
    term: Signal,
    int: Signal,
}

impl StopSignals {
    fn listen() -> Result<Self, Stop> {
        let listen = |kind| signal(kind).map_err(|e| failed("signals cannot be heard", e));
        Ok(Self { term: listen(SignalKind::terminate())?, int: listen(SignalKind::interrupt())? })
    }

    async fn asked(&mut self) {
        tokio::select! {
            _ = self.term.recv() => {}
            _ = self.int.recv() => {}
        }
    }
}

/// What stays when the configuration is read again.
#[derive(Clone)]
pub struct ClusterContext {
    /// Its name in a fleet; `None`: there is but one cluster.
    pub cluster: Option<ClusterName>,
    /// As long as this instance has no other right to it, for reading and taking in.
    pub stored: Stored,
    /// Which alerts belong to which cluster, where there are several.
    pub directory: alertmanager::SharedDirectory,
    pub clock: Arc<dyn Clock>,
    pub metrics: Arc<Metrics>,
    pub meter: Arc<systemd::Watched>,
    pub wake: Arc<Notify>,
    /// Alertmanager left alerts out of a delivery: the next poll is due at once.
    pub alerts_missed: Arc<AtomicBool>,
    pub pace: Arc<pitlane_web::Pace>,
    pub status_page: Arc<pitlane_web::public::StatusPage>,
    pub configuration: Option<Arc<dyn Configuration>>,
}

impl ClusterContext {
    /// Lines of the log say in it which cluster of a fleet they are about.
    pub fn span(&self) -> tracing::Span {
        match &self.cluster {
            Some(name) => tracing::info_span!("cluster", cluster.name = %name),
            None => tracing::Span::none(),
        }
    }

    /// The operators' surface and the webhook, as this configuration wants them.
    pub fn surface(&self, config: &Config, hook: axum::Router, leadership: &Arc<Leadership>) -> axum::Router {
        pitlane_web::router(self.app(config, leadership), alerts(config, self).merge(hook))
    }

    fn app(&self, config: &Config, leadership: &Arc<Leadership>) -> App {
        App {
            cluster: self.cluster.clone(),
            store: self.stored.store.clone(),
            archive: self.stored.archive.clone(),
            records: self.stored.records.clone(),
            shown: leadership.shown(),
            mailing: leadership.mailing.subscribe(),
            looker: leadership.clone(),
            clock: self.clock.clone(),
            rules: Arc::new(config.rules.clone()),
            wake: self.wake.clone(),
            registry: self.metrics.registry(),
            access: Arc::new(Access::new(config.tokens.clone(), config.http.tls.is_some())),
            pace: self.pace.clone(),
            configuration: self.configuration.clone(),
            jobs: Arc::new(jobs(config, self.cluster.as_ref())),
            status_page: self.status_page.clone(),
            needed_rights: &pitlane_decide::NEEDED_PRIVILEGES,
        }
    }
}

/// What the technicians' sheets of this cluster need.
pub(crate) fn jobs(config: &Config, cluster: Option<&ClusterName>) -> Jobs {
    config.jobs(&cluster.map(|cluster| format!("/clusters/{cluster}")).unwrap_or_default())
}

/// The receiver of alerts; its answers are counted.
fn alerts(config: &Config, context: &ClusterContext) -> axum::Router {
    let ClusterContext { stored, clock, metrics, wake, alerts_missed, .. } = context.clone();
    let intake = Arc::new(Intake::new(alertmanager::Limits::default(), alerts_missed));
    let here = |token: &&KnownToken| match (&token.clusters, &context.cluster) {
        (Some(only), Some(cluster)) => only.contains(cluster),
        _ => true,
    };
    let of_alerts = config.tokens.iter().filter(|token| token.role == Role::Alerts).filter(here);
    let tokens = alertmanager::Tokens::of_hashes(of_alerts.map(|token| token.sha256));
    let on_answer = Arc::new(move |answer: &Answer| counted(&metrics, answer));
    alertmanager::router(Receiver { store: stored.inbox, clock, wake, intake, tokens, on_answer })
}

/// Every answer to a delivery is counted.
fn counted(metrics: &Metrics, answer: &Answer) {
    metrics.delivery(match answer {
        Answer::Stored(_) => Delivery::Stored,
        Answer::Cut { .. } => Delivery::Truncated,
        Answer::Poison => Delivery::Unreadable,
        Answer::TooLarge => Delivery::TooLarge,
        Answer::NotNow(_) => Delivery::NotNow,
        Answer::NotStored(_) => Delivery::NotStored,
    });
    if let Answer::Stored(ingested) | Answer::Cut { ingested, .. } = answer {
        metrics.ingested(ingested);
    }
}

/// Certificate and key, and whose certificates are known, where they are configured.
pub fn tls(config: &Config) -> Result<Option<(Arc<rustls::ServerConfig>, Clients)>, Stop> {
    let Some(tls) = &config.http.tls else { return Ok(None) };
    let clients = Clients::of(tls.known_clients()).map_err(|e| failed("http.tls", e))?;
    let speaks = pitlane_web::tls_config(&tls.cert, &tls.key, tls.client_ca.as_deref());
    speaks.map(|speaks| Some((speaks, clients))).map_err(|e| failed("http.tls", e))
}
