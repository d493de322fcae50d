//! Tests how features interact, with random sequences of alarms, manual drains, planned work, rolling updates, node
//! deaths and pauses.
//!
//! The properties in `agreement`, `forecasts` and `advice` are checked after every event, and those in `endless` at the
//! end. `PITLANE_SEQUENCES=2000` sets the number of seeds, and `PITLANE_SEQUENCE=17` runs a single one. A failure
//! prints its seed and the sequence as a story script.

mod advice;
mod agreement;
mod endless;
mod events;
mod forecasts;
mod run;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use pitlane_stories::check_in_parallel;

const DEFAULT_SEED_COUNT: u64 = 16;

/// The properties that are checked. The default run must exercise each of them, so that none holds vacuously.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum SequenceProperty {
    LoopAgreesWithCheck,
    PlanCanBeApproved,
    PagesAgreeWithCheck,
    StandaloneAgreesWithCheck,
    DrainAgreesWithCheck,
    OwnFlagsAreNotForeign,
    ConfigurationIsNotBlamed,
    ForecastFollowsBlockers,
    NoForecastBehindAPerson,
    EndlessCaseNamesSomebody,
    EndlessRoundNamesSomebody,
    AdviceParses,
    AdviceIsAccepted,
}

impl SequenceProperty {
    const ALL: [Self; 13] = [
        Self::LoopAgreesWithCheck,
        Self::PlanCanBeApproved,
        Self::PagesAgreeWithCheck,
        Self::StandaloneAgreesWithCheck,
        Self::DrainAgreesWithCheck,
        Self::OwnFlagsAreNotForeign,
        Self::ConfigurationIsNotBlamed,
        Self::ForecastFollowsBlockers,
        Self::NoForecastBehindAPerson,
        Self::EndlessCaseNamesSomebody,
        Self::EndlessRoundNamesSomebody,
        Self::AdviceParses,
        Self::AdviceIsAccepted,
    ];
}

/// How often each property was checked in one sequence, and the violations found.
#[derive(Default)]
struct SequenceFindings {
    checked: BTreeMap<SequenceProperty, u64>,
    violations: Vec<String>,
}

impl SequenceFindings {
    fn record_check(&mut self, property: SequenceProperty, holds: bool, otherwise: impl FnOnce() -> String) {
        *self.checked.entry(property).or_default() += 1;
        if !holds {
            self.violations.push(format!("{property:?}: {}", otherwise()));
        }
    }
}

fn number_from_env(variable: &str) -> Option<u64> {
    let text = std::env::var(variable).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{variable}={text}: write a number")))
}

#[test]
fn interacting_features_give_consistent_answers() {
    let seeds: Vec<u64> = match number_from_env("PITLANE_SEQUENCE") {
        Some(seed) => vec![seed],
        None => (0..number_from_env("PITLANE_SEQUENCES").unwrap_or(DEFAULT_SEED_COUNT)).collect(),
    };
    let checked = Mutex::new(BTreeMap::<SequenceProperty, u64>::new());
    let failures = check_in_parallel(&seeds, |seed| {
        let (findings, script) = run::run_sequence(*seed);
        let mut checked = checked.lock().expect("no thread panics while it counts");
        for (property, times) in findings.checked {
            *checked.entry(property).or_default() += times;
        }
        let mut seen = BTreeSet::new();
        let distinct: Vec<String> = findings.violations.into_iter().filter(|text| seen.insert(text.clone())).collect();
        let lines: String = distinct.iter().map(|text| format!("seed {seed}: {text}\n")).collect();
        (!lines.is_empty()).then(|| format!("{lines}{script}"))
    });
    let checked = checked.into_inner().expect("no thread panics while it counts");
    println!("{} sequences; checks of each property: {checked:#?}", seeds.len());
    assert!(failures.is_empty(), "{} of {} sequences fail:\n\n{}", failures.len(), seeds.len(), failures.join("\n"));
    if seeds.len() as u64 >= DEFAULT_SEED_COUNT {
        let idle: Vec<_> = SequenceProperty::ALL.iter().filter(|property| !checked.contains_key(property)).collect();
        assert!(idle.is_empty(), "no sequence exercised {idle:?}");
    }
}
