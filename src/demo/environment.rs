//! Assembles the demo: the simulated cluster, and the real store, loop and web server in front of it.

use std::cell::Cell;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, anyhow, bail};
use pitlane_adapters::alertmanager::{self, WebhookIntake, WebhookState};
use pitlane_adapters::pve::{self, ApiToken, ProxmoxAdapter, TlsTrust};
use pitlane_adapters::store::{self, SqlStore};
use pitlane_config::{ClusterConfig, load_cluster_config};
use pitlane_model::api::views::RefusedConfig;
use pitlane_model::record::RecordFilter;
use pitlane_model::recovery::RestoreTest;
use pitlane_model::roles::Role;
use pitlane_model::time::Time;
use pitlane_model::turn_snapshot::TurnSnapshot;
use pitlane_ports::Clock;
use pitlane_reconcile::{Ports, Reconciler};
use pitlane_sim::SimulatedPorts;
use pitlane_sim::http::{self, SimApiOptions, SimApiServer, SimApiToken};
use pitlane_web::{AcceptedTokens, BoundListener, RouterReplacer, SignInService, WebContext};
use tokio::sync::{Notify, RwLock, mpsc, watch};
use tokio_util::sync::CancellationToken;

use super::customers::{self, DemoMailbox};
use super::files::{self, CONFIG_FILE, PVE_SECRET};
use super::held_clock::QueriesWithClockHeld;
use super::people::DemoActors;
use super::remote::{DemoOrder, DemoRemote};
use super::{recovery_scene, scene, status_page, to_anyhow};
use crate::service::telemetry::ServiceMetrics;
use crate::service::{DemoDoctor, SystemClock};

/// How often the simulated cluster is saved, so that a killed demo can resume.
const SAVE_EVERY: Duration = Duration::from_millis(200);
const WORLD_FILE: &str = "world.json";

/// The running simulated cluster and pitlane service of the demo.
pub(super) struct DemoEnvironment {
    pub dir: PathBuf,
    pub speed: f64,
    pub ports: SimulatedPorts,
    pub store: SqlStore,
    pub reconciler: Arc<Reconciler>,
    pub actors: DemoActors,
    pub address: SocketAddr,
    pub status_page: SocketAddr,
    /// The fraction of a simulated second that has not been applied to the cluster yet.
    fraction: Cell<Duration>,
    saved_at: Cell<Instant>,
    /// The scripted maintenance is about a plain site with Alertmanager, in mode `act`. Approvals, the monitor, the
    /// BMCs and the restore script are used only after it.
    is_serving: Cell<bool>,
    clock_lock: Arc<RwLock<()>>,
    api: SimApiServer,
    loop_ports: Ports,
    app: WebContext,
    router: RouterReplacer,
    remote: Arc<DemoRemote>,
    stop: CancellationToken,
}

impl DemoEnvironment {
    /// Starts everything, and returns it with the orders of its users. `start` and `node_count` apply to a new cluster.
    pub(super) async fn set_up(
        dir: &Path,
        speed: f64,
        start: Option<Time>,
        node_count: u32,
    ) -> anyhow::Result<(Self, mpsc::Receiver<DemoOrder>)> {
        let world = match std::fs::read(dir.join(WORLD_FILE)) {
            Ok(bytes) => scene::read_saved_cluster(&bytes).context("reading the saved cluster")?,
            Err(why) if why.kind() == std::io::ErrorKind::NotFound => scene::build_demo_cluster(start, node_count),
            Err(why) => return Err(why).context("reading the saved cluster"),
        };
        let node_count = world.nodes.len();
        let ports = SimulatedPorts::new(world);
        // Simulated time advances only between turns; otherwise, on a slow machine, a reading would go stale before its
        // turn ends.
        let options = SimApiOptions {
            speed: 0.0,
            tokens: vec![SimApiToken::for_pitlane(PVE_SECRET)],
            ..SimApiOptions::default()
        };
        let api = http::serve_sim_api(ports.shared_cluster(), options).await?;
        let clock: Arc<dyn Clock> = Arc::new(ports.clone());
        // The store's lock comes before any file is written, so a second demo cannot overwrite those of the first.
        let store = store::open_store(&dir.join("state"), clock.clone())?;
        let listening = BoundListener::bind(SocketAddr::from(([127, 0, 0, 1], 0)), None).await?;
        let address = listening.address;
        let url = format!("http://{}", listening.address);
        files::write_missing_files(dir)?;
        files::write_configuration(dir, &api, address)?;
        let config = load_cluster_config(&dir.join(CONFIG_FILE)).map_err(|mistakes| anyhow!("{mistakes}"))?;
        let rules = scene::demo_rules(config.rules.clone(), node_count);
        let metrics = Arc::new(ServiceMetrics::new()?);
        let wake = Arc::new(Notify::new());
        let mut loop_ports = Ports {
            pve: Arc::new(connect_proxmox(&api, clock.clone())?),
            helper: Some(Arc::new(ports.clone())),
            ceph: Some(Arc::new(ports.clone())),
            sensors: Some(Arc::new(ports.clone())),
            alarms: None,
            alerts_missed: Arc::default(),
            shared_links: None,
            lease: Arc::new(pitlane_ports::FileLock),
            bmc: None,
            restore: Some(Arc::new(ports.clone())),
            backup_server: None,
            disk_monitor: Some(Arc::new(ports.clone())),
            bmc_monitor: Some(Arc::new(ports.clone())),
            tickets: Arc::new(store.ticket_board()),
            store: Arc::new(store.clone()),
            clock: clock.clone(),
            meter: metrics.clone(),
            fleet: None,
            records: Arc::new(store.clone()),
            mailing: None,
            kill_files: config.kill_files.clone(),
        };
        let reconciler = Arc::new(Reconciler::new(loop_ports.clone(), rules.clone(), wake.clone()));
        let (remote, orders) = DemoRemote::new(clock.now());
        let mailing = watch::Sender::new(None);
        let clock_lock = Arc::new(RwLock::new(()));
        let app = WebContext {
            cluster: None,
            store: Arc::new(store.clone()),
            archive: Arc::new(store.clone()),
            records: Arc::new(store.clone()),
            last_turn: reconciler.subscribe_snapshots(),
            mailing: mailing.subscribe(),
            live_queries: Arc::new(QueriesWithClockHeld {
                reconciler: reconciler.clone(),
                clock_lock: clock_lock.clone(),
            }),
            doctor: None,
            clock,
            rules: Arc::new(rules),
            wake,
            registry: metrics.registry(),
            access: Arc::default(),
            // Sessions count real time, so that skipping days signs nobody out.
            sign_in: SignInService::for_tokens_only(Arc::new(store.clone()), Arc::new(SystemClock)),
            rate_limiter: Arc::default(),
            configuration: Some(remote.clone()),
            jobs: Arc::new(scene::job_sheet_settings(PVE_SECRET, url.clone(), dir.join("photos"), node_count)),
            status_page: Arc::default(),
            needed_rights: &pitlane_decide::REQUIRED_PRIVILEGES,
            assess_case: pitlane_decide::assess_case,
        };
        let stop = CancellationToken::new();
        let status_page = status_page::serve_status_page(app.clone(), &stop).await?;
        let provider = app.status_page.settings.borrow().as_ref().map(|settings| settings.provider.clone());
        let provider = provider.context("the status page has no settings")?;
        let mailbox = Arc::new(DemoMailbox::open(dir, &provider.url)?);
        let letter_ports = customers::build_letter_ports(provider, PVE_SECRET, mailbox.clone(), app.records.clone())?;
        remote.mailbox.get_or_init(|| mailbox);
        loop_ports.mailing = Some(Arc::new(letter_ports));
        mailing.send_replace(loop_ports.mailing.clone());
        let (router, front) = pitlane_web::replaceable_router(axum::Router::new());
        let environment = Self {
            dir: dir.to_owned(),
            speed,
            ports,
            store,
            reconciler,
            actors: DemoActors::new(url)?,
            address,
            status_page,
            fraction: Cell::default(),
            saved_at: Cell::new(Instant::now()),
            is_serving: Cell::new(false),
            clock_lock,
            api,
            loop_ports,
            app,
            router,
            remote,
            stop,
        };
        environment.apply_configuration(config);
        environment.save_sim_cluster()?;
        tokio::spawn(pitlane_web::serve_http(listening, front, environment.stop.clone()));
        Ok((environment, orders))
    }

    /// Reads the configuration again. If it has mistakes, the one in force stays.
    pub(super) fn reload_configuration(&self) {
        let now = self.now();
        match load_cluster_config(&self.dir.join(CONFIG_FILE)) {
            Ok(config) => {
                self.apply_configuration(config);
                self.remote.active_config.send_modify(|active| {
                    active.since = now;
                    active.refused = None;
                });
            }
            Err(mistakes) => {
                let mistakes = mistakes.as_slice().iter().map(ToString::to_string).collect();
                let refused = Some(RefusedConfig { at: now, mistakes });
                self.remote.active_config.send_modify(|active| active.refused = refused);
            }
        }
    }

    /// Switches on what the scripted maintenance does without. The first turn tells the monitor the nodes.
    pub(super) async fn start_optional_features(&self) -> anyhow::Result<()> {
        scene::add_missing_bmcs(&mut self.ports.lock_cluster());
        scene::pass_device_through(&mut self.ports.lock_cluster());
        recovery_scene::install_restore_script(&mut self.ports.lock_cluster());
        self.save_earlier_restore_tests().await?;
        self.is_serving.set(true);
        self.reload_configuration();
        self.run_turn().await.map(drop)
    }

    async fn save_earlier_restore_tests(&self) -> anyhow::Result<()> {
        let records = &self.app.records;
        if records.read_records::<RestoreTest>(RecordFilter::All).await.map_err(to_anyhow)?.is_empty() {
            let tests = recovery_scene::invent_earlier_tests(&self.ports.lock_cluster());
            let writes = tests.iter().flat_map(RestoreTest::to_writes_with_history).collect();
            records.write_records(writes).await.map_err(to_anyhow)?;
        }
        Ok(())
    }

    fn apply_configuration(&self, config: ClusterConfig) {
        let node_count = self.ports.lock_cluster().nodes.len();
        let mut rules = scene::demo_rules(config.rules.clone(), node_count);
        let mut loop_ports = self.loop_ports.clone();
        if self.is_serving.get() {
            recovery_scene::allow_restores_and_power(&mut rules);
            loop_ports.bmc = Some(Arc::new(self.ports.clone()));
        } else {
            scene::allow_unattended_drain(&mut rules, &self.ports.lock_cluster());
            rules.monitor.proxmox = false;
            rules.monitor.bmc = false;
        }
        self.reconciler.replace_inputs(loop_ports, rules.clone());
        let alert_tokens = config.tokens.iter().filter(|token| token.role == Role::Alerts);
        let alerts = alertmanager::webhook_router(WebhookState {
            store: Arc::new(self.store.clone()),
            clock: self.app.clock.clone(),
            wake: self.app.wake.clone(),
            intake: Arc::new(WebhookIntake::new(alertmanager::IntakeLimits::default(), Arc::default())),
            tokens: alertmanager::WebhookTokens::from_hashes(alert_tokens.map(|token| token.sha256)),
            on_outcome: Arc::new(|_| {}),
        });
        let app = WebContext {
            rules: Arc::new(rules),
            access: Arc::new(
                AcceptedTokens::new(config.tokens.clone(), false).with_public_url(config.http.public_url.as_deref()),
            ),
            doctor: Some(Arc::new(DemoDoctor(config))),
            ..self.app.clone()
        };
        self.router.replace_router(pitlane_web::demo_router(app, alerts, self.remote.clone()));
    }

    pub(super) fn now(&self) -> Time {
        self.app.clock.now()
    }

    pub(super) fn last_turn(&self) -> Arc<TurnSnapshot> {
        self.app.last_turn.borrow().clone()
    }

    /// Runs one turn, and returns the simulated time until the next one is due.
    pub(super) async fn run_turn(&self) -> anyhow::Result<Duration> {
        let interval = self.reconciler.run_turn().await?;
        if let Some(violation) = self.api.safety_violation() {
            bail!("the simulated cluster was treated unsafely: {violation}");
        }
        if self.saved_at.get().elapsed() > SAVE_EVERY {
            self.save_sim_cluster()?;
        }
        Ok(interval.0)
    }

    /// Sleeps for `max_sleep` or until the loop is woken, and advances simulated time accordingly.
    pub(super) async fn sleep_and_advance_time(&self, max_sleep: Duration) -> anyhow::Result<()> {
        let began = Instant::now();
        tokio::select! {
            () = tokio::time::sleep(max_sleep) => {}
            () = self.app.wake.notified() => {}
        }
        let passed = self.fraction.get() + began.elapsed().min(max_sleep).mul_f64(self.speed);
        let _no_query_runs = self.clock_lock.write().await;
        self.fraction.set(Duration::from_nanos(u64::from(passed.subsec_nanos())));
        self.advance_time(passed.as_secs())
    }

    /// A long step is saved at once, so that after a kill the clock is not far behind the times in the store.
    pub(super) fn advance_time(&self, secs: u64) -> anyhow::Result<()> {
        self.api.advance_secs(secs).map_err(anyhow::Error::msg)?;
        if secs >= 60 { self.save_sim_cluster() } else { Ok(()) }
    }

    pub(super) fn save_sim_cluster(&self) -> anyhow::Result<()> {
        let bytes = serde_json::to_vec(&*self.ports.lock_cluster())?;
        self.saved_at.set(Instant::now());
        files::replace_file(&self.dir.join(WORLD_FILE), &bytes)
    }

    pub(super) async fn shut_down(self) {
        self.stop.cancel();
        self.api.stop().await;
    }
}

/// Connects pitlane's real Proxmox client to the simulated members.
fn connect_proxmox(api: &SimApiServer, clock: Arc<dyn Clock>) -> anyhow::Result<ProxmoxAdapter> {
    let mut members = Vec::new();
    for (node, url) in &api.endpoints {
        let pin = api.fingerprints.get(node).context("every member has a certificate")?.parse()?;
        members.push(pve::ProxmoxMember { node: node.clone(), url: url.clone(), trust: TlsTrust::Pinned(vec![pin]) });
    }
    let SimApiToken { id, secret, .. } = SimApiToken::for_pitlane(PVE_SECRET);
    Ok(ProxmoxAdapter::with_https(pve::ProxmoxOptions::new(members, ApiToken::new(&id, &secret)), clock)?)
}
