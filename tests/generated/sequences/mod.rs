//! Features that meet: random sequences of alarms, manual drains, planned work, rolling updates, node deaths and pauses.
//!
//! After every event the properties in `agreement`, `forecasts` and `advice` are checked, and at the end those in `endless`.
//! `PITLANE_SEQUENCES=2000` runs more seeds, `PITLANE_SEQUENCE=17` only that one. A failure prints its seed, and the sequence as a
//! story script.

mod advice;
mod agreement;
mod endless;
mod events;
mod forecasts;
mod run;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use crate::stories::beside;

const SEEDS: u64 = 16;

/// What a property can be checked on. The quick run must meet each of them, or the property would hold for lack of cases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Property {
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

impl Property {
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

/// What one sequence showed.
#[derive(Default)]
struct Findings {
    checked: BTreeMap<Property, u64>,
    violations: Vec<String>,
}

impl Findings {
    fn expect(&mut self, property: Property, holds: bool, otherwise: impl FnOnce() -> String) {
        *self.checked.entry(property).or_default() += 1;
        if !holds {
            self.violations.push(format!("{property:?}: {}", otherwise()));
        }
    }
}

fn number_in(variable: &str) -> Option<u64> {
    let text = std::env::var(variable).ok()?;
    Some(text.parse().unwrap_or_else(|_| panic!("{variable}={text}: write a number")))
}

#[test]
fn features_that_meet_give_true_answers() {
    let seeds: Vec<u64> = match number_in("PITLANE_SEQUENCE") {
        Some(seed) => vec![seed],
        None => (0..number_in("PITLANE_SEQUENCES").unwrap_or(SEEDS)).collect(),
    };
    let checked = Mutex::new(BTreeMap::<Property, u64>::new());
    let failures = beside(&seeds, |seed| {
        let (findings, script) = run::sequence(*seed);
        let mut checked = checked.lock().expect("no thread panics while it counts");
        for (property, times) in findings.checked {
            *checked.entry(property).or_default() += times;
        }
        let mut seen = BTreeSet::new();
        let distinct: Vec<String> =
            findings.violations.into_iter().filter(|text| seen.insert(text.clone())).collect();
        let lines: String = distinct.iter().map(|text| format!("seed {seed}: {text}\n")).collect();
        (!lines.is_empty()).then(|| format!("{lines}{script}"))
    });
    let checked = checked.into_inner().expect("no thread panics while it counts");
    println!("{} sequences; checks of each property: {checked:#?}", seeds.len());
    assert!(
        failures.is_empty(),
        "{} of {} sequences fail:\n\n{}",
        failures.len(),
        seeds.len(),
        failures.join("\n")
    );
    if seeds.len() as u64 >= SEEDS {
        let idle: Vec<_> = Property::ALL.iter().filter(|property| !checked.contains_key(property)).collect();
        assert!(idle.is_empty(), "no sequence exercised {idle:?}");
    }
}
