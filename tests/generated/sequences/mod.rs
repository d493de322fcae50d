//! Lets troubles meet work in progress, in random sequences of events on the difficult clusters.
//!
//! The simulation's safety rules, `judge`, `assessment` and `progress` judge every sequence. Some also compare the
//! features, in `agreement`, `forecasts`, `advice` and `endless`. `PITLANE_SEQUENCES=2000` sets the number of seeds,
//! `PITLANE_SEQUENCES_FROM` the first, and `PITLANE_SEQUENCE=17,40` runs only those. One failure of each kind is shrunk
//! and printed as a story script; `PITLANE_SCRIPTS` sets how many at most. The script and the history of every failure
//! are saved in `target/tmp/sequences`. With `PITLANE_CLUSTER_STOP=1`, every sequence ends with a stop of the cluster.
//! With `PITLANE_ABSENCES=1`, pitlane is away or gets an old store in every sequence. With `PITLANE_PARTS=1`, every
//! sequence has repairs in place.

mod absences;
mod advice;
mod agreement;
mod assessment;
mod cluster_stop;
mod damage;
mod endless;
mod events;
mod forecasts;
mod judge;
mod new_features;
mod old_approvals;
mod pairs;
mod parts;
mod people;
mod plan;
mod power_failure;
mod progress;
mod run;
mod stop_troubles;
mod troubles;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use pitlane_sim::world::poweroff_comparison::SimGuestOutcome;
use pitlane_sim::world::stop_judge::{SimStopJudge, SimStopRule};
use pitlane_stories::check_in_parallel;

use crate::number_from_env;
use crate::random::{CI_SEED_COUNT, RARE_SEEDS};
use crate::restores::RestoreProperty;
use plan::SequencePlan;

const DEFAULT_SCRIPT_COUNT: u64 = 10;
/// A run with at least this many seeds must reach every pair.
const SEEDS_FOR_ALL_PAIRS: usize = 5000;
/// Such a run must also judge these. The other properties of restores are required of the generated clusters.
const RESTORE_PROPERTIES: [RestoreProperty; 5] = [
    RestoreProperty::PlanNamesLostDisk,
    RestoreProperty::DataIsAsNewAsSaid,
    RestoreProperty::TestKeepsReserve,
    RestoreProperty::RecoveryKeepsReserve,
    RestoreProperty::RestoreFitsMemory,
];
const SECS_PER_YEAR: f64 = 365.25 * 86_400.0;

/// The properties that are checked. The default run must exercise each of them, so that none holds vacuously.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum SequenceProperty {
    LoopAgreesWithCheck,
    PlanCanBeApproved,
    PagesAgreeWithCheck,
    InitAgreesWithCheck,
    DrainAgreesWithCheck,
    OwnFlagsAreNotForeign,
    ConfigurationIsNotBlamed,
    ForecastFollowsBlockers,
    NoForecastBehindAPerson,
    EndlessCaseNamesSomebody,
    EndlessRoundNamesSomebody,
    AdviceParses,
    AdviceIsAccepted,
    StatusIsTrue,
    ViewsAgree,
    PageIsShown,
    DownGuestIsShown,
    FiringFaultIsShown,
    MovedGuestRuns,
    OnlyCopyIsKept,
    Progress,
    /// Only the sequences that end with a stop of the cluster exercise this and the next.
    Stop(SimStopRule),
    ReadyGuestRunsAgain,
    /// Only the sequences with an absence exercise this.
    OldYesStartsNothing,
    /// Only the sequences with repairs in place exercise this.
    LastPartStaysIn,
    /// No two cases wait for each other, and none for a node that is repaired in place without a flag.
    NoCaseWaitsInVain,
    /// Few sequences restore a guest, so only a long run must exercise these.
    Restore(RestoreProperty),
}

impl SequenceProperty {
    const ALL: [Self; 21] = [
        Self::LoopAgreesWithCheck,
        Self::PlanCanBeApproved,
        Self::PagesAgreeWithCheck,
        Self::InitAgreesWithCheck,
        Self::DrainAgreesWithCheck,
        Self::OwnFlagsAreNotForeign,
        Self::ConfigurationIsNotBlamed,
        Self::ForecastFollowsBlockers,
        Self::NoForecastBehindAPerson,
        Self::EndlessCaseNamesSomebody,
        Self::EndlessRoundNamesSomebody,
        Self::AdviceParses,
        Self::AdviceIsAccepted,
        Self::StatusIsTrue,
        Self::ViewsAgree,
        Self::PageIsShown,
        Self::DownGuestIsShown,
        Self::FiringFaultIsShown,
        Self::MovedGuestRuns,
        Self::OnlyCopyIsKept,
        Self::Progress,
    ];
}

/// What one sequence played and checked, and its first violation.
#[derive(Default)]
struct SequenceFindings {
    checked: BTreeMap<SequenceProperty, u64>,
    broken: BTreeSet<SequenceProperty>,
    guest_outcomes: BTreeMap<SimGuestOutcome, u64>,
    pairs: Vec<pairs::ActivityPair>,
    simulated: Duration,
    script: String,
    /// What pitlane did; empty unless there is a violation.
    history: String,
    violation: Option<String>,
}

impl SequenceFindings {
    fn record_check(&mut self, property: SequenceProperty, holds: bool, otherwise: impl FnOnce() -> String) {
        *self.checked.entry(property).or_default() += 1;
        if !holds {
            self.record_failure(property, otherwise);
        }
    }

    fn record_failure(&mut self, property: SequenceProperty, describe: impl FnOnce() -> String) {
        self.broken.insert(property);
        self.violation.get_or_insert_with(|| format!("{property:?}: {}", describe()));
    }

    fn add_stop_judgements(&mut self, judge: &SimStopJudge) {
        self.guest_outcomes.clone_from(&judge.outcome_counts);
        for (rule, count) in &judge.judgement_counts {
            self.checked.insert(SequenceProperty::Stop(*rule), *count);
        }
        for (rule, failure) in &judge.failures {
            self.record_failure(SequenceProperty::Stop(*rule), || failure.clone());
        }
    }

    fn save_failure(&self, name: &str) {
        let Some(violation) = &self.violation else { return };
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("sequences");
        fs::create_dir_all(&folder)
            .and_then(|()| fs::write(folder.join(format!("{name}.story")), format!("# {violation}\n{}", self.script)))
            .and_then(|()| fs::write(folder.join(format!("{name}.history")), &self.history))
            .expect("the target folder is writable");
    }

    /// The violation without its numbers, lists and details, which change when a sequence is shrunk.
    fn violation_kind(&self) -> Option<String> {
        let summary = self.violation.as_ref()?.split(['{', '[', '"']).next()?;
        let words = summary.split(": ").take(2).flat_map(str::split_whitespace);
        Some(words.filter(|word| !word.contains(|c: char| c.is_ascii_digit())).collect::<Vec<_>>().join(" "))
    }
}

#[derive(Default)]
struct SequenceTotals {
    checked: BTreeMap<SequenceProperty, u64>,
    failing_seed_counts: BTreeMap<SequenceProperty, u64>,
    pairs: pairs::PairTable,
    simulated: Duration,
    failing_seeds_by_kind: BTreeMap<String, Vec<u64>>,
}

impl SequenceTotals {
    fn add_findings(&mut self, seed: u64, findings: &SequenceFindings) {
        for (property, times) in &findings.checked {
            *self.checked.entry(*property).or_default() += times;
        }
        for property in &findings.broken {
            *self.failing_seed_counts.entry(*property).or_default() += 1;
        }
        findings.pairs.iter().for_each(|pair| self.pairs.count_pair(*pair));
        self.simulated += findings.simulated;
        if let Some(kind) = findings.violation_kind() {
            self.failing_seeds_by_kind.entry(kind).or_default().push(seed);
        }
    }
}

#[test]
fn troubles_that_meet_do_no_harm() {
    let first = number_from_env("PITLANE_SEQUENCES_FROM").unwrap_or(0);
    let seeds: Vec<u64> = match std::env::var("PITLANE_SEQUENCE") {
        Ok(list) => list.split(',').map(|seed| seed.parse().expect("PITLANE_SEQUENCE lists numbers")).collect(),
        Err(_) => match number_from_env("PITLANE_SEQUENCES") {
            Some(count) => (first..first + count).collect(),
            None => (first..first + CI_SEED_COUNT).chain(RARE_SEEDS).collect(),
        },
    };
    let totals = Mutex::new(SequenceTotals::default());
    let failures = check_in_parallel(&seeds, |seed| {
        let findings = run::run_sequence(&SequencePlan::from_seed(*seed));
        totals.lock().expect("no thread panics while it counts").add_findings(*seed, &findings);
        let line = format!("seed {seed}: {}", findings.violation.as_ref()?);
        println!("{line}");
        findings.save_failure(&seed.to_string());
        Some(line)
    });
    let totals = totals.into_inner().expect("no thread panics while it counts");
    let years = totals.simulated.as_secs_f64() / SECS_PER_YEAR;
    println!("{} sequences, {years:.4} simulated years\n{}checks: {:?}", seeds.len(), totals.pairs, totals.checked);
    println!("failing seeds: {:?}", totals.failing_seed_counts);
    print_failures(&totals.failing_seeds_by_kind);
    assert!(failures.is_empty(), "{} of {} sequences fail, see above", failures.len(), seeds.len());
    if seeds.len() as u64 >= CI_SEED_COUNT {
        let idle: Vec<_> = SequenceProperty::ALL.iter().filter(|one| !totals.checked.contains_key(one)).collect();
        assert!(idle.is_empty(), "no sequence exercised {idle:?}");
    }
    if seeds.len() >= SEEDS_FOR_ALL_PAIRS {
        assert_eq!(totals.pairs.unreached_pairs(), [], "some pairs were not reached");
        for property in RESTORE_PROPERTIES.map(SequenceProperty::Restore) {
            assert!(totals.checked.contains_key(&property), "no sequence exercised {property:?}");
        }
    }
}

fn print_failures(seeds_by_kind: &BTreeMap<String, Vec<u64>>) {
    seeds_by_kind.iter().for_each(|(kind, seeds)| println!("kind \"{kind}\": seeds {seeds:?}"));
    let count = number_from_env("PITLANE_SCRIPTS").unwrap_or(DEFAULT_SCRIPT_COUNT);
    let kinds: Vec<_> = seeds_by_kind.iter().take(count as usize).collect();
    let scripts = check_in_parallel(&kinds, |(kind, seeds)| {
        let seed = *seeds.iter().min()?;
        let still_fails = |plan: &SequencePlan| run::run_sequence(plan).violation_kind().as_ref() == Some(*kind);
        let shrunk = run::run_sequence(&SequencePlan::from_seed(seed).shrink(still_fails));
        shrunk.save_failure(&format!("{seed}-shrunk"));
        Some(format!("# seed {seed}: {}\n{}", shrunk.violation?, shrunk.script))
    });
    println!("{}", scripts.join("\n"));
}
