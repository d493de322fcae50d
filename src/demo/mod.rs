//! `pitlane demo`: narrates one maintenance on a simulated cluster, from the first alert until the last guest is back
//! on its node.
//!
//! All of pitlane is real: the webhook, the store, the loop, the Proxmox client over TLS and the web pages. Only the
//! cluster, the technician and the operator are simulated. Idle time is skipped.

mod narration;
mod people;
mod scene;
mod status_page;

use std::cell::Cell;
use std::io::IsTerminal;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use narration::DemoNarrator;
use people::DemoActors;
use pitlane_adapters::alertmanager::{self, WebhookIntake, WebhookState};
use pitlane_adapters::pve::{self, ApiToken, ProxmoxAdapter, TlsTrust};
use pitlane_adapters::store::{self, SqliteStore};
use pitlane_model::api::access::{KnownToken, Role};
use pitlane_model::case::{Case, PhaseName};
use pitlane_ports::{ArchivePort, Clock};
use pitlane_reconcile::Reconciler;
use pitlane_sim::SimulatedPorts;
use pitlane_sim::http::{self, SimApiOptions, SimApiServer, SimApiToken};
use pitlane_web::{AcceptedTokens, BoundListener, WebContext};
use sha2::{Digest, Sha256};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use crate::service::telemetry::ServiceMetrics;

/// The default simulated seconds per real second: fast enough to finish in under a minute, slow enough that
/// observations stay fresh.
const DEFAULT_SPEED: f64 = 20.0;
/// How often the simulated cluster is saved, so that a killed demo can resume.
const SAVE_EVERY: Duration = Duration::from_millis(200);
/// The maximum simulated time between two turns while the demo keeps serving after its scripted maintenance. It is
/// slightly shorter than the time for which an observation stays valid.
const FRESH_FOR: Duration = Duration::from_secs(10);
/// The maximum number of cases that the demo lists. Nobody opens that many in a demo.
const CASES_MAX: usize = 1_000;
const PVE_SECRET: &str = "simulated-secret";
/// The API tokens of the demo's loopback listener. They protect only a simulation.
const OPERATOR_TOKEN: &str = "demo-operator";
const TECHNICIAN_TOKEN: &str = "demo-technician";
const ALERTS_TOKEN: &str = "demo-alerts";

/// The demo's command-line options.
#[derive(Clone, Debug, Default)]
pub(crate) struct DemoOptions {
    /// Simulated seconds per real second.
    pub speed: Option<f64>,
    /// Whether to keep serving after the scripted maintenance.
    pub serve: bool,
    /// Where to keep the state; a temporary directory if `None`.
    pub dir: Option<PathBuf>,
    /// Whether to print events as JSON lines.
    pub json: bool,
}

/// Runs the demo.
///
/// # Errors
/// Setup failed, or something was still owed at the end.
pub(crate) async fn run_demo(options: DemoOptions) -> anyhow::Result<()> {
    if let Some(speed) = options.speed.filter(|speed| !(0.1..=60.0).contains(speed)) {
        bail!("a speed of {speed} is not possible; write a number from 0.1 to 60 (20 if you write none)");
    }
    let kept = options.dir.clone();
    let dir = match &kept {
        Some(dir) => dir.clone(),
        None => std::env::temp_dir().join(format!("pitlane-demo-{}", std::process::id())),
    };
    create_private_dir(&dir)?;
    let environment = DemoEnvironment::set_up(&dir, options.speed.unwrap_or(DEFAULT_SPEED)).await?;
    let mut narrator = DemoNarrator::new(options.json, std::io::stdout().is_terminal());
    let ended = environment.play_scenario(&mut narrator).await;
    let ended = match (ended, options.serve) {
        (Ok(()), true) if !narrator.is_output_closed() => {
            narrator.print_serving_help(
                environment.address,
                environment.status_page,
                OPERATOR_TOKEN,
                &environment.token,
            );
            environment.serve_until_interrupted().await
        }
        (ended, _) => ended,
    };
    environment.shut_down().await;
    if kept.is_none() {
        // The temporary directory was created by this process, so it is safe to remove.
        let _ = std::fs::remove_dir_all(&dir);
    }
    ended
}

/// The running simulated cluster and pitlane service of the demo.
struct DemoEnvironment {
    dir: PathBuf,
    speed: f64,
    /// The fraction of a simulated second that has not been applied to the cluster yet.
    fraction: Cell<Duration>,
    ports: SimulatedPorts,
    api: SimApiServer,
    store: SqliteStore,
    reconciler: Arc<Reconciler>,
    wake: Arc<Notify>,
    address: SocketAddr,
    status_page: SocketAddr,
    stop: CancellationToken,
    token: PathBuf,
}

impl DemoEnvironment {
    async fn set_up(dir: &Path, speed: f64) -> anyhow::Result<Self> {
        let world = match std::fs::read(dir.join("world.json")) {
            Ok(bytes) => {
                scene::read_saved_cluster(&bytes).context("reading the simulated cluster that was put away")?
            }
            Err(why) if why.kind() == std::io::ErrorKind::NotFound => scene::build_demo_cluster(),
            Err(why) => return Err(why).context("reading the simulated cluster that was put away"),
        };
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
        let store = store::open_store(&dir.join("state"), clock.clone())?;
        let rules = scene::demo_rules();
        let metrics = Arc::new(ServiceMetrics::new()?);
        let wake = Arc::new(Notify::new());
        let ports_for_loop = pitlane_reconcile::Ports {
            pve: Arc::new(connect_proxmox(&api, clock.clone())?),
            helper: Some(Arc::new(ports.clone())),
            ceph: Some(Arc::new(ports.clone())),
            sensors: Some(Arc::new(ports.clone())),
            alarms: None,
            alerts_missed: Arc::default(),
            lease: Arc::new(pitlane_ports::FileLock),
            bmc: Some(Arc::new(ports.clone())),
            tickets: Arc::new(store.ticket_board()),
            store: Arc::new(store.clone()),
            clock: clock.clone(),
            meter: metrics.clone(),
            fleet: None,
            records: Arc::new(store.clone()),
            mailing: None,
            kill_files: vec![dir.join("kill")],
        };
        let listening = BoundListener::bind(SocketAddr::from(([127, 0, 0, 1], 0)), None).await?;
        let address = listening.address;
        let jobs = scene::job_sheet_settings(PVE_SECRET, format!("http://{address}"), dir.join("photos"));
        let reconciler = Arc::new(Reconciler::new(ports_for_loop, rules.clone(), wake.clone()));
        let app = WebContext {
            cluster: None,
            store: Arc::new(store.clone()),
            archive: Arc::new(store.clone()),
            records: Arc::new(store.clone()),
            last_turn: reconciler.subscribe_snapshots(),
            mailing: tokio::sync::watch::channel(None).1,
            live_queries: reconciler.clone(),
            doctor: None,
            clock: clock.clone(),
            rules: Arc::new(rules.clone()),
            wake: wake.clone(),
            registry: metrics.registry(),
            access: Arc::new(AcceptedTokens::new(demo_tokens(), false)),
            sign_in: pitlane_web::SignInService::for_tokens_only(Arc::new(store.clone()), clock.clone()),
            rate_limiter: Arc::default(),
            configuration: None,
            jobs: Arc::new(jobs),
            status_page: Arc::default(),
            needed_rights: &pitlane_decide::REQUIRED_PRIVILEGES,
        };
        let alerts = alertmanager::webhook_router(WebhookState {
            store: Arc::new(store.clone()),
            clock,
            wake: wake.clone(),
            intake: Arc::new(WebhookIntake::new(alertmanager::IntakeLimits::default(), Arc::default())),
            tokens: alertmanager::WebhookTokens::from_hashes([Sha256::digest(ALERTS_TOKEN).into()]),
            on_outcome: Arc::new(|_| {}),
        });
        let stop = CancellationToken::new();
        let status_page = status_page::serve_status_page(app.clone(), &stop).await?;
        tokio::spawn(pitlane_web::serve_http(listening, pitlane_web::cluster_router(app, alerts), stop.clone()));
        let token = scene::write_operator_token(dir, OPERATOR_TOKEN)?;
        Ok(Self {
            dir: dir.to_owned(),
            speed,
            fraction: Cell::default(),
            ports,
            api,
            store,
            reconciler,
            wake,
            address,
            status_page,
            stop,
            token,
        })
    }

    /// Runs turns and the simulated people until the demo's case is closed.
    async fn play_scenario(&self, narrator: &mut DemoNarrator) -> anyhow::Result<()> {
        let mut people =
            DemoActors::new(format!("http://{}", self.address), ALERTS_TOKEN, OPERATOR_TOKEN, TECHNICIAN_TOKEN)?;
        let cases = self.store.list_cases(CASES_MAX).await.map_err(to_anyhow)?;
        narrator.print_intro(&self.ports.lock_cluster(), cases.first());
        if let (Some(story), Some(open)) = (scripted_case(&cases), cases.iter().find(|case| case.is_open()))
            && !story.is_open()
        {
            narrator.report_open_user_case(open);
            return Ok(());
        }
        let mut saved_at = Instant::now();
        loop {
            let interval = self.run_and_narrate_turn(narrator).await?;
            if narrator.is_output_closed() {
                return self.save_sim_cluster();
            }
            let case = scripted_case(&self.store.list_cases(CASES_MAX).await.map_err(to_anyhow)?).cloned();
            if let Some(case) = case.as_ref().filter(|case| !case.is_open()) {
                return self.audit_and_summarize(narrator, case);
            }
            let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
            let leap = people.act_and_return_skippable_secs(case.as_ref(), &self.ports, &snapshot, narrator).await?;
            if saved_at.elapsed() > SAVE_EVERY {
                self.save_sim_cluster()?;
                saved_at = Instant::now();
            }
            match leap {
                Some(secs) => self.advance_time(secs)?,
                None => self.sleep_and_advance_time(interval.max(Duration::from_secs(2)).div_f64(self.speed)).await?,
            }
        }
    }

    async fn run_and_narrate_turn(&self, narrator: &mut DemoNarrator) -> anyhow::Result<Duration> {
        let interval = self.reconciler.run_turn().await?;
        if let Some(violation) = self.api.safety_violation() {
            bail!("the simulated cluster was treated unsafely: {violation}");
        }
        let entries = self.store.read_journal(None, narrator.last_printed_seq(), 1000).await.map_err(to_anyhow)?;
        narrator.print_journal_entries(&entries);
        let snapshot = self.reconciler.subscribe_snapshots().borrow().clone();
        narrator.print_verdict_and_progress(&snapshot);
        Ok(interval.0)
    }

    /// Sleeps for `max_sleep` or until the loop is woken, and advances simulated time accordingly.
    async fn sleep_and_advance_time(&self, max_sleep: Duration) -> anyhow::Result<()> {
        let began = Instant::now();
        tokio::select! {
            () = tokio::time::sleep(max_sleep) => {}
            () = self.wake.notified() => {}
        }
        let passed = self.fraction.get() + began.elapsed().min(max_sleep).mul_f64(self.speed);
        self.fraction.set(Duration::from_nanos(u64::from(passed.subsec_nanos())));
        self.advance_time(passed.as_secs())
    }

    fn advance_time(&self, secs: u64) -> anyhow::Result<()> {
        self.api.advance_secs(secs).map_err(|why| anyhow::anyhow!(why))
    }

    fn audit_and_summarize(&self, narrator: &mut DemoNarrator, case: &Case) -> anyhow::Result<()> {
        self.save_sim_cluster()?;
        let wrong =
            pitlane_sim::world::audit::audit_final_state(&self.ports.lock_cluster(), &scene::expected_end_state());
        narrator.print_summary(case, &self.ports.lock_cluster(), &wrong);
        if wrong.is_empty() && case.owed.is_settled() { Ok(()) } else { bail!("something was left behind") }
    }

    /// Keeps the cluster and the loop running until Ctrl-C, so that the user can try commands.
    async fn serve_until_interrupted(&self) -> anyhow::Result<()> {
        let mut saved_at = Instant::now();
        let mut quit = std::pin::pin!(tokio::signal::ctrl_c());
        let (mut beside, reconciler) = (tokio::task::JoinSet::new(), self.reconciler.clone());
        beside.spawn(async move { reconciler.maintain_recovery_catalog().await });
        loop {
            let interval = self.reconciler.run_turn().await?.0;
            let handed_over = self.store.list_cases(1).await.map_err(to_anyhow)?.first().map(|case| case.phase.name())
                == Some(PhaseName::HandedOver);
            if saved_at.elapsed() > SAVE_EVERY {
                self.save_sim_cluster()?;
                saved_at = Instant::now();
            }
            let pause = if handed_over { interval } else { interval.div_f64(self.speed) };
            // Sleep no longer than an observation of the cluster stays valid, because `check` and `status` use it
            // between turns.
            let longest = FRESH_FOR.div_f64(self.speed).min(Duration::from_secs(1));
            tokio::select! {
                paused = self.sleep_and_advance_time(pause.clamp(Duration::from_millis(50), longest)) => paused?,
                _ = &mut quit => return Ok(()),
            }
        }
    }

    /// Saves the simulated cluster through a temporary file, so that a crash leaves the previous version intact.
    fn save_sim_cluster(&self) -> anyhow::Result<()> {
        let bytes = serde_json::to_vec(&*self.ports.lock_cluster())?;
        let beside = self.dir.join("world.json.new");
        std::fs::write(&beside, bytes).context("putting the simulated cluster away")?;
        std::fs::rename(beside, self.dir.join("world.json")).context("putting the simulated cluster away")
    }

    async fn shut_down(self) {
        self.stop.cancel();
        self.api.stop().await;
    }
}

/// The scripted case, which is the first one. Later cases were opened by the user.
fn scripted_case(cases: &[Case]) -> Option<&Case> {
    cases.iter().min_by_key(|case| case.id)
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

fn demo_tokens() -> Vec<KnownToken> {
    let known = |name: &str, role, secret: &str| KnownToken {
        name: name.to_owned(),
        role,
        sha256: Sha256::digest(secret).into(),
        clusters: None,
    };
    vec![
        known("operator", Role::Operate, OPERATOR_TOKEN),
        known("technician", Role::Technician, TECHNICIAN_TOKEN),
        known("alertmanager", Role::Alerts, ALERTS_TOKEN),
    ]
}

fn create_private_dir(dir: &Path) -> anyhow::Result<()> {
    use std::os::unix::fs::DirBuilderExt;
    std::fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(dir)
        .with_context(|| format!("making {}", dir.display()))
}

fn to_anyhow(error: pitlane_model::seen::PortError) -> anyhow::Error {
    anyhow::anyhow!("{error}")
}
