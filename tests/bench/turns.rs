//! Measures the cost of an idle turn over a whole fleet: calls, bytes, CPU time, allocations and resident memory.
//!
//! `cargo bench --bench turns -- [--clusters 100] [--nodes 100] [--guests 1000] [--turns 60] [--store memory|sqlite]`
//!
//! Each cluster has its own loop and store. Generating the responses is not counted, but everything else is: the store,
//! polling, decoding, deciding and publishing. The turns of one minute run one after another, as in a service that
//! spreads them out. Halfway through, all loops are recreated, as after a restart.
//!
//! With `--cards` it measures the recovery cards of one cluster instead, and with `--descriptions` the reading of its
//! backups.

#[path = "../support/minimal_ports.rs"]
mod minimal_ports;
mod rules;
mod turns {
    pub mod bodies;
    pub mod cards;
    pub mod cost;
    pub mod descriptions;
    pub mod fleet;
}

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use pitlane::reconcile::Reconciler;
use turns::bodies::GeneratedCluster;
use turns::cost::{CountingAllocator, UsageSnapshot, resident_mib};
use turns::fleet::{CallCounters, SteppedClock, build_reconciler};

#[global_allocator]
static ALLOCATOR: CountingAllocator = CountingAllocator;

struct TurnsBenchArgs {
    clusters: u32,
    nodes: u32,
    guests: u32,
    turns: u32,
    sqlite: bool,
    cards: bool,
    descriptions: bool,
}

impl TurnsBenchArgs {
    fn from_command_line() -> TurnsBenchArgs {
        let words: Vec<String> = std::env::args().collect();
        let after = |name: &str| words.iter().position(|word| word == name).and_then(|at| words.get(at + 1));
        let number = |name: &str, default: u32| {
            after(name).map_or(default, |word| word.parse().unwrap_or_else(|_| panic!("{name} takes a number")))
        };
        TurnsBenchArgs {
            clusters: number("--clusters", 100),
            nodes: number("--nodes", 100),
            guests: number("--guests", 1000),
            turns: number("--turns", 60),
            sqlite: after("--store").is_some_and(|word| word == "sqlite"),
            cards: words.iter().any(|word| word == "--cards"),
            descriptions: words.iter().any(|word| word == "--descriptions"),
        }
    }
}

struct BenchFleet {
    clock: Arc<SteppedClock>,
    counters: Arc<CallCounters>,
    loops: Vec<Reconciler>,
}

impl BenchFleet {
    fn new(
        args: &TurnsBenchArgs,
        clock: &Arc<SteppedClock>,
        counters: &Arc<CallCounters>,
        state: Option<&Path>,
    ) -> BenchFleet {
        let each = (0..args.clusters).map(|number| {
            let cluster = GeneratedCluster { number, nodes: args.nodes, guests: args.guests };
            let state = state.map(|dir| dir.join(format!("c{number:03}")));
            build_reconciler(cluster, clock, counters, state.as_deref())
        });
        BenchFleet { clock: clock.clone(), counters: counters.clone(), loops: each.collect() }
    }

    /// Runs one turn of every cluster and returns the total cost.
    async fn run_turn(&self) -> TurnCost {
        self.clock.advance_secs(60);
        let calls = self.counters.calls.load(Relaxed);
        let bytes = self.counters.bytes.load(Relaxed);
        let began = UsageSnapshot::now();
        for each in &self.loops {
            each.run_turn().await.expect("a turn");
        }
        TurnCost {
            cpu: began.cpu_since(),
            allocations: began.allocations_since(),
            calls: self.counters.calls.load(Relaxed) - calls,
            bytes: self.counters.bytes.load(Relaxed) - bytes,
        }
    }

    /// Asserts that every loop observed its whole cluster and made no unexpected calls.
    fn assert_fully_observed(&self, args: &TurnsBenchArgs) {
        for each in &self.loops {
            let snapshot = each.subscribe_snapshots().borrow().clone();
            let seen = snapshot.observed.pve.first.last_value().expect("the cluster is seen");
            assert_eq!((seen.nodes.len(), seen.guests.len()), (args.nodes as usize, args.guests as usize));
            assert!(
                snapshot.observed.pve.ha.last_value().is_some()
                    && snapshot.observed.pve.privileges.last_value().is_some()
            );
        }
        let other = self.counters.unexpected_paths.lock().expect("nobody panics while holding it");
        assert!(other.is_empty(), "a quiet turn asks nothing else: {other:?}");
    }
}

#[derive(Clone, Copy)]
struct TurnCost {
    cpu: Duration,
    allocations: u64,
    calls: u64,
    bytes: u64,
}

fn median<T: Ord + Copy>(values: impl Iterator<Item = T>) -> T {
    let mut all: Vec<T> = values.collect();
    all.sort();
    all[all.len() / 2]
}

fn to_millis(time: Duration) -> f64 {
    time.as_secs_f64() * 1000.0
}

fn print_costs(what: &str, cost: &[TurnCost]) {
    let cpu = |at: Duration| format!("{:.1}", to_millis(at));
    let min = cost.iter().map(|t| t.cpu).min();
    let max = cost.iter().map(|t| t.cpu).max();
    let (now, most) = resident_mib();
    println!(
        "{what:<22} cpu {} ms (least {}, most {}; median of {}), {} allocations, resident {now:.1} MiB (most {most:.1})",
        cpu(median(cost.iter().map(|t| t.cpu))),
        cpu(min.unwrap_or_default()),
        cpu(max.unwrap_or_default()),
        cost.len(),
        median(cost.iter().map(|t| t.allocations)),
    );
}

async fn measure_turns(args: &TurnsBenchArgs, state: Option<&Path>) {
    let clock = SteppedClock::new();
    let counters = Arc::new(CallCounters::default());
    println!("before anything: resident {:.1} MiB", resident_mib().0);
    let mut fleet = BenchFleet::new(args, &clock, &counters, state);
    println!("loops and stores made: resident {:.1} MiB", resident_mib().0);
    for (when, restart) in [("first", false), ("after the restart", true)] {
        if restart {
            fleet.loops.clear();
            fleet = BenchFleet::new(args, &clock, &counters, state);
        }
        print_costs(&format!("{when}, one look"), &[fleet.run_turn().await]);
        let mut early = Vec::new();
        for _ in 0..5 {
            early.push(fleet.run_turn().await);
        }
        print_costs(&format!("{when}, quiet turns"), &early);
        let mut late = Vec::new();
        for n in 6..args.turns {
            let cost = fleet.run_turn().await;
            if n + 5 >= args.turns {
                late.push(cost);
            }
        }
        if !late.is_empty() {
            print_costs(&format!("{when}, after {} turns", args.turns), &late);
        }
        fleet.assert_fully_observed(args);
        let TurnCost { calls, bytes, .. } = early[0];
        println!(
            "{:.1} calls for each cluster, {:.1} MB decoded in a turn over all",
            calls as f64 / f64::from(args.clusters),
            bytes as f64 / 1e6
        );
    }
}

fn main() {
    let args = TurnsBenchArgs::from_command_line();
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    if args.descriptions {
        return runtime.block_on(turns::descriptions::measure_descriptions(args.nodes, args.guests));
    }
    if args.cards {
        println!("the recovery cards of {} guests on {} nodes", args.guests, args.nodes);
        return runtime.block_on(turns::cards::measure_cards(args.nodes, args.guests));
    }
    let state = args.sqlite.then(|| scratch_dir().join("turns-bench"));
    if let Some(dir) = &state {
        // Remove the state of an earlier run.
        let _ = std::fs::remove_dir_all(dir);
    }
    println!(
        "{} clusters of {} nodes and {} guests; store: {}",
        args.clusters,
        args.nodes,
        args.guests,
        if args.sqlite { "a SQLite file each" } else { "in memory" }
    );
    runtime.block_on(measure_turns(&args, state.as_deref()));
}

/// Returns Cargo's directory for temporary files if Cargo built this, or else the system's.
fn scratch_dir() -> PathBuf {
    option_env!("CARGO_TARGET_TMPDIR").map_or_else(std::env::temp_dir, PathBuf::from)
}
