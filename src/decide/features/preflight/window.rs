//! Checks that the policy's calendar allows work to begin, and stays open for as long as the drain takes.
//!
//! The calendar matters only before a drain or a service in place begins. Running work continues when the window
//! closes, and returning, cancelling and notifying never wait for it. It is evaluated in every turn, so a changed clock
//! or calendar applies at once.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::alert::AlertEpisode;
use pitlane_model::calendar::{Calendar, CalendarClosure, FAR_DAYS, OpenSpan};
use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::ids::PolicyName;
use pitlane_model::message::{Message, message};
use pitlane_model::rules::Policy;
use pitlane_model::seen::Seen;
use pitlane_model::time::{Period, Time, age_at};
use pitlane_model::verdict::{CheckName, VerdictCheck};
use pitlane_model::wait::{BudgetWait, Wait};

use super::context::{CheckContext, CheckResult};
use crate::rules::unknown_domain::is_confirmed_ignoring_unknown_domain_alerts;
use crate::view::{DecisionView, Reading, fault_confirmation, is_clock_trusted};

/// Checks whether the calendar lets the work begin. `own_policy` is the policy of the case, or of the drain that is
/// being asked about.
pub(super) fn evaluate_work_window_check(context: &CheckContext, own_policy: Result<&Policy, Wait>) -> VerdictCheck {
    let own_policy = match own_policy {
        Ok(own_policy) => own_policy,
        Err(gone) => return context.finish_check(CheckName::Window, &Seen::<()>::NotAsked, Err(gone)),
    };
    if context.case.is_some_and(|case| !matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. })) {
        return context.not_applicable_check(CheckName::Window, "the work has begun");
    }

    let forecast = context
        .planned
        .as_ref()
        .if_known("the verdict refuses without a plan")
        .and_then(|planned| planned.plan.forecast);
    let work_duration = Duration::from_secs(forecast.map_or(0, |forecast| forecast.secs));

    match find_open_window(context.case, own_policy, work_duration, context.view) {
        Ok(WindowOpen { calendar: None, policy }) => {
            let reading = format!("the policy {policy} lets work begin at any hour");
            context.not_applicable_check(CheckName::Window, &reading)
        }
        Ok(WindowOpen { calendar: Some(calendar), .. }) => context.finish_check(
            CheckName::Window,
            &Seen::<()>::NotAsked,
            Ok(CheckResult::new(describe_calendar_window(&calendar, context.view.now))),
        ),
        Err(WindowClosed { calendar: Some(calendar), wait }) => {
            let mut result = CheckResult::new(describe_calendar_window(&calendar, context.view.now));
            result.add_blocker(*wait);
            context.finish_check(CheckName::Window, &Seen::<()>::NotAsked, Ok(result))
        }
        Err(WindowClosed { calendar: None, wait }) => {
            context.finish_check(CheckName::Window, &Seen::<()>::NotAsked, Err(*wait))
        }
    }
}

/// Describes how long the window stays open or closed. The text changes in every turn, so it is kept out of the reasons
/// for a refusal.
fn describe_calendar_window(calendar: &Calendar, now: Time) -> Message {
    let name = &calendar.name;
    let left = |then: Time| Period::secs(age_at(then, now).as_secs());
    match calendar.find_open_span(now, |_| true) {
        None => message!("{name} is closed"),
        Some(OpenSpan { opens, .. }) if opens > now => message!("{name} is closed for another {}", left(opens)),
        Some(OpenSpan { closes: Some(closes), .. }) => {
            message!(
                "{name} is open for another {}, until {}",
                left(closes),
                calendar.local_moment(closes).to_calendar_time()
            )
        }
        Some(OpenSpan { closes: None, .. }) => {
            message!("{name} is open, and does not close within {FAR_DAYS} days")
        }
    }
}

/// Whether the calendar is the only obstacle. The plan can then be shown and approved, and begins when the window
/// opens.
pub(crate) fn is_only_window_closed(reasons: &[Wait]) -> bool {
    let hour = |wait: &Wait| matches!(wait, Wait::Budget(BudgetWait::OutsideWindow { .. }));
    !reasons.is_empty() && reasons.iter().all(hour)
}

/// Permission to begin work, because this policy has no calendar or its calendar is open.
#[derive(Clone, Debug)]
pub(crate) struct WindowOpen {
    pub policy: PolicyName,
    calendar: Option<Calendar>,
}

/// Why the calendars do not allow work to begin.
#[derive(Clone, Debug)]
pub(crate) struct WindowClosed {
    pub wait: Box<Wait>,
    /// `None` if the current time is in doubt.
    calendar: Option<Box<Calendar>>,
}

/// Checks whether work of this duration may begin at this time. The most permissive policy among the node's faults
/// applies, so a critical fan alarm is not delayed by the calendar of a fan warning.
///
/// # Errors
/// It may not begin; the error says when it may, if the calendars tell.
pub(crate) fn find_open_window(
    case: Option<&Case>,
    own_policy: &Policy,
    work_duration: Duration,
    view: &DecisionView,
) -> Result<WindowOpen, WindowClosed> {
    let mut applicable = vec![own_policy];
    applicable.extend(case.into_iter().flat_map(|case| other_applicable_policies(case, own_policy, view)));
    if let Some(policy) = applicable.iter().find(|policy| policy.respond.when.is_none()) {
        return Ok(WindowOpen { policy: policy.name.clone(), calendar: None });
    }

    let unsure = WindowClosed { wait: Box::new(BudgetWait::ClocksDisagree.into()), calendar: None };
    if !is_clock_trusted(view) {
        return Err(unsure);
    }

    let mut soonest: Option<(Time, WindowClosed)> = None;
    for policy in applicable {
        let Some(calendar) = &policy.respond.when else { continue };
        match next_opening_and_wait(calendar, work_duration, view.now) {
            None => return Ok(WindowOpen { policy: policy.name.clone(), calendar: Some(calendar.clone()) }),
            Some((opens, wait)) if soonest.as_ref().is_none_or(|(sooner, _)| opens < *sooner) => {
                soonest =
                    Some((opens, WindowClosed { wait: Box::new(wait), calendar: Some(Box::new(calendar.clone())) }));
            }
            Some(_) => {}
        }
    }

    // A policy without a calendar has returned above, so there is always a closed window to report.
    Err(soonest.map_or(unsure, |(_, closed)| closed))
}

/// The time at which the calendar next allows work of this duration, and the wait to report until then. `None` if the
/// work may begin at once.
pub(crate) fn next_opening_and_wait(calendar: &Calendar, work_duration: Duration, now: Time) -> Option<(Time, Wait)> {
    let fits = calendar.find_open_span(now, |span| span.duration() >= work_duration).map(|span| span.opens);
    if fits == Some(now) {
        return None;
    }
    // Mention the work's duration only if it makes a difference.
    let short = calendar.next_opening(now) != fits;
    let shut = CalendarClosure {
        calendar: calendar.name.clone(),
        opens: fits.map(|at| calendar.local_moment(at)),
        needs: short.then(|| Period::secs(work_duration.as_secs())),
        why: calendar.closure_reason(now).map(str::to_owned),
    };
    Some((fits.unwrap_or(Time::MAX), Wait::Budget(BudgetWait::OutsideWindow { shut })))
}

/// The policies of the case's other faults whose calendars may also let the work begin. Each fault must be confirmed on
/// its own. Its policy must ask for the same action and be at least as automatic.
fn other_applicable_policies<'a>(case: &Case, own_policy: &Policy, view: &DecisionView<'a>) -> Vec<&'a Policy> {
    let faults =
        case.faults.iter().filter_map(|key| view.find_fault(key).if_known("the work does not start earlier").flatten());
    let mut found: Vec<&'a Policy> = Vec::new();
    for fault in faults {
        for (policy, theirs) in split_by_policy(fault, view) {
            let alike = policy.name != own_policy.name
                && policy.class == fault.key.class
                && policy.respond.action == own_policy.respond.action
                && view.rules.effective_mode(policy) >= view.rules.effective_mode(own_policy)
                && is_confirmed_ignoring_unknown_domain_alerts(&theirs, view);
            if alike && theirs.is_firing() && fault_confirmation(&theirs, policy, view.now).is_some() {
                found.push(policy);
            }
        }
    }
    found
}

/// Splits a fault's alerts by the policy that matches them, in the order of the policies.
fn split_by_policy<'a>(fault: &Fault, view: &DecisionView<'a>) -> impl Iterator<Item = (&'a Policy, Fault)> {
    let policies = &view.rules.policies;
    let mut taken: BTreeMap<usize, Vec<AlertEpisode>> = BTreeMap::new();
    for episode in &fault.episodes {
        if let Some(at) = policies.iter().position(|policy| policy.matches_alert(&episode.labels)) {
            taken.entry(at).or_default().push(episode.clone());
        }
    }
    let key = fault.key.clone();
    taken.into_iter().map(move |(at, episodes)| {
        let policy = &policies[at];
        (policy, Fault { key: key.clone(), policy: policy.name.clone(), episodes, place: Default::default() })
    })
}
