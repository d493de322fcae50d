//! Does the alarm that opened the case still stand? A delivery may be minutes old when it comes, or come twice; before
//! a node is disturbed, Alertmanager itself must list the alert.

use pitlane_model::case::{Case, Origin, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::observed::AlarmsView;
use pitlane_model::rules::AlarmsSetup;
use pitlane_model::time::age;
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;

use super::question::{CheckResult, Question};
use crate::faults::episodes_in_window;

pub(super) fn check(q: &Question) -> Check {
    let not_applicable = |why: &str| q.not_applicable(CheckName::Alarms, why);
    if q.view.rules.alarms == AlarmsSetup::Delivered {
        return not_applicable("declared: no Alertmanager is asked");
    }
    match q.case {
        None => not_applicable("no alarm asks for it"),
        Some(case) if matches!(case.origin, Origin::Person { .. }) => not_applicable("a person asks for it"),
        // What is held was taken on an alarm that stood.
        Some(case) if !case.owed.nothing() => not_applicable("the node is leaving already"),
        Some(Case { phase: Phase::GivingBack { .. }, .. }) => not_applicable("the alarm's case is closing"),
        Some(case) => q.answer(CheckName::Alarms, &q.view.seen.alarms, find(q, case)),
    }
}

fn find(q: &Question, case: &Case) -> Result<CheckResult, Wait> {
    let view = q.view.alarms()?;
    let mut standing = 0;
    let mut missed = None;
    for key in &case.faults {
        match q.view.fault(key)? {
            Some(fault) if stands(fault, view, q) => standing += 1,
            _ => missed = missed.or(Some(key)),
        }
    }
    let mut result = CheckResult::new(format!("{standing} of {} faults listed", case.faults.len()));
    if let (0, Some(fault)) = (standing, missed) {
        result.block(Wait::AlarmNotListed { fault: fault.clone() });
    }
    Ok(result)
}

/// Listed now; or, of a part that comes and goes, listed within the policy's window.
fn stands(fault: &Fault, view: &AlarmsView, q: &Question) -> bool {
    let ours = |key| fault.episodes.iter().any(|episode| episode.key() == key);
    if view.listed.iter().any(|listed| ours(listed.episode.key())) {
        return true;
    }
    let Some(policy) = q.view.rules.policy(&fault.policy) else { return false };
    let flaps = episodes_in_window(fault, policy, q.view.now) >= policy.confirm.or_episodes;
    let recent = |episode: &pitlane_model::alert::Episode| {
        view.last_listed
            .get(&episode.key())
            .is_some_and(|last| age(q.view.now, *last) <= policy.confirm.within.0)
    };
    flaps && fault.episodes.iter().any(recent)
}
