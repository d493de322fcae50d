//! Measures how long the customer list takes to read, for 10,000 and 100,000 customers. It prints the figures for
//! docs/development/benchmarks.md, and fails if the time per customer grows with the list.
//!
//! `cargo bench --bench tables`

use std::path::Path;
use std::time::{Duration, Instant};

use pitlane::config::{config_hints_for_all_clusters, load_service_config};

const CONFIG: &str = "public: {provider: A, url: 'https://a.example', mail: a@a.example}
notify: {channels: {relay: {smtp: {host: a.example, from: a@a.example, to: [a@a.example]}}}}
customers: {file: list.csv, mail: [relay]}";
const SIZES: [u32; 2] = [10_000, 100_000];
const RUNS: usize = 5;
/// How much longer one customer may take in the longer list. Quadratic work would give 10.
const GROWTH_MAX: f64 = 2.0;

/// Every row has a remark in a column that is not read. A language without texts also causes a note in every row.
fn customer_list(customers: u32, language: &str) -> String {
    let row = |n: u32| {
        format!(
            "c{n},Customer {n},it@c{n}.example,{language},DE,14 days,{},\"pays late, \"\"call first\"\"\"\n",
            100 + n
        )
    };
    let header = "id,name,mail,language,country,notice,guests,remark\n".to_owned();
    [header].into_iter().chain((0..customers).map(row)).collect()
}

/// Does the work of `pitlane config check`, and returns its time.
fn time_config_check(config: &Path, customers: u32) -> Duration {
    let started = Instant::now();
    let service = load_service_config(config).expect("a good configuration");
    let hints = config_hints_for_all_clusters(&service);
    let took = started.elapsed();
    let summary = service.clusters()[0].tables.reports[0].read.as_ref().expect("a good list");
    assert!(summary.entries == customers as usize && hints.len() < 20);
    took
}

fn main() {
    let dir = tempfile::tempdir().expect("a directory");
    let config = dir.path().join("pitlane.yaml");
    std::fs::write(&config, CONFIG).expect("writable");
    println!("| list | customers | time | per customer |\n|---|---|---|---|");
    for (name, language) in [("a remark in each row", "german"), ("also a mistake in each row", "klingon")] {
        let [small, large] = SIZES.map(|customers| {
            std::fs::write(dir.path().join("list.csv"), customer_list(customers, language)).expect("writable");
            let best = (0..RUNS).map(|_| time_config_check(&config, customers)).min().unwrap_or_default();
            println!("| {name} | {customers} | {best:.0?} | {:.1?} |", best / customers);
            best / customers
        });
        assert!(large <= small.mul_f64(GROWTH_MAX), "the time grows faster than the list");
    }
}
