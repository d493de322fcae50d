//! Generated clusters: 2 to 8 nodes with a random mix of what makes real clusters hard. The simulation is the judge.
//!
//! - After YES the drain and the return finish, Proxmox refuses nothing, and no node runs out of memory ([`drain`]).
//! - A NO names an obstacle that is really there ([`obstacles`]).
//! - A guest with a green card runs again after its node's death, by the printed plan or by HA ([`death`]).
//!
//! `PITLANE_CLUSTERS=5000` tries that many seeds, from `PITLANE_CLUSTERS_FROM` on. A failure prints its seed and a story
//! script, without the lines that it does not need.

mod cluster;
mod death;
mod drain;
mod features;
mod obstacles;
mod trial;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use cluster::Cluster;
use trial::{Failure, Outcome, Trial};

const SEEDS: u64 = 50;
/// Shortening a script takes one trial for each of its lines, so only the first failures of each kind are shortened.
const SCRIPTS_PER_KIND: usize = 4;
/// Fewer seeds say nothing about shares.
const SEEDS_FOR_SHARES: u64 = 50;

#[test]
fn yes_comes_true_and_no_names_a_real_obstacle() {
    let outcomes = try_seeds(drain::try_drain);
    assert_share(&outcomes, Outcome::Drained, 20);
    assert_share(&outcomes, Outcome::Refused, 15);
}

#[test]
fn a_guest_with_a_green_card_comes_back() {
    let outcomes = try_seeds(death::try_death);
    assert_share(&outcomes, Outcome::Recovered, 40);
    assert_share(&outcomes, Outcome::NoGreenCard, 5);
}

fn number_from_env(name: &str) -> Option<u64> {
    std::env::var(name).ok().map(|text| text.parse().unwrap_or_else(|_| panic!("{name} is a number")))
}

/// Runs the trial on the cluster of each seed, on all cores, and fails if any breaks a property.
fn try_seeds(trial: Trial) -> Vec<Outcome> {
    let first = number_from_env("PITLANE_CLUSTERS_FROM").unwrap_or(0);
    let end = first + number_from_env("PITLANE_CLUSTERS").unwrap_or(SEEDS);
    let next = AtomicU64::new(first);
    let work = || -> Vec<_> {
        let seeds = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        seeds.take_while(|seed| *seed < end).map(|seed| (seed, trial(&Cluster::generate(seed)))).collect()
    };
    let cores = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
    let results: BTreeMap<u64, Result<Outcome, Failure>> = std::thread::scope(|scope| {
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().expect("a trial catches its panics")).collect()
    });
    let mut printed = BTreeMap::new();
    let mut outcomes = Vec::new();
    for (seed, result) in &results {
        match result {
            Ok(outcome) => outcomes.push(*outcome),
            Err(failure) => {
                println!("seed {seed}: {failure}");
                let count: &mut usize = printed.entry(failure.kind).or_default();
                *count += 1;
                if *count <= SCRIPTS_PER_KIND {
                    let short = shorten(Cluster::generate(*seed), failure.clone(), trial);
                    println!("# {short}\n{}", short.script);
                }
            }
        }
    }
    assert!(printed.is_empty(), "of {} seeds these fail, see above: {printed:?}", results.len());
    outcomes
}

/// Leaves out each line without which the same failure remains.
fn shorten(mut cluster: Cluster, mut failure: Failure, trial: Trial) -> Failure {
    for line in (0..cluster.lines.len()).rev() {
        let Some(smaller) = cluster.without(line) else { continue };
        if let Some(again) = trial(&smaller).err().filter(|again| again.is_like(&failure)) {
            (cluster, failure) = (smaller, again);
        }
    }
    failure
}

/// A property that no seed reaches would hold whatever pitlane does.
fn assert_share(outcomes: &[Outcome], wanted: Outcome, percent_min: usize) {
    let count = outcomes.iter().filter(|outcome| **outcome == wanted).count();
    println!("{wanted:?}: {count} of {} seeds", outcomes.len());
    let is_enough = (outcomes.len() as u64) < SEEDS_FOR_SHARES || count * 100 >= outcomes.len() * percent_min;
    assert!(is_enough, "fewer than {percent_min} % of the seeds end as {wanted:?}");
}
