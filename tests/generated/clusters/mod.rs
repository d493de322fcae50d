//! Property tests on generated clusters of 2 to 8 nodes with a random mix of complications. The simulated cluster
//! decides what is true.
//!
//! - After a YES verdict the drain and the return finish, Proxmox refuses nothing, and no node runs out of memory
//!   ([`drain`]).
//! - A NO verdict names an obstacle that really exists ([`obstacles`]).
//! - A guest with a green card runs again after its node dies, through the printed plan or HA ([`node_failure`]).
//! - The restore of a guest that has changed loses no more than was said, and fits ([`changed_guests`]).
//! - On a healthy cluster, harmless events cause no NO, no drain and no lasting wait ([`healthy`]).
//! - Work that nobody attends harms no guest, and a healthy cluster needs no person for it ([`unattended`]).
//!
//! `PITLANE_CLUSTERS=5000` sets the number of seeds and `PITLANE_CLUSTERS_FROM` the first one. A failure prints its
//! seed and a minimized story script.

mod changed_guests;
pub(crate) mod cluster;
mod drain;
pub(crate) mod features;
mod healthy;
mod node_failure;
mod obstacles;
mod trial;
mod unattended;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::number_from_env;
use crate::random::CI_SEED_COUNT;
use crate::restores::RestoreProperty;
use crate::restores::changes::cluster_with_changed_guests;
use cluster::GeneratedCluster;
use trial::{TrialFailure, TrialFn, TrialOutcome};

const DEFAULT_SEED_COUNT: u64 = 50;
const _: () = assert!(DEFAULT_SEED_COUNT <= CI_SEED_COUNT);
/// One seed in so many also drains a cluster without obstacles.
const OBSTACLE_FREE_SEEDS_APART: u64 = 5;
/// Shortening a script takes one trial for each of its lines, so only the first failures of each kind are shortened.
const SCRIPTS_PER_KIND: usize = 4;
/// With fewer seeds, the share of each outcome is not meaningful and is not checked.
const MIN_SEEDS_FOR_SHARES: u64 = 50;

#[test]
fn yes_comes_true_and_no_names_a_real_obstacle() {
    let mut seeds = selected_seeds();
    let outcomes = try_seeds(&seeds, GeneratedCluster::from_seed, drain::try_drain);
    assert_share(&outcomes, &TrialOutcome::Drained, 20);
    assert_share(&outcomes, &TrialOutcome::Refused, 15);

    seeds.retain(|seed| seed.is_multiple_of(OBSTACLE_FREE_SEEDS_APART));
    let obstacle_free = try_seeds(&seeds, GeneratedCluster::without_obstacles, drain::try_drain);
    for (seed, outcome) in seeds.iter().zip(&obstacle_free) {
        assert_eq!(*outcome, TrialOutcome::Drained, "seed {seed} without obstacles");
    }
}

#[test]
fn verdicts_come_true_for_the_node_under_pitlane() {
    let outcomes = try_seeds(&selected_seeds(), GeneratedCluster::with_pitlane_inside, drain::try_drain);
    assert_share(&outcomes, &TrialOutcome::Drained, 15);
    assert_share(&outcomes, &TrialOutcome::Refused, 15);
}

#[test]
fn a_guest_with_a_green_card_comes_back() {
    let outcomes = try_seeds(&selected_seeds(), GeneratedCluster::from_seed, node_failure::try_node_death);
    assert_share(&outcomes, &TrialOutcome::Recovered, 40);
    assert_share(&outcomes, &TrialOutcome::NoGreenCard, 5);
}

#[test]
fn changed_guests_lose_no_more_than_was_said() {
    let outcomes = try_seeds(&selected_seeds(), cluster_with_changed_guests, changed_guests::try_restores);
    let mut counts = BTreeMap::from(RestoreProperty::ALL.map(|property| (property, 0_u64)));
    for outcome in &outcomes {
        let TrialOutcome::Judged(properties) = outcome else { continue };
        for property in properties {
            *counts.entry(*property).or_default() += 1;
        }
    }
    println!("checks in {} seeds: {counts:?}", outcomes.len());
    if outcomes.len() as u64 >= MIN_SEEDS_FOR_SHARES {
        assert!(counts.values().all(|count| *count > 0), "a property was never judged");
    }
}

fn selected_seeds() -> Vec<u64> {
    let first = number_from_env("PITLANE_CLUSTERS_FROM").unwrap_or(0);
    let count = number_from_env("PITLANE_CLUSTERS").unwrap_or(DEFAULT_SEED_COUNT);
    (first..first + count).collect()
}

/// Runs the trial on the cluster of each seed, on all cores, and fails if any breaks a property.
fn try_seeds(seeds: &[u64], generate: fn(u64) -> GeneratedCluster, trial: TrialFn) -> Vec<TrialOutcome> {
    let next = AtomicUsize::new(0);
    let work = || -> Vec<_> {
        let taken = std::iter::from_fn(|| seeds.get(next.fetch_add(1, Ordering::Relaxed)));
        taken.map(|seed| (*seed, trial(&generate(*seed)))).collect()
    };
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let results: BTreeMap<u64, Result<TrialOutcome, TrialFailure>> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("a trial catches its panics")).collect()
    });
    let mut printed = BTreeMap::new();
    let mut outcomes = Vec::new();
    for (seed, result) in &results {
        match result {
            Ok(outcome) => outcomes.push(outcome.clone()),
            Err(failure) => {
                println!("seed {seed}: {failure}");
                let count: &mut usize = printed.entry(failure.kind).or_default();
                *count += 1;
                if *count <= SCRIPTS_PER_KIND {
                    let short = minimize_failure(generate(*seed), failure.clone(), trial);
                    println!("# {short}\n{}", short.script);
                }
            }
        }
    }
    assert!(printed.is_empty(), "of {} seeds these fail, see above: {printed:?}", results.len());
    outcomes
}

/// Minimizes the cluster by removing every script line that is not needed to reproduce the failure.
fn minimize_failure(mut cluster: GeneratedCluster, mut failure: TrialFailure, trial: TrialFn) -> TrialFailure {
    for line in (0..cluster.lines.len()).rev() {
        let Some(smaller) = cluster.without_line(line) else { continue };
        if let Some(again) = trial(&smaller).err().filter(|again| again.is_similar_to(&failure)) {
            cluster = smaller;
            failure = again;
        }
    }
    failure
}

/// Asserts that enough seeds end with this outcome; a property that no seed exercises would hold vacuously.
fn assert_share(outcomes: &[TrialOutcome], wanted: &TrialOutcome, percent_min: usize) {
    let count = outcomes.iter().filter(|outcome| *outcome == wanted).count();
    println!("{wanted:?}: {count} of {} clusters", outcomes.len());
    let is_enough = (outcomes.len() as u64) < MIN_SEEDS_FOR_SHARES || count * 100 >= outcomes.len() * percent_min;
    assert!(is_enough, "fewer than {percent_min} % of the clusters end as {wanted:?}");
}
