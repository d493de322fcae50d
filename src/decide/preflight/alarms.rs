//! Checks that the alarm that opened the case is still active. A webhook may arrive minutes late or twice, so
//! Alertmanager itself must list the alert before a node is drained.

use pitlane_model::case::{Case, CaseOrigin, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::observed::AlarmsView;
use pitlane_model::rules::AlarmsSetup;
use pitlane_model::time::age_at;
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::Wait;

use super::context::{CheckContext, CheckResult};
use crate::faults::count_firings_in_window;

pub(super) fn check_alarms(context: &CheckContext) -> VerdictCheck {
    let not_applicable = |why: &str| context.not_applicable_check(CheckName::Alarms, why);
    if context.view.rules.alarms == AlarmsSetup::Delivered {
        return not_applicable("configured: no Alertmanager is asked");
    }
    match context.case {
        None => not_applicable("not started by an alert"),
        Some(case) if matches!(case.origin, CaseOrigin::Person { .. }) => not_applicable("requested by an operator"),
        // A case with debts has already passed this check, before it made its first change to the cluster.
        Some(case) if !case.owed.is_settled() => not_applicable("the node is already being drained"),
        Some(Case { phase: Phase::GivingBack { .. }, .. }) => not_applicable("the alert's case is closing"),
        Some(case) => {
            context.finish_check(CheckName::Alarms, &context.view.seen.alarms, evaluate_alarms(context, case))
        }
    }
}

fn evaluate_alarms(context: &CheckContext, case: &Case) -> Result<CheckResult, Wait> {
    let view = context.view.listed_alarms()?;
    let mut standing = 0;
    let mut missed = None;
    for key in &case.faults {
        match context.view.find_fault(key)? {
            Some(fault) if is_alert_listed(fault, view, context) => standing += 1,
            _ => missed = missed.or(Some(key)),
        }
    }
    let mut result = CheckResult::new(format!("{standing} of {} faults listed", case.faults.len()));
    if let (0, Some(fault)) = (standing, missed) {
        result.add_blocker(Wait::AlarmNotListed { fault: fault.clone() });
    }
    Ok(result)
}

/// Whether Alertmanager lists the fault's alert, or, for a flapping fault, has listed it within the policy's window.
fn is_alert_listed(fault: &Fault, view: &AlarmsView, context: &CheckContext) -> bool {
    let ours = |key| fault.episodes.iter().any(|episode| episode.key() == key);
    if view.listed.iter().any(|listed| ours(listed.episode.key())) {
        return true;
    }
    let Some(policy) = context.view.rules.find_policy(&fault.policy) else { return false };
    let flaps = count_firings_in_window(fault, policy, context.view.now) >= policy.confirm.or_episodes;
    let recent = |episode: &pitlane_model::alert::AlertEpisode| {
        view.last_listed
            .get(&episode.key())
            .is_some_and(|last| age_at(context.view.now, *last) <= policy.confirm.within.0)
    };
    flaps && fault.episodes.iter().any(recent)
}
