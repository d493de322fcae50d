//! Is this an hour at which the policy lets work begin, and is it open for as long as the drain takes?
//!
//! Asked before a node leaves or disks are served, and never again: what runs goes on when the window closes, and giving
//! back, calling off, telling and paging wait for no hour. Asked anew each turn, so a clock that is set, or a calendar that is
//! read again, counts from then on.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::alert::Episode;
use pitlane_model::calendar::{Calendar, FAR_DAYS, Shut, Span};
use pitlane_model::case::{Case, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::ids::PolicyName;
use pitlane_model::rules::Policy;
use pitlane_model::seen::Seen;
use pitlane_model::time::{Period, Time, age};
use pitlane_model::verdict::{Check, CheckName};
use pitlane_model::wait::Wait;

use super::question::{CheckResult, Question};
use crate::faults::believed;
use crate::time_box::clock_agrees;
use crate::view::View;

/// `own`: the policy of the case, or of the drain that is asked about.
pub(super) fn check(q: &Question, own: Result<&Policy, Wait>) -> Check {
    let own = match own {
        Ok(own) => own,
        Err(gone) => return q.answer(CheckName::Window, &Seen::<()>::NotAsked, Err(gone)),
    };
    if q.case.is_some_and(|case| !matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. })) {
        return q.not_applicable(CheckName::Window, "the work has begun");
    }
    let forecast = q.planned.as_ref().ok().and_then(|planned| planned.plan.forecast);
    let needs = Duration::from_secs(forecast.map_or(0, |forecast| forecast.secs));
    match hour(q.case, own, needs, q.view) {
        Ok(Hour { calendar: None, policy }) => {
            let reading = format!("the policy {policy} lets work begin at any hour");
            q.not_applicable(CheckName::Window, &reading)
        }
        Ok(Hour { calendar: Some(calendar), .. }) => q.answer(
            CheckName::Window,
            &Seen::<()>::NotAsked,
            Ok(CheckResult::new(reading(&calendar, q.view.now))),
        ),
        Err(Closed { calendar: Some(calendar), wait }) => {
            let mut result = CheckResult::new(reading(&calendar, q.view.now));
            result.block(wait);
            q.answer(CheckName::Window, &Seen::<()>::NotAsked, Ok(result))
        }
        Err(Closed { calendar: None, wait }) => q.answer(CheckName::Window, &Seen::<()>::NotAsked, Err(wait)),
    }
}

/// How long it stays as it is: true of this turn only, so no part of a reason.
fn reading(calendar: &Calendar, now: Time) -> String {
    let name = &calendar.name;
    let left = |then: Time| Period::secs(age(then, now).as_secs());
    match calendar.first(now, |_| true) {
        None => format!("{name} is closed"),
        Some(Span { opens, .. }) if opens > now => format!("{name} is closed for another {}", left(opens)),
        Some(Span { closes: Some(closes), .. }) => {
            format!("{name} is open for another {}, until {}", left(closes), calendar.moment(closes))
        }
        Some(Span { closes: None, .. }) => {
            format!("{name} is open, and does not close within {FAR_DAYS} days")
        }
    }
}

/// Nothing but the hour stands in the way: a plan can be shown and agreed to, and begins when it opens.
pub(crate) fn only_the_hour(reasons: &[Wait]) -> bool {
    let hour = |wait: &Wait| matches!(wait, Wait::OutsideWindow { .. });
    !reasons.is_empty() && reasons.iter().all(hour)
}

/// Work may begin now: because this policy names no calendar, or because its calendar is open.
#[derive(Clone, Debug)]
pub(crate) struct Hour {
    pub policy: PolicyName,
    calendar: Option<Calendar>,
}

/// It may not.
#[derive(Clone, Debug)]
pub(crate) struct Closed {
    pub wait: Wait,
    /// `None`: the hour is unknown.
    calendar: Option<Box<Calendar>>,
}

/// May work that takes so long begin at this hour? The most urgent of what is wrong with the node speaks: a fan that only
/// warns waits for no hour that a fan which is critical need not wait for.
///
/// # Errors
/// It may not; and when it may, as far as the calendars say.
pub(crate) fn hour(case: Option<&Case>, own: &Policy, needs: Duration, view: &View) -> Result<Hour, Closed> {
    let mut speaking = vec![own];
    speaking.extend(case.into_iter().flat_map(|case| others(case, own, view)));
    if let Some(policy) = speaking.iter().find(|policy| policy.respond.when.is_none()) {
        return Ok(Hour { policy: policy.name.clone(), calendar: None });
    }
    let unsure = Closed { wait: Wait::ClockUnsure, calendar: None };
    if !clock_agrees(view) {
        return Err(unsure);
    }
    let mut soonest: Option<(Time, Closed)> = None;
    for policy in speaking {
        let Some(calendar) = &policy.respond.when else { continue };
        match outside(calendar, needs, view.now) {
            None => return Ok(Hour { policy: policy.name.clone(), calendar: Some(calendar.clone()) }),
            Some((opens, wait)) if soonest.as_ref().is_none_or(|(sooner, _)| opens < *sooner) => {
                soonest = Some((opens, Closed { wait, calendar: Some(Box::new(calendar.clone())) }));
            }
            Some(_) => {}
        }
    }
    // There is at least one calendar: a policy without one has returned above.
    Err(soonest.map_or(unsure, |(_, closed)| closed))
}

/// Why work that takes so long may not begin by this calendar, and from when on it may. `None`: it may.
pub(crate) fn outside(calendar: &Calendar, needs: Duration, now: Time) -> Option<(Time, Wait)> {
    let fits = calendar.first(now, |span| span.lasts() >= needs).map(|span| span.opens);
    if fits == Some(now) {
        return None;
    }
    // The length is given as a reason only where it makes a difference.
    let short = calendar.opens_at(now) != fits;
    let shut = Shut {
        calendar: calendar.name.clone(),
        opens: fits.map(|at| calendar.moment(at)),
        needs: short.then(|| Period::secs(needs.as_secs())),
        why: calendar.why_closed(now).map(str::to_owned),
    };
    Some((fits.unwrap_or(Time::MAX), Wait::OutsideWindow { shut }))
}

/// Policies of other faults of the case that are believed by themselves and want the same of the node, no less freely.
fn others<'a>(case: &Case, own: &Policy, view: &View<'a>) -> Vec<&'a Policy> {
    // A fault that cannot be placed now allows no earlier hour.
    let faults = case.faults.iter().filter_map(|key| view.fault(key).ok().flatten());
    let mut found: Vec<&'a Policy> = Vec::new();
    for fault in faults {
        for (policy, theirs) in by_policy(fault, view) {
            let alike = policy.name != own.name
                && policy.class == fault.key.class
                && policy.respond.action == own.respond.action
                && view.rules.mode_of(policy) >= view.rules.mode_of(own)
                && crate::resolve::unknown_domain::is_confirmed_by_own_alerts(&theirs, view);
            if alike && theirs.fires() && believed(&theirs, policy, view.now).is_some() {
                found.push(policy);
            }
        }
    }
    found
}

/// The fault as each policy would have it that takes some of its alerts, in the order of the policies.
fn by_policy<'a>(fault: &Fault, view: &View<'a>) -> impl Iterator<Item = (&'a Policy, Fault)> {
    let policies = &view.rules.policies;
    let mut taken: BTreeMap<usize, Vec<Episode>> = BTreeMap::new();
    for episode in &fault.episodes {
        if let Some(at) = policies.iter().position(|policy| policy.wants(&episode.labels)) {
            taken.entry(at).or_default().push(episode.clone());
        }
    }
    let key = fault.key.clone();
    taken.into_iter().map(move |(at, episodes)| {
        let policy = &policies[at];
        (policy, Fault { key: key.clone(), policy: policy.name.clone(), episodes })
    })
}
