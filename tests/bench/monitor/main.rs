//! Measures what the hardware monitor costs for 100 nodes, and how soon a lasting fault is an alert: first with Redfish
//! BMCs, then through the root helper, which needs sshd and Perl. Each takes about ten minutes and prints a table;
//! docs/development/benchmarks.md has the results.
//!
//! `cargo bench --bench monitor -- [--in-band-only] [PROGRAM]`
//!
//! No test may run it, because its results also depend on the machine.

mod in_band;
#[path = "../../end_to_end/lab.rs"]
#[allow(dead_code, reason = "the end-to-end tests use the rest")]
mod lab;
#[path = "../process_usage.rs"]
mod process_usage;
#[path = "../../contracts/redfish_server/mod.rs"]
#[allow(dead_code, reason = "the contract tests use the rest")]
mod redfish_server;
mod site;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use in_band::{read_cpu_seconds_of_connections, read_private_mib};
use process_usage::{read_cpu_seconds, read_memory_mib};
use site::{BenchSite, NODES};
use tokio::time::sleep;

/// Long enough for the first read of every source, and for the first update of the recovery catalog.
const WARM_UP: Duration = Duration::from_secs(180);
const QUIET_PERIOD: Duration = Duration::from_secs(240);
/// How often the SSH connections are looked at, which come and go.
const SAMPLE_EVERY: Duration = Duration::from_secs(5);
const HANGING_BMCS: usize = 10;
/// The faults begin this far apart, so that they fall on all moments of the poll interval.
const FAULT_SPACING: Duration = Duration::from_secs(2);
const FAULTS: usize = 30;
/// A fault that is no alert after this time counts as missed.
const ALERT_TIMEOUT: Duration = Duration::from_secs(180);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Scenario {
    MonitorOff,
    MonitorOn,
    HangingBmcs,
}

#[tokio::main]
async fn main() {
    // Cargo adds `--bench` itself.
    let program = std::env::args().skip(1).find(|word| !word.starts_with("--"));
    let program = PathBuf::from(program.as_deref().unwrap_or(env!("CARGO_BIN_EXE_pitlane")));
    let program = std::path::absolute(program).expect("a path");
    if !std::env::args().any(|word| word == "--in-band-only") {
        measure_redfish(&program).await;
    }
    measure_in_band(&program).await;
}

async fn measure_redfish(program: &Path) {
    // The three processes run side by side, so that they meet the same load on the machine.
    let scenarios = [Scenario::MonitorOff, Scenario::MonitorOn, Scenario::HangingBmcs];
    let rows = futures::future::join_all(scenarios.map(|scenario| measure_scenario(program, scenario))).await;
    println!("| monitor | of one core | resident | requests a minute to each BMC | from fault to alert |");
    println!("|---|---|---|---|---|\n{}\n", rows.join("\n"));
}

/// The nodes' side runs on this machine too, and is not counted.
async fn measure_in_band(program: &Path) {
    let site = BenchSite::start_in_band(program).await;
    let nodes = site.in_band.as_ref().expect("it was started with them");
    sleep(WARM_UP).await;

    let began = Instant::now();
    let logins_before = nodes.count_logins();
    let mut connections = read_cpu_seconds_of_connections(&site.state_dir());
    let cpu_before = read_cpu_seconds(&site.service) + connections.values().sum::<f64>();
    let mut most_ssh_mib: f64 = 0.0;
    while began.elapsed() < QUIET_PERIOD {
        sleep(SAMPLE_EVERY).await;
        let open = read_cpu_seconds_of_connections(&site.state_dir());
        most_ssh_mib = most_ssh_mib.max(open.keys().copied().map(read_private_mib).sum());
        connections.extend(open);
    }
    assert!(connections.len() >= NODES, "only {} shared connections were found", connections.len());

    let seconds = began.elapsed().as_secs_f64();
    let cpu_seconds = read_cpu_seconds(&site.service) + connections.values().sum::<f64>() - cpu_before;
    let cpu_percent = cpu_seconds / seconds * 100.0;
    let ssh_mib = most_ssh_mib / NODES as f64;
    let all_mib = ssh_mib + read_private_mib(site.service.id()) / NODES as f64;
    let logins = (nodes.count_logins() - logins_before) as f64 / NODES as f64 / (seconds / 3600.0);
    let delays = measure_alert_delays(&site).await;
    let lines = nodes.count_journal_lines();

    println!("| of one core | private for each node | logins an hour to each | journal lines | from fault to alert |");
    println!("|---|---|---|---|---|");
    println!("| {cpu_percent:.2} % | {all_mib:.2} MiB, of which ssh {ssh_mib:.2} | {logins:.1} | {lines} | {delays} |");
}

/// Returns the scenario's row of the table.
async fn measure_scenario(program: &Path, scenario: Scenario) -> String {
    let site = BenchSite::start(program, scenario != Scenario::MonitorOff).await;
    sleep(WARM_UP).await;
    for (index, bmc) in site.bmcs.iter().enumerate() {
        bmc.lock_state().hangs = scenario == Scenario::HangingBmcs && index >= NODES - HANGING_BMCS;
        bmc.take_requests();
    }
    let cpu_before = read_cpu_seconds(&site.service);
    sleep(QUIET_PERIOD).await;
    let cpu_percent = (read_cpu_seconds(&site.service) - cpu_before) / QUIET_PERIOD.as_secs_f64() * 100.0;
    let resident_mib = read_memory_mib(&site.service, "VmRSS");
    let requests: usize = site.bmcs.iter().map(|bmc| bmc.take_requests().len()).sum();
    let requests_a_minute = requests as f64 / NODES as f64 / (QUIET_PERIOD.as_secs_f64() / 60.0);
    let (name, delays) = match scenario {
        Scenario::MonitorOff => ("off", String::new()),
        Scenario::MonitorOn => ("on", measure_alert_delays(&site).await),
        Scenario::HangingBmcs => ("on, ten BMCs hang", measure_alert_delays(&site).await),
    };
    format!("| {name} | {cpu_percent:.2} % | {resident_mib:.1} MiB | {requests_a_minute:.1} | {delays} |")
}

/// Breaks one part in each of several nodes, and describes how long their alerts took to reach the store.
async fn measure_alert_delays(site: &BenchSite) -> String {
    let began = Instant::now();
    let mut broken_at = BTreeMap::new();
    let mut delays = BTreeMap::new();
    while delays.len() < FAULTS && began.elapsed() < FAULT_SPACING * FAULTS as u32 + ALERT_TIMEOUT {
        let next = broken_at.len();
        if next < FAULTS && began.elapsed() >= FAULT_SPACING * next as u32 {
            let node = if next % 3 == 0 { site.degrade_mirror(next) } else { site.stop_fan(next) };
            broken_at.insert(node, Instant::now());
        }
        for node in site.read_nodes_with_alerts() {
            if let Some(at) = broken_at.get(&node) {
                delays.entry(node).or_insert_with(|| at.elapsed());
            }
        }
        sleep(Duration::from_millis(250)).await;
    }
    let mut seconds: Vec<u64> = delays.values().map(Duration::as_secs).collect();
    seconds.sort_unstable();
    match FAULTS - seconds.len() {
        0 => format!("median {} s, slowest {} s", seconds[FAULTS / 2], seconds[FAULTS - 1]),
        missed => format!("{missed} of {FAULTS} faults raised no alert"),
    }
}
