//! Measures the time from an alarm to pitlane's reaction. The HTTP webhook, the store on disk and the loop are real;
//! the cluster is simulated without delays. It prints the figures for docs/development/benchmarks.md and is never run by a test.
//!
//! `cargo bench --bench alarm -- [looks] [calls] [storm]`

#[allow(dead_code)]
#[path = "intake/alerts.rs"]
mod alerts;
#[allow(dead_code)]
#[path = "intake/load.rs"]
mod load;
#[path = "../support/minimal_ports.rs"]
mod minimal_ports;
mod own_cpu_time;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use own_cpu_time::cpu_seconds;
use pitlane::adapters::alertmanager::{self, WebhookIntake, WebhookState, WebhookTokens};
use pitlane::adapters::store::{self, SqlStore};
use pitlane::config::policy;
use pitlane::model::case::PhaseName;
use pitlane::model::rules::{AutomationMode, Budgets, HelperSetup, PackingRules, Rules};
use pitlane::model::seen::PortError;
use pitlane::model::step::StepOutcome;
use pitlane::model::time::Period;
use pitlane::model::turn_snapshot::TurnSnapshot;
use pitlane::model::wait::ReadingSource;
use pitlane::ports::{Clock, LoopMetrics, StorePort};
use pitlane::reconcile::{self, Reconciler};
use pitlane::sim::world::GIB;
use pitlane::sim::{SimCluster, SimulatedPorts};
use sha2::{Digest, Sha256};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

const TOKEN: &str = "alerts";

/// How many nodes may be out at once in the part of the storm in which the budgets allow drains.
const OUT_MAX: u32 = 2;

/// The nodes that raise no alarm in a storm. A node with a fault takes no guest, so without them none could be drained.
const HEALTHY_NODES: u32 = 10;

/// An event in the loop whose time is recorded.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LoopEvent {
    Begin,
    Observed,
    Step,
    End,
}

#[derive(Default)]
struct LoopEventLog(Mutex<Vec<(Instant, LoopEvent)>>);

impl LoopEventLog {
    fn record_event(&self, event: LoopEvent) {
        self.0.lock().expect("whole").push((Instant::now(), event));
    }

    fn recorded_events(&self) -> Vec<(Instant, LoopEvent)> {
        self.0.lock().expect("whole").clone()
    }
}

impl LoopMetrics for LoopEventLog {
    fn record_turn_start(&self) {
        self.record_event(LoopEvent::Begin);
    }

    fn record_turn(&self, _: Duration, _: &TurnSnapshot) {
        self.record_event(LoopEvent::End);
    }

    fn record_read(&self, _: ReadingSource, _: Result<(), &PortError>) {
        self.record_event(LoopEvent::Observed);
    }

    fn record_step(&self, _: &str, _: &StepOutcome) {
        self.record_event(LoopEvent::Step);
    }
}

/// One simulated cluster with its reconciler and store.
struct AlarmBench {
    ports: SimulatedPorts,
    watch: Arc<LoopEventLog>,
    store: SqlStore,
    reconciler: Arc<Reconciler>,
    wake: Arc<Notify>,
    dir: PathBuf,
}

impl Drop for AlarmBench {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.dir);
    }
}

fn build_cluster(nodes: u32, guests_each: u32) -> SimCluster {
    let mut builder = SimCluster::builder(nodes).with_node_memory_gib(512);
    for id in 0..nodes * guests_each {
        let node = format!("pve{}", id % nodes + 1);
        builder = builder.with_guest(1_000 + id, &node, |guest| guest.memory = (1 + u64::from(id % 7)) * GIB);
    }
    builder.build()
}

impl AlarmBench {
    fn new(world: SimCluster, rules: Rules) -> Self {
        let ports = SimulatedPorts::new(world);
        static NEXT: AtomicUsize = AtomicUsize::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let dir = std::env::temp_dir().join(format!("pitlane-alarm-{}-{number}", std::process::id()));
        std::fs::create_dir_all(&dir).expect("a directory");
        let clock: Arc<dyn Clock> = Arc::new(ports.clone());
        let store = store::open_store(&dir.join("state"), clock.clone()).expect("opens");
        let watch = Arc::new(LoopEventLog::default());
        let wake = Arc::new(Notify::new());
        let outside = build_loop_ports(&ports, &store, &watch);
        let reconciler = Arc::new(Reconciler::new(outside, rules, wake.clone()));
        Self { ports, watch, store, reconciler, wake, dir }
    }

    fn loop_ports(&self) -> reconcile::Ports {
        build_loop_ports(&self.ports, &self.store, &self.watch)
    }

    /// Starts the webhook on loopback and returns where to send alerts.
    async fn serve_webhook(&self) -> load::LoadTarget {
        let receiver = WebhookState {
            store: Arc::new(self.store.clone()),
            clock: Arc::new(self.ports.clone()),
            wake: self.wake.clone(),
            intake: Arc::new(WebhookIntake::new(Default::default(), Arc::default())),
            tokens: WebhookTokens::from_hashes([Sha256::digest(TOKEN).into()]),
            on_outcome: Arc::new(|_| {}),
        };
        let listener = tokio::net::TcpListener::bind(("127.0.0.1", 0)).await.expect("a port");
        let address: SocketAddr = listener.local_addr().expect("bound");
        let app = alertmanager::webhook_router(receiver);
        tokio::spawn(async move { axum::serve(listener, app).await.expect("serves") });
        load::LoadTarget { address, path: "/alerts/alertmanager", token: Some(TOKEN) }
    }

    /// Runs a turn, and returns its CPU seconds without those of the simulation's answers.
    async fn run_timed_turn(&self) -> f64 {
        self.ports.take_query_time();
        let before = cpu_seconds();
        self.reconciler.run_turn().await.expect("a turn");
        cpu_seconds() - before - self.ports.take_query_time().as_secs_f64()
    }

    fn now_text(&self) -> String {
        self.ports.now().to_string()
    }
}

fn build_loop_ports(ports: &SimulatedPorts, store: &SqlStore, watch: &Arc<LoopEventLog>) -> reconcile::Ports {
    reconcile::Ports {
        helper: Some(Arc::new(ports.clone())),
        tickets: Arc::new(ports.clone()),
        meter: watch.clone(),
        ..minimal_ports::minimal_ports(ports, store)
    }
}

fn rules_for_mode(mode: AutomationMode) -> Rules {
    let mut policies = policy::load_policies(None, &mut Default::default());
    for policy in &mut policies {
        policy.respond.mode = mode;
    }
    Rules {
        mode,
        helper: HelperSetup::Installed,
        budgets: Budgets { drains_per_day_max: 100, ..Budgets::default() },
        packing: PackingRules::default(),
        ..policy::minimal_rules(policies)
    }
}

fn main() {
    let runtime =
        tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().expect("a runtime");
    let asked: Vec<String> = std::env::args().skip(1).filter(|word| word != "--bench").collect();
    let wants = |what: &str| asked.is_empty() || asked.iter().any(|word| word == what);
    runtime.block_on(async {
        for (nodes, guests) in [(5, 8), (100, 80)] {
            if wants("looks") {
                measure_wake_latency(nodes, guests).await;
            }
            if wants("calls") {
                measure_first_call_latency(nodes, guests).await;
            }
        }
        if wants("storm") {
            let [small, large] = [measure_alarm_storm(100).await, measure_alarm_storm(1_000).await];
            let [blocked, draining] = [large[0] / small[0], large[1] / small[1]];
            println!("1,000 nodes cost {blocked:.1} times as much as 100, and {draining:.1} times with drains");
        }
    });
}

fn print_percentiles(what: &str, mut durations: Vec<Duration>) {
    durations.sort_unstable();
    let at = |share: f64| durations[((durations.len() as f64 * share).ceil() as usize).clamp(1, durations.len()) - 1];
    let [p50, p99] = [at(0.5), at(0.99)].map(|span| span.as_secs_f64() * 1e3);
    println!("{what:<70} {:>4} times  p50 {p50:>6.1} ms  p99 {p99:>6.1} ms", durations.len());
}

/// Measures the time from the first byte of a single alarm to the start of the next turn, while the loop is idle.
async fn measure_wake_latency(nodes: u32, guests: u32) {
    let bench = AlarmBench::new(build_cluster(nodes, guests), rules_for_mode(AutomationMode::Observe));
    let target = bench.serve_webhook().await;
    let stop = CancellationToken::new();
    let reconciler = bench.reconciler.clone();
    let stopped = stop.clone();
    let running = tokio::spawn(async move { reconciler.run(stopped).await });
    let watch = bench.watch.clone();
    let at = bench.now_text();
    let durations = tokio::task::spawn_blocking(move || {
        let mut line = load::HttpConnection::connect_to(&target).expect("it listens");
        let mut durations = Vec::new();
        for n in 0..60_usize {
            std::thread::sleep(Duration::from_millis(400 + n as u64 * 37 % 300));
            // The sleep lets the turns caused by the previous alarm finish.
            let sent = Instant::now();
            let body = alerts::webhook_body(alerts::AlertSize::Usual, 8 + n, 1, &at);
            line.post_body(&body).expect("taken");
            let began = loop {
                let all = watch.recorded_events();
                let begin = all.iter().find(|(when, event)| *event == LoopEvent::Begin && *when >= sent);
                if let Some((when, _)) = begin {
                    break *when;
                }
                assert!(sent.elapsed() < Duration::from_secs(20), "nobody looks");
                std::thread::sleep(Duration::from_millis(1));
            };
            durations.push(began - sent);
        }
        durations
    });
    let durations = durations.await.expect("a sender");
    stop.cancel();
    running.await.expect("ends");
    print_percentiles(&format!("webhook to look started, {nodes} nodes, {} guests", nodes * guests), durations);
}

/// Measures turns that act: from the end of the observation, through decision and commit, to the end of the first call.
async fn measure_first_call_latency(nodes: u32, guests: u32) {
    let bench = AlarmBench::new(build_cluster(nodes, guests), rules_for_mode(AutomationMode::Act));
    bench.reconciler.run_turn().await.expect("a turn");
    let at = bench.now_text();
    let delivery = alertmanager::parse_delivery(
        alerts::webhook_body(alerts::AlertSize::Usual, 16, 1, &at).as_bytes(),
        bench.ports.now(),
    )
    .expect("good");
    bench.store.ingest_alerts(delivery.episodes).await.expect("stored");
    let mut durations = Vec::new();
    let began = Instant::now();
    while durations.len() < 40 && began.elapsed() < Duration::from_secs(90) {
        let seen = bench.watch.recorded_events().len();
        bench.reconciler.run_turn().await.expect("a turn");
        let all = bench.watch.recorded_events();
        let looked = all[seen..].iter().rfind(|(_, event)| *event == LoopEvent::Observed);
        let step = all[seen..].iter().find(|(_, event)| *event == LoopEvent::Step);
        if let (Some((looked, _)), Some((step, _))) = (looked, step) {
            durations.push(*step - *looked);
        }
        let over = |case: &pitlane::model::case::Case| case.phase.name() == PhaseName::HandedOver;
        if bench.reconciler.subscribe_snapshots().borrow().state.cases.iter().any(over) {
            break;
        }
        let pace = bench.reconciler.subscribe_snapshots().borrow().turn_interval;
        let pace = if durations.is_empty() { Period::mins(1) } else { pace };
        bench.ports.advance_secs(pace.0.as_secs().max(1));
    }
    print_percentiles(
        &format!("end of look to first call answered, {nodes} nodes, {} guests", nodes * guests),
        durations,
    );
}

/// Measures a storm in which `nodes` nodes alarm at once: first with budgets that forbid any drain, then with budgets
/// that allow two at a time. Returns the mean CPU seconds of a turn for both.
async fn measure_alarm_storm(nodes: u32) -> [f64; 2] {
    let bench = AlarmBench::new(build_cluster(nodes + HEALTHY_NODES, 1), rules_for_mode(AutomationMode::Act));
    bench.reconciler.run_turn().await.expect("a turn");
    let quiet = bench.run_timed_turn().await;

    // Send the first alert of each node. Alerts are numbered with eight fans per node.
    let mut body = Vec::new();
    for node in 1..=nodes as usize {
        body.extend(
            alertmanager::parse_delivery(
                alerts::webhook_body(alerts::AlertSize::Usual, node * 8, 1, &bench.now_text()).as_bytes(),
                bench.ports.now(),
            )
            .expect("good")
            .episodes,
        );
    }
    bench.store.ingest_alerts(body).await.expect("stored");
    let opening = bench.run_timed_turn().await;
    let cases = bench.store.load_state().await.expect("loads").cases.len();
    println!(
        "{nodes} nodes alarm at once: {cases} cases stored in a turn of {opening:.2} s CPU (a quiet one: {quiet:.2} s)"
    );
    let (blocked, _) = run_minute_turns(&bench, 20).await;

    let mut wide = rules_for_mode(AutomationMode::Act);
    wide.budgets =
        Budgets { nodes_alarming_max: nodes, nodes_out_max: OUT_MAX, drains_per_day_max: nodes, ..Budgets::default() };
    for policy in &mut wide.policies {
        policy.correlate = None;
    }
    bench.reconciler.replace_inputs(bench.loop_ports(), wide);
    println!("the same, where {OUT_MAX} may be out however many alarm:");
    let (draining, out) = run_minute_turns(&bench, 60).await;
    assert!((1..=OUT_MAX as usize).contains(&out), "{out} were out at once");
    [blocked, draining]
}

/// Runs `turns` turns a minute apart, and returns their mean CPU seconds and the most nodes that cases held at once.
async fn run_minute_turns(bench: &AlarmBench, turns: usize) -> (f64, usize) {
    let mut total = 0.0;
    let mut longest = 0.0_f64;
    let mut out = 0;
    for _ in 0..turns {
        bench.ports.advance_secs(60);
        let spent = bench.run_timed_turn().await;
        total += spent;
        longest = longest.max(spent);
        let held = bench.store.load_state().await.expect("loads").cases;
        out = out.max(held.iter().filter(|case| case.is_holding_node()).count());
    }
    let mean = total / turns as f64;
    println!("{turns} turns a minute apart: {mean:.3} s CPU each, the longest {longest:.2} s");

    let mut phases: BTreeMap<PhaseName, usize> = BTreeMap::new();
    for case in bench.store.load_state().await.expect("loads").cases {
        *phases.entry(case.phase.name()).or_default() += 1;
    }
    let steps = bench.watch.recorded_events().iter().filter(|(_, event)| *event == LoopEvent::Step).count();
    println!("then: {phases:?}, {out} held at once at most, {steps} calls that change something");
    (mean, out)
}
