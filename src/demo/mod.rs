//! `pitlane demo`: one maintenance from the first alarm to the last guest home, on a simulated cluster, told as it happens.
//!
//! Everything of pitlane is the real thing: the webhook, the store, the loop, the client for Proxmox over TLS, the pages.
//! Only the cluster, the technician and the operator are simulated. Where nothing happens, time leaps.

mod people;
mod scene;
mod status_page;
mod telling;

use std::cell::Cell;
use std::io::IsTerminal;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, bail};
use people::People;
use pitlane_adapters::alertmanager::{self, Intake, Receiver};
use pitlane_adapters::pve::{self, ApiToken, Proxmox, Trust};
use pitlane_adapters::store::{self, SqliteStore};
use pitlane_model::access::{KnownToken, Role};
use pitlane_model::case::{Case, PhaseName};
use pitlane_ports::{Archive, Clock};
use pitlane_reconcile::Reconciler;
use pitlane_sim::SimulatedPorts;
use pitlane_sim::http::{self, Options, Running, Token};
use pitlane_web::{Access, App, Listening};
use sha2::{Digest, Sha256};
use telling::Teller;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use crate::service::telemetry::Metrics;

/// Fast enough for a story in under a minute, slow enough that a look at the world is still fresh when it ends.
const SPEED: f64 = 20.0;
/// The world is put away so often, so that the demo can be killed and go on.
const PUT_AWAY: Duration = Duration::from_millis(200);
/// Of the world's time; a reading counts a little longer.
const FRESH_FOR: Duration = Duration::from_secs(10);
/// More than anybody tries.
const CASES_MAX: usize = 1_000;
const PVE_SECRET: &str = "simulated-secret";
/// The secrets of the demo's own loopback surface. They guard nothing but a simulation.
const OPERATOR: &str = "demo-operator";
const TECHNICIAN: &str = "demo-technician";
const ALERTS: &str = "demo-alerts";

/// What the command line asks for.
#[derive(Clone, Debug, Default)]
pub struct DemoOptions {
    /// Seconds of the world for each real second.
    pub speed: Option<f64>,
    /// Keep running afterwards.
    pub serve: bool,
    /// Keep the state here.
    pub dir: Option<PathBuf>,
    /// Events as JSON lines.
    pub json: bool,
}

/// Runs the story.
///
/// # Errors
/// It could not be set up; or something was left owed at its end.
pub async fn run(options: DemoOptions) -> anyhow::Result<()> {
    if let Some(speed) = options.speed.filter(|speed| !(0.1..=60.0).contains(speed)) {
        bail!("a speed of {speed} is not possible; write a number from 0.1 to 60 (20 if you write none)");
    }
    let kept = options.dir.clone();
    let dir = match &kept {
        Some(dir) => dir.clone(),
        None => std::env::temp_dir().join(format!("pitlane-demo-{}", std::process::id())),
    };
    make_private(&dir)?;
    let stage = Stage::build(&dir, options.speed.unwrap_or(SPEED)).await?;
    let mut teller = Teller::new(options.json, std::io::stdout().is_terminal());
    let ended = stage.tell(&mut teller).await;
    let ended = match (ended, options.serve) {
        (Ok(()), true) if !teller.closed() => {
            teller.serving(stage.address, stage.status_page, OPERATOR, &stage.token);
            stage.serve().await
        }
        (ended, _) => ended,
    };
    stage.close().await;
    if kept.is_none() {
        // Ours alone, made by this process.
        let _ = std::fs::remove_dir_all(&dir);
    }
    ended
}

/// Everything that the story needs, running.
struct Stage {
    dir: PathBuf,
    speed: f64,
    /// Time of the world that has passed, and is less than a second.
    fraction: Cell<Duration>,
    ports: SimulatedPorts,
    api: Running,
    store: SqliteStore,
    reconciler: Arc<Reconciler>,
    wake: Arc<Notify>,
    address: SocketAddr,
    status_page: SocketAddr,
    stop: CancellationToken,
    token: PathBuf,
}

impl Stage {
    async fn build(dir: &Path, speed: f64) -> anyhow::Result<Self> {
        let world = match std::fs::read(dir.join("world.json")) {
            Ok(bytes) => {
                serde_json::from_slice(&bytes).context("reading the simulated cluster that was put away")?
            }
            Err(why) if why.kind() == std::io::ErrorKind::NotFound => scene::cluster(),
            Err(why) => return Err(why).context("reading the simulated cluster that was put away"),
        };
        let ports = SimulatedPorts::new(world);
        // Its time passes between turns only: on a slow or busy machine a reading would be old before the turn that reads it ends.
        let options = Options { speed: 0.0, tokens: vec![Token::pitlane(PVE_SECRET)], ..Options::default() };
        let api = http::serve(ports.shared(), options).await?;
        let clock: Arc<dyn Clock> = Arc::new(ports.clone());
        let store = store::open(&dir.join("state"), clock.clone())?;
        let rules = scene::rules();
        let metrics = Arc::new(Metrics::new()?);
        let wake = Arc::new(Notify::new());
        let outside = pitlane_reconcile::World {
            pve: Arc::new(client(&api, clock.clone())?),
            helper: Some(Arc::new(ports.clone())),
            ceph: Some(Arc::new(ports.clone())),
            sensors: Some(Arc::new(ports.clone())),
            alarms: None,
            alerts_missed: Arc::default(),
            lease: Arc::new(pitlane_ports::FileLock),
            bmc: Some(Arc::new(ports.clone())),
            tickets: Arc::new(store.board()),
            store: Arc::new(store.clone()),
            clock: clock.clone(),
            meter: metrics.clone(),
            fleet: None,
            records: Arc::new(store.clone()),
            mailing: None,
            kill_files: vec![dir.join("kill")],
        };
        let listening = Listening::bind(SocketAddr::from(([127, 0, 0, 1], 0)), None).await?;
        let address = listening.address;
        let jobs = scene::jobs(PVE_SECRET, format!("http://{address}"), dir.join("photos"));
        let reconciler = Arc::new(Reconciler::new(outside, rules.clone(), wake.clone()));
        let app = App {
            cluster: None,
            store: Arc::new(store.clone()),
            archive: Arc::new(store.clone()),
            records: Arc::new(store.clone()),
            shown: reconciler.shown(),
            mailing: tokio::sync::watch::channel(None).1,
            looker: reconciler.clone(),
            clock: clock.clone(),
            rules: Arc::new(rules.clone()),
            wake: wake.clone(),
            registry: metrics.registry(),
            access: Arc::new(Access::new(tokens_known(), false)),
            pace: Arc::default(),
            configuration: None,
            jobs: Arc::new(jobs),
            status_page: Arc::default(),
            needed_rights: &pitlane_decide::NEEDED_PRIVILEGES,
        };
        let alerts = alertmanager::router(Receiver {
            store: Arc::new(store.clone()),
            clock,
            wake: wake.clone(),
            intake: Arc::new(Intake::new(alertmanager::Limits::default(), Arc::default())),
            tokens: alertmanager::Tokens::of_hashes([Sha256::digest(ALERTS).into()]),
            on_answer: Arc::new(|_| {}),
        });
        let stop = CancellationToken::new();
        let status_page = status_page::serve(app.clone(), &stop).await?;
        tokio::spawn(pitlane_web::serve(listening, pitlane_web::router(app, alerts), stop.clone()));
        let token = scene::write_token(dir, OPERATOR)?;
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

    /// Turn after turn, with people around, until nothing is owed.
    async fn tell(&self, teller: &mut Teller) -> anyhow::Result<()> {
        let mut people = People::new(format!("http://{}", self.address), ALERTS, OPERATOR, TECHNICIAN)?;
        let cases = self.store.cases(CASES_MAX).await.map_err(trouble)?;
        teller.begin(&self.ports.world(), cases.first());
        if let (Some(story), Some(open)) = (story(&cases), cases.iter().find(|case| case.open()))
            && !story.open()
        {
            teller.of_others(open);
            return Ok(());
        }
        let mut put_away = Instant::now();
        loop {
            let pace = self.turn(teller).await?;
            if teller.closed() {
                return self.put_away();
            }
            let case = story(&self.store.cases(CASES_MAX).await.map_err(trouble)?).cloned();
            if let Some(case) = case.as_ref().filter(|case| !case.open()) {
                return self.end(teller, case);
            }
            let shown = self.reconciler.shown().borrow().clone();
            let leap = people.act(case.as_ref(), &self.ports, &shown, teller).await?;
            if put_away.elapsed() > PUT_AWAY {
                self.put_away()?;
                put_away = Instant::now();
            }
            match leap {
                Some(secs) => self.advance(secs)?,
                None => self.pause(pace.max(Duration::from_secs(2)).div_f64(self.speed)).await?,
            }
        }
    }

    async fn turn(&self, teller: &mut Teller) -> anyhow::Result<Duration> {
        let pace = self.reconciler.turn().await?;
        if let Some(violation) = self.api.violation() {
            bail!("the simulated cluster was treated unsafely: {violation}");
        }
        let news = self.store.journal(None, teller.told(), 1000).await.map_err(trouble)?;
        teller.tell(&news);
        let shown = self.reconciler.shown().borrow().clone();
        teller.verdict(&shown);
        Ok(pace.0)
    }

    /// Waits, or until something happens. Meanwhile the world's time passes.
    async fn pause(&self, longest: Duration) -> anyhow::Result<()> {
        let began = Instant::now();
        tokio::select! {
            () = tokio::time::sleep(longest) => {}
            () = self.wake.notified() => {}
        }
        let passed = self.fraction.get() + began.elapsed().min(longest).mul_f64(self.speed);
        self.fraction.set(Duration::from_nanos(u64::from(passed.subsec_nanos())));
        self.advance(passed.as_secs())
    }

    fn advance(&self, secs: u64) -> anyhow::Result<()> {
        self.api.advance(secs).map_err(|why| anyhow::anyhow!(why))
    }

    fn end(&self, teller: &mut Teller, case: &Case) -> anyhow::Result<()> {
        self.put_away()?;
        let wrong = pitlane_sim::world::audit::audit(&self.ports.world(), &scene::expected());
        teller.end(case, &self.ports.world(), &wrong);
        if wrong.is_empty() && case.owed.nothing() { Ok(()) } else { bail!("something was left behind") }
    }

    /// The cluster goes on living, for whoever wants to drain a node.
    async fn serve(&self) -> anyhow::Result<()> {
        let mut put_away = Instant::now();
        let mut quit = std::pin::pin!(tokio::signal::ctrl_c());
        let (mut beside, reconciler) = (tokio::task::JoinSet::new(), self.reconciler.clone());
        beside.spawn(async move { reconciler.keep_wills().await });
        loop {
            let pace = self.reconciler.turn().await?.0;
            let handed_over =
                self.store.cases(1).await.map_err(trouble)?.first().map(|case| case.phase.name())
                    == Some(PhaseName::HandedOver);
            if put_away.elapsed() > PUT_AWAY {
                self.put_away()?;
                put_away = Instant::now();
            }
            let pause = if handed_over { pace } else { pace.div_f64(self.speed) };
            // Not longer than a reading stays fresh: `check` and `status` answer between two turns.
            let longest = FRESH_FOR.div_f64(self.speed).min(Duration::from_secs(1));
            tokio::select! {
                paused = self.pause(pause.clamp(Duration::from_millis(50), longest)) => paused?,
                _ = &mut quit => return Ok(()),
            }
        }
    }

    /// Written beside and renamed, so that a death in the middle leaves the old one.
    fn put_away(&self) -> anyhow::Result<()> {
        let bytes = serde_json::to_vec(&*self.ports.world())?;
        let beside = self.dir.join("world.json.new");
        std::fs::write(&beside, bytes).context("putting the simulated cluster away")?;
        std::fs::rename(beside, self.dir.join("world.json")).context("putting the simulated cluster away")
    }

    async fn close(self) {
        self.stop.cancel();
        self.api.stop().await;
    }
}

/// The case that is told; later ones are those of whoever tries the served cluster.
fn story(cases: &[Case]) -> Option<&Case> {
    cases.iter().min_by_key(|case| case.id)
}

/// pitlane's own client, through every member's API.
fn client(api: &Running, clock: Arc<dyn Clock>) -> anyhow::Result<Proxmox> {
    let mut members = Vec::new();
    for (node, url) in &api.endpoints {
        let pin = api.fingerprints.get(node).context("every member has a certificate")?.parse()?;
        members.push(pve::Member { node: node.clone(), url: url.clone(), trust: Trust::Pinned(vec![pin]) });
    }
    let Token { id, secret, .. } = Token::pitlane(PVE_SECRET);
    Ok(Proxmox::connect(pve::Settings::new(members, ApiToken::new(&id, &secret)), clock)?)
}

fn tokens_known() -> Vec<KnownToken> {
    let known = |name: &str, role, secret: &str| KnownToken {
        name: name.to_owned(),
        role,
        sha256: Sha256::digest(secret).into(),
        clusters: None,
    };
    vec![
        known("operator", Role::Operate, OPERATOR),
        known("technician", Role::Technician, TECHNICIAN),
        known("alertmanager", Role::Alerts, ALERTS),
    ]
}

fn make_private(dir: &Path) -> anyhow::Result<()> {
    use std::os::unix::fs::DirBuilderExt;
    std::fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(dir)
        .with_context(|| format!("making {}", dir.display()))
}

fn trouble(trouble: pitlane_model::seen::Trouble) -> anyhow::Error {
    anyhow::anyhow!("{trouble}")
}
