//! Two or three instances share one real PostgreSQL and manage one cluster, each in its own network namespace. While a
//! node is drained, repaired and returned, a seed chooses disruptions: an instance is killed, loses power, is stopped
//! for longer than its lease, or is cut off from the database, the cluster or both. Every action must happen once, and
//! the cluster must never lack a leader for more than two lease periods while an instance could lead.
//!
//! `PITLANE_SEATS=300` sets the number of seeds, `PITLANE_SEATS_FROM=1234` the first seed, and `PITLANE_SEATS_BESIDE=4`
//! how many run in parallel.

mod disruptions;
mod duplicates;
mod instance_group;
mod lease_watch;

use std::sync::Arc;
use std::time::Duration;

use disruptions::DisruptionSchedule;
use instance_group::InstanceGroup;
use lease_watch::DisruptionTally;
use pitlane::sim::world::{AuditExpectations, audit_final_state};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio_postgres::NoTls;

use crate::end_to_end::namespaces;
use crate::end_to_end::site::EVENT_TIMEOUT;
use pitlane_stories::postgres::{TestDatabase, shared_database};

const DEFAULT_SEED_COUNT: u64 = 6;
/// Seeds can run in parallel, because they mostly wait.
const DEFAULT_PARALLEL_SEEDS: usize = 3;
/// The shortest lease that the configuration allows.
const LEASE: Duration = Duration::from_secs(6);
/// The time limit for one seed with all its disruptions. It only serves to end a test that hangs.
const SEED_TIMEOUT: Duration = Duration::from_secs(600);
/// Long enough for a command started by a killed instance to finish, so that its effect is counted.
const SETTLE_TIME: Duration = Duration::from_secs(3);

#[test]
#[ignore = "long: tests/run instances"]
fn long_by_seed() {
    run_in_private_network(run_all_seeds());
}

#[test]
#[ignore = "needs root or other programs: tests/run end_to_end.services"]
fn a_machine_that_vanishes_leaves_no_session_in_the_database() {
    run_in_private_network(check_dead_sessions_are_closed());
}

/// Re-executes the calling test in private network namespaces, and runs `what` there.
fn run_in_private_network(what: impl Future<Output = ()>) {
    if namespaces::rerun_in_namespaces().is_some() {
        return;
    }
    namespaces::prepare_host_network();
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(4).enable_all().build().expect("starts");
    runtime.block_on(what);
}

/// PostgreSQL has a limited number of sessions, and by default would keep those of a dead machine for hours.
async fn check_dead_sessions_are_closed() {
    let database = shared_database();
    let group = InstanceGroup::start(0, 2, false, &database).await;
    let (client, connection) = tokio_postgres::connect(database.url(), NoTls).await.expect("the lab answers");
    let connection = tokio::spawn(connection);
    let instance = &group.instances[0];
    let address = instance.machine.database_client_address();
    let sessions = async || -> i64 {
        let count = "SELECT count(*) FROM pg_stat_activity WHERE host(client_addr) = $1";
        client.query_one(count, &[&address]).await.expect("the lab answers").get(0)
    };
    let site = &instance.site;
    site.wait_until("it speaks with the database", EVENT_TIMEOUT, &sessions, |count| *count > 0).await;
    site.wait_until("it serves", EVENT_TIMEOUT, async || site.api_get("/api/v1/status").await, Option::is_some).await;
    instance.machine.cut_links(&namespaces::ALL_LINKS);
    instance.kill_process().await;
    assert!(sessions().await > 0, "nobody told the database");
    site.wait_until("the database has ended them", EVENT_TIMEOUT, &sessions, |count| *count == 0).await;
    connection.abort();
}

fn env_number_or(name: &str, otherwise: u64) -> u64 {
    std::env::var(name).ok().and_then(|n| n.parse().ok()).unwrap_or(otherwise)
}

async fn run_all_seeds() {
    let seeds = env_number_or("PITLANE_SEATS", DEFAULT_SEED_COUNT);
    let first = env_number_or("PITLANE_SEATS_FROM", 0);
    let beside = usize::try_from(env_number_or("PITLANE_SEATS_BESIDE", DEFAULT_PARALLEL_SEEDS as u64)).expect("few");
    let room = Arc::new(Semaphore::new(beside));
    let database = shared_database();
    let mut runs = JoinSet::new();
    for seed in first..first + seeds {
        let room = room.clone();
        let database = database.clone();
        runs.spawn(async move {
            let _place = room.acquire_owned().await.expect("open");
            // Use a separate thread, so that a panic fails only this seed.
            let run = tokio::task::spawn_blocking(move || Handle::current().block_on(run_seed(seed, database)));
            (seed, run.await)
        });
    }
    let mut sum = DisruptionTally::default();
    let mut failed = Vec::new();
    while let Some(run) = runs.join_next().await {
        match run.expect("it only waits") {
            (_, Ok(tally)) => sum = sum + tally,
            (seed, Err(_)) => failed.push(seed),
        }
        if seeds > DEFAULT_SEED_COUNT {
            eprintln!("seats: so far {sum}; failed: {failed:?}");
        }
    }
    println!("seats: {sum}");
    assert!(failed.is_empty(), "seeds that failed: {failed:?}");
}

/// Drains and returns one node under the disruptions that the seed chooses.
async fn run_seed(seed: u64, database: Arc<TestDatabase>) -> DisruptionTally {
    let mut rng = StdRng::seed_from_u64(seed);
    let group = Arc::new(InstanceGroup::start(seed, rng.random_range(2..=3), rng.random_ratio(1, 3), &database).await);
    let watch = tokio::spawn(lease_watch::measure_leaderless_time(group.clone(), database));
    let disruptions = DisruptionSchedule::from_rng(&mut rng);
    let words = disruptions.to_string();
    let disruptions_task = tokio::spawn(disruptions.apply_all(group.clone(), rng));
    let whole = async {
        group.drain_and_return().await;
        disruptions_task.await.expect("the hardships come to their end")
    };
    let Ok(happened) = tokio::time::timeout(SEED_TIMEOUT, whole).await else {
        panic!("seed {seed} is not over within {SEED_TIMEOUT:?}; {words}\n{}", group.describe_instances().await)
    };
    tokio::time::sleep(SETTLE_TIME).await;
    group.mark_finished();
    let (longest_leaderless, late_polls) = watch.await.expect("it ends when the house does");
    let mut wrong = {
        let world = group.sim_cluster().lock().expect("unhurt");
        let mut wrong = audit_final_state(&world, &AuditExpectations::default());
        wrong.extend(duplicates::find_duplicate_actions(&world));
        wrong
    };
    wrong.extend(group.find_store_problems().await);
    if longest_leaderless > LEASE * 2 {
        wrong.push(format!("nobody led for {longest_leaderless:?}"));
    }
    if !wrong.is_empty() {
        let done = duplicates::describe_history(&group.sim_cluster().lock().expect("unhurt"));
        panic!("seed {seed}; {words}\n{wrong:#?}\n{done}\n{}", group.describe_instances().await);
    }
    happened + DisruptionTally { seeds: 1, longest_leaderless, late_polls, ..DisruptionTally::default() }
}
