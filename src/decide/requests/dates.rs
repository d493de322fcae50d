//! Requests about when work begins: at a date, without the missing answers, or at once in an emergency.

use pitlane_model::case::{Case, Phase};
use pitlane_model::ids::{Person, PolicyName};
use pitlane_model::note::Noted;
use pitlane_model::schedule::WorkDate;
use pitlane_model::time::{Period, Time, after, age, in_days, to_the_second};
use pitlane_model::wait::Wait;

use crate::on_request::policy_of_manual_drain;
use crate::schedule::confirming_policy;
use crate::turn::Turn;
use crate::view::View;

/// A date further away is a mistyped year.
const AHEAD_MAX: Period = Period::hours(180 * 24);
const LASTS_MAX: Period = Period::hours(30 * 24);

/// The date that a request means. `case`: the node's open one.
///
/// # Errors
/// The work could not keep it.
pub(super) fn date(
    begins: Time,
    lasts: Option<Period>,
    case: Option<&Case>,
    view: &View,
) -> Result<WorkDate, String> {
    if let Some(Case { id, node, .. }) = case.filter(|case| !untouched(case)) {
        return Err(format!("the work on {node} has begun; pitlane show {id} tells how far it is"));
    }
    let name =
        case.map_or_else(|| PolicyName::from(super::MANUAL), |case| policy_of_manual_drain(case, view));
    let policy = view
        .rules
        .policy(&name)
        .ok_or_else(|| format!("there is no policy {name}; put policies/{name}.yaml back"))?;
    let before = case.and_then(|case| case.schedule.date).map(|date| Period(age(date.ends, date.begins)));
    let (lasts, soak) = (lasts.or(before).unwrap_or(policy.respond.time_box), policy.prove.soak);
    let at = to_the_second(begins);
    let mut wrong = Vec::new();
    if begins <= view.now {
        wrong.push(format!("{at} has passed; name a later time"));
    }
    if age(begins, view.now) > AHEAD_MAX.0 {
        wrong.push(format!("{at} is more than {} away; name an earlier time", in_days(AHEAD_MAX)));
    }
    if lasts <= soak || lasts > LASTS_MAX {
        let most = in_days(LASTS_MAX);
        wrong.push(format!(
            "it cannot last {lasts}; give it more than the soak of {soak}, and at most {most}"
        ));
    }
    if let Some(calendar) = policy.respond.when.as_ref().filter(|when| when.opens_at(begins) != Some(begins))
    {
        let opens = calendar.opens_at(begins).map(|opens| format!(", such as {}", calendar.moment(opens)));
        wrong.push(format!(
            "{} is closed at {at}; name a time when it is open{}",
            calendar.name,
            opens.unwrap_or_default()
        ));
    }
    if wrong.is_empty() {
        Ok(WorkDate { begins, ends: after(begins, lasts.0) })
    } else {
        Err(wrong.join(". Also: "))
    }
}

/// For a drain that is to begin at once.
///
/// # Errors
/// The node's case has a date.
pub(super) fn none(case: Option<&Case>) -> Result<(), String> {
    let Some((id, date)) = case.and_then(|case| Some((case.id, case.schedule.awaited()?))) else {
        return Ok(());
    };
    let at = to_the_second(date.begins);
    Err(format!(
        "case {id} is planned for {at}; --at TIME moves it, pitlane proceed {id} --emergency --reason WHY begins at once"
    ))
}

pub(super) fn set(turn: &mut Turn, by: Person, date: WorkDate, reason: &str) {
    let confirmed = |key: &&_| {
        turn.view.fault(key).ok().flatten().and_then(|fault| confirming_policy(fault, turn.view)).is_some()
    };
    let known_faults = turn.case.faults.iter().filter(confirmed).cloned().collect();
    let schedule = &mut turn.case.schedule;
    // An approval sends the letters, and the earlier one was given without a preview of them.
    if let (None, Phase::Preparing { approval, .. }) = (schedule.date, &mut turn.case.phase) {
        *approval = None;
    }
    if schedule.date.replace(date) != Some(date) {
        (schedule.known_faults, schedule.waived_at, schedule.emergency) = (known_faults, None, false);
        turn.note(Noted::Scheduled { by, begins: date.begins, ends: date.ends, reason: reason.to_owned() });
    }
}

/// # Errors
/// There is nothing to go on with, or no reason.
pub(super) fn proceed(turn: &mut Turn, by: Person, reason: &str, emergency: bool) -> Result<(), String> {
    let id = turn.case.id;
    if !matches!(turn.case.phase, Phase::Preparing { .. }) {
        return Err(format!(
            "case {id} waits for no date and no customer; pitlane show {id} tells how far it is"
        ));
    }
    if reason.trim().is_empty() {
        return Err(format!("customers may ask why; pitlane proceed {id} --reason TEXT"));
    }
    let (schedule, reason) = (&mut turn.case.schedule, reason.to_owned());
    if emergency {
        (schedule.emergency, schedule.date) = (true, schedule.date.filter(|_| schedule.begun()));
        turn.note(Noted::Emergency { by, reason });
        // A sick node needs a technician, and not its round.
        turn.case.work.take_if(|_| !turn.case.faults.is_empty());
    } else if schedule.approved.is_some() {
        schedule.waived_at = Some(turn.view.now);
        if let Some(Wait::OwnerUnknown { guests }) = &turn.case.wait {
            schedule.waived_guests.extend(guests);
        }
        turn.note(Noted::AnswersWaived { by, reason });
    } else {
        return Err(format!(
            "case {id} waits for no answer to a letter; if the work cannot wait, add --emergency"
        ));
    }
    Ok(())
}

fn untouched(case: &Case) -> bool {
    matches!(case.phase, Phase::Confirming { .. } | Phase::Preparing { .. })
        && case.owed.nothing()
        && !case.schedule.begun()
}
