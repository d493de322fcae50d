//! A time-limited silence in Alertmanager for the alerts that maintenance itself causes: node down, exporter down, OSD
//! host down.
//!
//! It spares the person on call, and nothing waits for it to be set. It is ended before the soak, because alerts of a
//! freshly repaired node must reach people. That wait lasts at most until the silence expires. pitlane itself still
//! reads silenced alerts. A silence that a person ended or edited is left alone.

use std::collections::BTreeSet;
use std::time::Duration;

use pitlane_model::alert::silence::{DesiredSilence, ListedSilence, SilenceMark, SilenceRules, SilencesView};
use pitlane_model::case::Case;
use pitlane_model::journal::HoldEvent;
use pitlane_model::on_off::OnOff;
use pitlane_model::owed::SilenceDebt;
use pitlane_model::rules::AutomationMode;
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::state::StoredState;
use pitlane_model::step::{StepAction, StepId, StepOutcome};
use pitlane_model::step_key::StepKey;
use pitlane_model::time::{Time, age_at, time_after};
use pitlane_model::wait::{RepairWait, Wait};

use super::flags::{may_step_still_take_effect, new_debt};
use crate::features::case_context::CaseContext;
use crate::view::{DecisionView, Reading};

const SET_SILENCE: StepKey = StepKey::Silence(OnOff::On);
const END_SILENCE: StepKey = StepKey::Silence(OnOff::Off);
/// How long to wait for the effect of a step on a silence. The next reading shows the effect within this time.
const SILENCE_SETTLE_TIME: Duration = Duration::from_secs(15);
/// The maximum age of a reading on which pitlane ends a silence that no case owes. An older reading may still show a
/// silence that was just ended, and every turn would end it again.
const LEAK_READING_AGE_MAX: Duration = Duration::from_secs(10);

/// Compares the case's owed silence with what Alertmanager shows. Runs in every phase, because a silence can end
/// without pitlane.
pub(crate) fn observe_silence(context: &mut CaseContext) {
    // `left`: a person has ended or edited the silence, so it is theirs.
    let Some(mut owed) = context.case.owed.silence.clone().filter(|owed| !owed.left) else { return };

    let view = silences_after_last_step(context, &owed);
    let ours = view.and_then(|view| {
        let known = view.active_silences(&owed.silence.mark).find(|silence| Some(&silence.id) == owed.id.as_ref());
        known.or_else(|| view.active_silences(&owed.silence.mark).max_by_key(|silence| silence.ends_at))
    });

    if let Some(ours) = ours {
        owed.debt.seen = true;
        owed.id = Some(ours.id.clone());
        owed.shown_until = Some(ours.ends_at);
    } else if let Some(changed) = view.and_then(|view| was_manually_ended_silence_replaced(context, &owed, view)) {
        owed.left = true;
        context.record_event(HoldEvent::SilenceTakenOver { node: context.case.node.clone(), changed });
    } else if context.view.now >= owed.until {
        let node = context.case.node.clone();
        match owed.shown_until {
            Some(until) if until > context.view.now => {
                context.record_event(HoldEvent::SilenceCannotBeEnded { node, until })
            }
            Some(_) => context.record_event(HoldEvent::SilenceLapsed { node }),
            None => {}
        }
        context.case.owed.silence = None;
        return;
    }

    if let Some(error) = last_silence_error(context, &owed, ours.is_some()).filter(|_| !owed.is_failure_journaled) {
        owed.is_failure_journaled = true;
        context.record_event(HoldEvent::SilenceNotSet { node: context.case.node.clone(), error: error.to_string() });
    }
    context.case.owed.silence = Some(owed);
}

/// Why the silence could not be set or renewed. A time-out is no failure if the silence is observed anyway.
fn last_silence_error<'a>(
    context: &CaseContext<'a>,
    owed: &SilenceDebt,
    is_silence_observed: bool,
) -> Option<&'a PortError> {
    let last = context.last_attempt(&SET_SILENCE).filter(|attempt| attempt.at >= owed.debt.since)?;
    match &last.outcome {
        StepOutcome::Failed { trouble: PortError::TooSlow(_) } if is_silence_observed => None,
        StepOutcome::Failed { trouble: error } => Some(error),
        _ => None,
    }
}

/// `Some` if a person ended the silence early; `Some(true)` if they also replaced it with an edited one.
fn was_manually_ended_silence_replaced(context: &CaseContext, owed: &SilenceDebt, view: &SilencesView) -> Option<bool> {
    let gone = view.find_by_id(owed.id.as_ref()?)?;
    let early = owed.shown_until.is_some_and(|shown| gone.ends_at < shown);
    let tried_at = |key: &StepKey| context.last_attempt(key).map(|attempt| attempt.at);
    let by_us = tried_at(&END_SILENCE)
        .is_some_and(|off| off >= owed.debt.since && tried_at(&SET_SILENCE).is_none_or(|on| off >= on));
    let replaced = view.silences.iter().any(|other| other.active && other.edited && other.mark == owed.silence.mark);
    (early && !by_us).then_some(replaced)
}

/// Sets the silence while the node is out, and renews it when half of its duration is left. Nothing depends on its
/// success.
pub(crate) fn hold_silence(context: &mut CaseContext) {
    let Some(rules) = &context.view.rules.silences else {
        // Silences have been disabled in the configuration since this one was set.
        let _still_set = release_silence(context);
        return;
    };
    if context.ensure_not_observe_only().is_err() {
        return;
    }
    let until = time_after(context.view.now, rules.lease.0);
    let owed = match context.case.owed.silence.clone() {
        Some(owed) if owed.left || !needs_renewal(context, &owed, rules) => return,
        Some(owed) => owed,
        None => record_silence_debt(context, rules, until),
    };
    let action = StepAction::Silence { silence: owed.silence.clone(), until };
    if context.plan_step_if_due(&SET_SILENCE, action, SILENCE_SETTLE_TIME) {
        // Record the new end before the request, which may succeed even if its answer is lost.
        context.case.owed.silence = Some(Box::new(SilenceDebt { until: until.max(owed.until), ..*owed }));
    }
}

fn record_silence_debt(context: &mut CaseContext, rules: &SilenceRules, until: Time) -> Box<SilenceDebt> {
    let node = context.case.node.clone();
    let mark = SilenceMark { cluster: rules.cluster.clone(), case: context.case.id, node: node.clone() };
    let SilenceRules { cluster_label, label, alertnames, .. } = rules.clone();
    context.record_event(HoldEvent::SilenceAsked { node, alertnames: alertnames.clone(), lease: rules.lease });
    let owed = Box::new(SilenceDebt {
        debt: new_debt(context, "the maintenance itself causes these alerts"),
        silence: DesiredSilence { mark, cluster_label, label, alertnames },
        until,
        id: None,
        shown_until: None,
        is_failure_journaled: false,
        left: false,
    });
    context.case.owed.silence = Some(owed.clone());
    owed
}

/// Whether the silence is not known to be set, is observed to be gone, or expires soon.
fn needs_renewal(context: &CaseContext, owed: &SilenceDebt, rules: &SilenceRules) -> bool {
    let lost = silences_after_last_step(context, owed)
        .is_some_and(|view| view.active_silences(&owed.silence.mark).next().is_none());
    let ends = owed.shown_until.unwrap_or(owed.until);
    lost || context.completed_outcome(&SET_SILENCE).is_none() || age_at(ends, context.view.now) <= rules.lease.0 / 2
}

/// Ends pitlane's silence, and drops the debt once it is observed to be over or has expired.
///
/// # Errors
/// The silence may still suppress alerts, at most until it expires.
pub(crate) fn release_silence(context: &mut CaseContext) -> Result<(), Wait> {
    let Some(owed) = context.case.owed.silence.clone() else { return Ok(()) };
    if owed.left {
        context.case.owed.silence = None;
        return Ok(());
    }

    let node = context.case.node.clone();
    let still = Wait::Repair(RepairWait::SilenceStillSet { node: node.clone(), until: owed.until });
    if silences_after_last_step(context, &owed)
        .is_some_and(|view| view.active_silences(&owed.silence.mark).next().is_none())
    {
        if may_step_still_take_effect(context, &owed.debt, &SET_SILENCE)
            && last_silence_error(context, &owed, true).is_none()
        {
            return Err(still);
        }
        context.case.owed.silence = None;
        if owed.debt.seen {
            context.record_event(HoldEvent::SilenceGone { node });
        }
        return Ok(());
    }

    let planned =
        context.plan_step_if_due(&END_SILENCE, StepAction::EndSilence { silence: owed.silence }, SILENCE_SETTLE_TIME);
    if planned && !context.was_tried_in_phase(&END_SILENCE) {
        context.record_event(HoldEvent::SilenceReturned { node });
    }

    let is_unknown = matches!(context.view.seen.silences, Seen::Unknown { .. });
    let unseen = context.view.own_silences().err().filter(|_| is_unknown);
    Err(context.step_failure(&END_SILENCE).or(unseen).unwrap_or(still))
}

/// The silences in Alertmanager, if they were read after the last step on this silence.
fn silences_after_last_step<'a>(context: &CaseContext<'a>, owed: &SilenceDebt) -> Option<&'a SilencesView> {
    let last_step = last_silence_step_time(&context.case, owed, context.view.state);
    let newer = context.view.seen.silences.observed_at().is_some_and(|at| at > last_step);
    context.view.own_silences().if_known("the silence stays owed").filter(|_| newer)
}

/// When a step on this silence was last tried. If none was tried, this is when the debt was recorded.
fn last_silence_step_time(case: &Case, owed: &SilenceDebt, state: &StoredState) -> Time {
    let tried = |key: &StepKey| state.ledger.get(&StepId::new(case.id, key)).map(|attempt| attempt.at);
    [tried(&SET_SILENCE), tried(&END_SILENCE)].into_iter().flatten().fold(owed.debt.since, Time::max)
}

/// The time of the newest step on any owed silence; the next turn needs a reading of the silences that is newer. `None`
/// if no silence is owed.
pub(crate) fn newest_owed_silence_step_time(state: &StoredState) -> Option<Time> {
    let of_case = |case: &Case| {
        let owed = case.owed.silence.as_ref().filter(|owed| !owed.left)?;
        Some(last_silence_step_time(case, owed, state))
    };
    state.cases.iter().filter_map(of_case).max()
}

/// The ids of pitlane's silences that no case owes. Such a silence is left over from a lost store or a crashed process,
/// or duplicates the silence of a case. Silences that a person edited are excluded.
pub(crate) fn leaked_silences(view: &DecisionView, contexts: &[CaseContext]) -> BTreeSet<String> {
    // If unknown, no silence is ended.
    let (Some(rules), Ok(seen)) = (&view.rules.silences, view.own_silences()) else { return BTreeSet::new() };
    // A second pitlane in observe mode does not know the cases of the first, and must not end their silences.
    if view.rules.mode == AutomationMode::Observe {
        return BTreeSet::new();
    }
    if view.seen.silences.observed_at().is_none_or(|at| age_at(view.now, at) > LEAK_READING_AGE_MAX) {
        return BTreeSet::new();
    }

    let cases = view.state.cases.iter().chain(contexts.iter().map(|context| &context.case));
    let debts: Vec<_> = cases.filter_map(|case| case.owed.silence.as_ref()).collect();

    let mut leaked = BTreeSet::new();
    for silence in &seen.silences {
        let is_ours = silence.active && !silence.edited && silence.mark.cluster == rules.cluster;
        if is_ours && !debts.iter().any(|owed| is_silence_of_debt(silence, owed, seen)) {
            leaked.insert(silence.id.clone());
        }
    }
    leaked
}

fn is_silence_of_debt(silence: &ListedSilence, owed: &SilenceDebt, seen: &SilencesView) -> bool {
    if owed.silence.mark != silence.mark {
        return false;
    }
    match &owed.id {
        // While the recorded silence is active, any other with the same mark is a duplicate.
        Some(id) if seen.find_by_id(id).is_some_and(|recorded| recorded.active) => *id == silence.id,
        _ => true,
    }
}
