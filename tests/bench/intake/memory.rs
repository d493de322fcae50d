//! Measures resident memory, and what a service costs at rest.

use std::time::Duration;

use super::cluster::ServedCluster;
use super::load::send_load;
use super::server::{self, ServerProcess};
use super::{IntakeBenchArgs, SETTLE_TIME, alerts, cases, median, now_rfc3339, to_millis};

/// Measures resident memory when idle, and in the same process after 100,000 alerts have come in by webhook.
pub(super) fn measure_memory(args: &IntakeBenchArgs, cluster: &ServedCluster) {
    const ALERTS: usize = 100_000;
    const PER_REQUEST: usize = 50;
    let mut samples = Vec::new();
    for _ in 0..args.runs {
        let theirs = read_settled_memory(&server::start_alertmanager(&args.alertmanager, &args.dir));
        let server = server::start_pitlane(&args.pitlane, &args.dir, Some(cluster), false);
        let idle = read_settled_memory(&server);
        let size = args.size;
        let at = now_rfc3339();
        let body = move |n: usize| alerts::webhook_body(size, n * PER_REQUEST, PER_REQUEST, &at);
        send_load(&server.target, args.connections, ALERTS / PER_REQUEST, body);
        samples.push([theirs, idle, read_settled_memory(&server)]);
        server.check_cluster_reads();
    }
    print_memory(["memory: idle alertmanager", "memory: idle pitlane", "memory: 100,000 alerts"], &samples);
}

pub(super) fn compare_idle_memory(args: &IntakeBenchArgs, cluster: &ServedCluster) {
    let mut samples = Vec::new();
    for _ in 0..args.runs {
        let theirs = read_settled_memory(&server::start_alertmanager(&args.alertmanager, &args.dir));
        let server = server::start_pitlane(&args.pitlane, &args.dir, Some(cluster), false);
        samples.push([read_settled_memory(&server), theirs]);
        server.check_cluster_reads();
    }
    print_memory(["idle: pitlane", "idle: alertmanager"], &samples);
}

/// Returns the resident, the private and the peak memory in MiB.
fn read_settled_memory(server: &ServerProcess) -> [f64; 3] {
    std::thread::sleep(SETTLE_TIME);
    [server.resident_mib(), server.anonymous_mib(), server.peak_resident_mib()]
}

fn print_memory<const ROWS: usize>(names: [&str; ROWS], samples: &[[[f64; 3]; ROWS]]) {
    for (row, name) in names.iter().enumerate() {
        let of = |figure: usize| median(samples.iter().map(|sample| sample[row][figure]));
        println!("{name:<26} RSS {:.1} MiB (its own {:.1}), peak {:.1} MiB", of(0), of(1), of(2));
    }
}

/// Measures startup time, memory and idle CPU: with an empty store, with 100,000 alerts, and with 1,000 open cases as
/// well.
pub(super) fn measure_idle(args: &IntakeBenchArgs, cluster: &ServedCluster) {
    const ALERTS: usize = 100_000;
    const CASES: usize = 1_000;
    const IDLE_SAMPLE_TIME: Duration = Duration::from_secs(20);
    let kinds =
        [("rest: empty", 0, 0), ("rest: 100,000 alerts", ALERTS, 0), ("rest: 1,000 cases as well", ALERTS, CASES)];
    let mut samples = [const { Vec::new() }; 3];
    for _ in 0..args.runs {
        for ((_, alerts, cases), samples) in kinds.iter().zip(&mut samples) {
            // The served cluster lacks the nodes of these cases, so they are measured with an unreachable one.
            let cluster = if *cases > 0 { None } else { Some(cluster) };
            if *alerts > 0 {
                if *cases > 0 {
                    let dir = server::create_empty_dir(&args.dir, "pitlane");
                    cases::create_store_with_cases(&dir.join("state"), *cases);
                }
                let server = server::start_pitlane(&args.pitlane, &args.dir, cluster, *cases > 0);
                let at = now_rfc3339();
                // Number these alerts after those that the cases are about.
                let first = CASES * 8 + 8;
                send_load(&server.target, 1, alerts / 500, move |n| {
                    alerts::webhook_body(alerts::AlertSize::Usual, first + n * 500, 500, &at)
                });
            }
            let server = server::start_pitlane(&args.pitlane, &args.dir, cluster, *alerts > 0);
            let ready = to_millis(server.ready_after);
            // Skip the first turns, which belong to startup.
            std::thread::sleep(Duration::from_secs(5));
            let before = server.cpu_seconds();
            let began = std::time::Instant::now();
            std::thread::sleep(IDLE_SAMPLE_TIME);
            let idle = (server.cpu_seconds() - before) / began.elapsed().as_secs_f64() * 100.0;
            samples.push([ready, server.resident_mib(), server.anonymous_mib(), server.peak_resident_mib(), idle]);
            if cluster.is_some() {
                server.check_cluster_reads();
            }
        }
    }
    for ((name, ..), samples) in kinds.iter().zip(&samples) {
        let of = |n: usize| median(samples.iter().map(|figures: &[f64; 5]| figures[n]));
        println!(
            "{name:<26} ready {:.0} ms, RSS {:.1} MiB (its own {:.1}), peak {:.1} MiB, idle CPU {:.2} % of a core",
            of(0),
            of(1),
            of(2),
            of(3),
            of(4)
        );
    }
}
