//! Compares the cost of alert intake in pitlane's webhook and in Alertmanager, with the same label sets, alternating on
//! the same machine. It prints a table; docs/development/benchmarks.md explains how to reproduce it.
//!
//! Meanwhile pitlane polls a simulated cluster over TLS. A measurement fails if pitlane did not read it.
//!
//! `cargo bench --bench intake -- [--pitlane PROGRAM] [--alertmanager PROGRAM] [--runs 5] [--connections 16] [--nodes 5]
//! [--short] [WHAT ...]`
//!
//! WHAT is `batches` (64 alerts per request), `singles` (one per request), `serial` (the same on one connection), `body`
//! (10,000 in one request), `memory` (when idle, and after 100,000 alerts) or `rest` (startup, memory and idle CPU after
//! a restart). These run only on request: `idle` (only the memory when idle), `summary` (`serial`, `singles`, `batches`
//! and `idle`), `overload` (100 senders at once, 10,000 alerts each) and `kills` (200 kills under load, without a
//! cluster; no acknowledged alert may be lost).
//!
//! No test may run it, because its results also depend on the machine.

mod alerts;
mod cases;
mod cluster;
mod kills;
mod load;
mod memory;
#[path = "../../support/minimal_ports.rs"]
mod minimal_ports;
#[path = "../process_usage.rs"]
mod process_usage;
#[path = "../rules.rs"]
mod rules;
mod server;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use cluster::{GUESTS_PER_NODE, ServedCluster};
use load::{LoadTarget, LoadTimings, send_load};
use server::ServerProcess;

const DEFAULT_CONNECTIONS: usize = 16;
const DEFAULT_NODES: u32 = 5;
/// How long CPU time is still counted after the last response, so that the last turn is included.
const SETTLE_TIME: Duration = Duration::from_secs(3);

struct IntakeBenchArgs {
    pitlane: PathBuf,
    alertmanager: PathBuf,
    runs: usize,
    connections: usize,
    nodes: u32,
    size: alerts::AlertSize,
    what: Vec<String>,
    dir: PathBuf,
}

fn parse_args() -> IntakeBenchArgs {
    let mut args = IntakeBenchArgs {
        pitlane: option_env!("CARGO_BIN_EXE_pitlane").unwrap_or("target/release/pitlane").into(),
        alertmanager: "/usr/bin/prometheus-alertmanager".into(),
        runs: 5,
        connections: DEFAULT_CONNECTIONS,
        nodes: DEFAULT_NODES,
        size: alerts::AlertSize::Usual,
        what: Vec::new(),
        dir: std::env::temp_dir().join(format!("pitlane-bench-{}", std::process::id())),
    };
    let mut words = std::env::args().skip(1);
    while let Some(word) = words.next() {
        let mut value = || words.next().unwrap_or_else(|| panic!("{word} needs a value"));
        match word.as_str() {
            "--pitlane" => args.pitlane = std::path::absolute(value()).expect("a path"),
            "--alertmanager" => args.alertmanager = value().into(),
            "--runs" => args.runs = value().parse().expect("a number"),
            "--connections" => args.connections = value().parse().expect("a number"),
            "--nodes" => args.nodes = value().parse().expect("a number"),
            "--short" => args.size = alerts::AlertSize::Short,
            // Cargo adds this argument itself.
            "--bench" => {}
            "summary" => args.what.extend(["serial", "singles", "batches", "idle"].map(String::from)),
            _ => args.what.push(word),
        }
    }
    if args.what.is_empty() {
        args.what = ["batches", "singles", "serial", "body", "memory", "rest"].map(String::from).into();
    }
    args
}

fn main() {
    let args = parse_args();
    std::fs::create_dir_all(&args.dir).expect("a directory");
    let cluster = ServedCluster::start(args.nodes);
    println!("pitlane polls {} nodes with {} guests over TLS", args.nodes, args.nodes * GUESTS_PER_NODE);
    println!(
        "{:<26} {:>10} {:>10} {:>9} {:>9} {:>9} {:>9} {:>9}",
        "", "alerts/s", "per CPU s", "CPU s", "p50 ms", "p99 ms", "RSS MiB", "peak MiB"
    );
    for what in &args.what {
        match what.as_str() {
            "batches" => compare_servers(&args, &cluster, what, args.connections, 64, 800),
            "singles" => compare_servers(&args, &cluster, what, args.connections, 1, 20_000),
            "serial" => compare_servers(&args, &cluster, what, 1, 1, 5_000),
            "body" => compare_servers(&args, &cluster, what, args.connections, 10_000, 1),
            "idle" => memory::compare_idle_memory(&args, &cluster),
            "memory" => memory::measure_memory(&args, &cluster),
            "rest" => memory::measure_idle(&args, &cluster),
            "overload" => measure_overload(&args, &cluster),
            "kills" => kills::check_kills_lose_nothing(&args.pitlane, &args.dir, 200),
            other => panic!("{other} is not measured here"),
        }
    }
    let _ = std::fs::remove_dir_all(&args.dir);
}

/// The figures of one server under one load.
#[derive(Clone)]
struct IntakeFigures {
    rate: f64,
    per_cpu: f64,
    cpu: f64,
    p50: f64,
    p99: f64,
    resident: f64,
    peak: f64,
}

fn to_millis(span: Duration) -> f64 {
    span.as_secs_f64() * 1e3
}

fn measure_load(server: &ServerProcess, alerts: usize, load: impl FnOnce(&LoadTarget) -> LoadTimings) -> IntakeFigures {
    let before = server.cpu_seconds();
    let seen = load(&server.target);
    std::thread::sleep(SETTLE_TIME);
    let cpu = server.cpu_seconds() - before;
    IntakeFigures {
        rate: alerts as f64 / seen.took.as_secs_f64(),
        per_cpu: alerts as f64 / cpu,
        cpu,
        p50: to_millis(seen.latency_quantile(0.5)),
        p99: to_millis(seen.latency_quantile(0.99)),
        resident: server.resident_mib(),
        peak: server.peak_resident_mib(),
    }
}

/// Returns the median of each figure separately, so the result may mix figures from different runs.
fn median_figures(all: &[IntakeFigures]) -> IntakeFigures {
    let of = |figure: fn(&IntakeFigures) -> f64| median(all.iter().map(figure));
    IntakeFigures {
        rate: of(|result| result.rate),
        per_cpu: of(|result| result.per_cpu),
        cpu: of(|result| result.cpu),
        p50: of(|result| result.p50),
        p99: of(|result| result.p99),
        resident: of(|result| result.resident),
        peak: of(|result| result.peak),
    }
}

fn median(figures: impl Iterator<Item = f64>) -> f64 {
    let mut all: Vec<f64> = figures.collect();
    all.sort_unstable_by(f64::total_cmp);
    all[all.len() / 2]
}

fn compare_servers(
    args: &IntakeBenchArgs,
    cluster: &ServedCluster,
    what: &str,
    connections: usize,
    each: usize,
    requests: usize,
) {
    let mut ours = Vec::new();
    let mut theirs = Vec::new();
    let lines = connections.min(requests);
    let size = args.size;
    let mut polls = Vec::new();
    for _ in 0..args.runs {
        let at = now_rfc3339();
        let server = server::start_pitlane(&args.pitlane, &args.dir, Some(cluster), false);
        let body = move |n: usize| alerts::webhook_body(size, n * each, each, &at);
        let reads_before = server.check_cluster_reads();
        ours.push(measure_load(&server, each * requests, |target| send_load(target, lines, requests, body)));
        let reads = server.check_cluster_reads() - reads_before;
        assert!(reads > 0, "pitlane did not read the cluster while the alerts came in");
        polls.push(reads as f64);
        drop(server);
        let at = now_rfc3339();
        let server = server::start_alertmanager(&args.alertmanager, &args.dir);
        let body = move |n: usize| alerts::alertmanager_api_body(size, n * each, each, &at);
        theirs.push(measure_load(&server, each * requests, |target| send_load(target, lines, requests, body)));
    }
    let ours = median_figures(&ours);
    let theirs = median_figures(&theirs);
    print_row(&format!("{what}: pitlane"), &ours);
    print_row(&format!("{what}: alertmanager"), &theirs);
    println!(
        "{:<26} {:>10.2} {:>10.2} {:>9.2} {:>9.2} {:>9.2} {:>9.2} {:>9.2}",
        format!("{what}: ratio"),
        ours.rate / theirs.rate,
        ours.per_cpu / theirs.per_cpu,
        ours.cpu / theirs.cpu,
        ours.p50 / theirs.p50,
        ours.p99 / theirs.p99,
        ours.resident / theirs.resident,
        ours.peak / theirs.peak
    );
    println!("{:<26} {:>10.0}", format!("{what}: cluster reads"), median(polls.into_iter()));
}

fn print_row(name: &str, result: &IntakeFigures) {
    println!(
        "{name:<26} {:>10.0} {:>10.0} {:>9.2} {:>9.2} {:>9.2} {:>9.1} {:>9.1}",
        result.rate, result.per_cpu, result.cpu, result.p50, result.p99, result.resident, result.peak
    );
}

/// Sends more than pitlane accepts at once, and prints how it responds and its peak memory.
fn measure_overload(args: &IntakeBenchArgs, cluster: &ServedCluster) {
    const SENDERS: usize = 100;
    let server = server::start_pitlane(&args.pitlane, &args.dir, Some(cluster), false);
    let body = Arc::new(alerts::webhook_body(alerts::AlertSize::Usual, 0, 10_000, &now_rfc3339()));
    let senders: Vec<_> = (0..SENDERS)
        .map(|_| {
            let target = server.target.clone();
            let body = body.clone();
            // A sender whose connection is refused gets an error instead of a status.
            std::thread::spawn(move || {
                load::HttpConnection::connect_to(&target)?.post_body(&body).map(|(status, _)| status)
            })
        })
        .collect();
    let mut answers: BTreeMap<String, usize> = BTreeMap::new();
    for sender in senders {
        let answer =
            sender.join().expect("a sender").map_or_else(|e| e.kind().to_string(), |status| status.to_string());
        *answers.entry(answer).or_default() += 1;
    }
    println!(
        "overload: {SENDERS} bodies of {:.1} MiB at once: {answers:?}, peak {:.0} MiB",
        body.len() as f64 / f64::from(1 << 20),
        server.peak_resident_mib()
    );
}

/// Returns the current time, formatted as Prometheus writes it.
fn now_rfc3339() -> String {
    format!("{:.3}", jiff::Timestamp::now())
}
