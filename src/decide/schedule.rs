//! Work with a date: it is approved ahead, planned anew in every turn, and begins in its announced time or not at all.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::case::{Approval, Case, Origin, Phase};
use pitlane_model::fault::Fault;
use pitlane_model::ids::GuestId;
use pitlane_model::maintenance::Harm;
use pitlane_model::note::Noted;
use pitlane_model::plan::{Effect, Fate, Plan};
use pitlane_model::rules::{Mode, Policy, Response};
use pitlane_model::schedule::ApprovedEffect;
use pitlane_model::time::{Time, age};
use pitlane_model::wait::Wait;

use super::clock::is_date_missed;
use super::faults::believed;
use super::plan::Planned;
use super::time_box::clock_agrees;
use super::turn::Turn;
use super::view::View;

/// So long before the date a "no" of the verdict is reported. Earlier ones are mostly backups and other work.
const VERDICT_AHEAD: Duration = Duration::from_secs(12 * 3600);

/// How long it is until the case's date; zero without one.
pub fn time_left(case: &Case, now: Time) -> Duration {
    let date = case.schedule.awaited().filter(|_| matches!(case.phase, Phase::Preparing { .. }));
    date.map_or(Duration::ZERO, |date| age(date.begins, now))
}

/// # Errors
/// Its date has passed.
pub fn still_valid(turn: &mut Turn) -> Result<(), Wait> {
    weigh_new_faults(turn);
    match turn.case.schedule.awaited() {
        Some(date) if is_date_missed(date, &turn.case, turn.view) => {
            Err(Wait::DateMissed { node: turn.case.node.clone(), begins: date.begins })
        }
        _ => Ok(()),
    }
}

/// # Errors
/// Its date has not come.
pub fn due(case: &Case, view: &View) -> Result<(), Wait> {
    match case.schedule.awaited() {
        Some(date) if view.now < date.begins => Err(Wait::Scheduled { begins: date.begins }),
        Some(_) if !clock_agrees(view) => Err(Wait::ClockUnsure),
        _ => Ok(()),
    }
}

/// The verdict says `no` today. Work at a later date can be approved all the same, if the plan has a place for every guest.
///
/// # Errors
/// What the case waits for.
pub fn despite(no: Wait, planned: &Result<Planned, Wait>, turn: &Turn) -> Result<(), Wait> {
    let left = time_left(&turn.case, turn.view.now);
    let whole = planned.as_ref().is_ok_and(|planned| planned.stuck.is_empty() && planned.unplaced.is_empty());
    match turn.case.schedule.approved {
        _ if left.is_zero() || no.wants_a_deeper_look() => Err(no),
        None if whole => Ok(()),
        Some(_) if left > VERDICT_AHEAD => due(&turn.case, turn.view),
        _ => Err(no),
    }
}

/// Makes the approval of an earlier plan count for this one, if it covers it.
pub fn carry_approval(turn: &mut Turn, plan: &Plan) {
    let Some(given) = covering(&turn.case, plan, turn.view).cloned() else { return };
    if let Phase::Preparing { approval, shown, .. } = &mut turn.case.phase {
        *shown = Some(plan.hash());
        if approval.as_ref().is_none_or(|newer| newer.hash != plan.hash()) {
            *approval = Some(Approval { hash: plan.hash(), ..given });
        }
    }
}

/// Remembers what this approval covers. What an operator has waived does not count for a greater harm.
pub fn remember_approval(turn: &mut Turn, plan: &Plan, approval: Option<&Approval>) {
    let schedule = &turn.case.schedule;
    let needed = schedule.awaited().is_some() && covering(&turn.case, plan, turn.view).is_none();
    let Some(approval) = approval.filter(|_| needed).cloned() else { return };
    let harm = harms(plan, turn.view);
    if schedule.approved.as_ref().is_none_or(|before| exceeds(&harm, &before.harm)) {
        turn.case.schedule.waived_guests.clear();
    }
    let warnings = plan.warnings.iter().map(Wait::name).collect();
    turn.case.schedule.approved = Some(ApprovedEffect { approval, harm, warnings });
}

/// The drain begins with this plan.
pub fn begins(turn: &mut Turn, plan: &Plan) {
    if let Some(ApprovedEffect { approval, .. }) = turn.case.schedule.approved.take()
        && approval.hash != plan.hash()
    {
        turn.note(Noted::ApprovalCarried { by: approval.by, from: approval.hash, to: plan.hash() });
    }
    let schedule = &mut turn.case.schedule;
    if plan.in_place.is_empty() && (!schedule.is_empty() || turn.view.rules.public) {
        schedule.begun_at.get_or_insert(turn.view.now);
        schedule.harm_begun.extend(harms(plan, turn.view));
    }
}

/// The guests that notice something of this plan.
pub fn harms(plan: &Plan, view: &View) -> BTreeMap<GuestId, Harm> {
    let guests = Effect::of(plan, view.cluster().ok()).guests.into_iter();
    guests.map(|(id, guest)| (id, harm_of(guest.fate))).filter(|(_, harm)| *harm > Harm::Nothing).collect()
}

pub fn harm_of(fate: Fate) -> Harm {
    match fate {
        Fate::KeepsRunning | Fate::WasOff => Harm::Nothing,
        Fate::Restarts => Harm::Restart,
        Fate::OffDuringTheWork => Harm::Off,
    }
}

fn covering<'c>(case: &'c Case, plan: &Plan, view: &View) -> Option<&'c Approval> {
    let approved = case.schedule.approved.as_ref()?;
    let known = plan.warnings.iter().all(|warning| approved.warnings.contains(&warning.name()));
    (known && !exceeds(&harms(plan, view), &approved.harm)).then_some(&approved.approval)
}

fn exceeds(harm: &BTreeMap<GuestId, Harm>, approved: &BTreeMap<GuestId, Harm>) -> bool {
    harm.iter().any(|(id, harm)| approved.get(id) < Some(harm))
}

/// A node has one case, so a new fault would wait for the date, or for customers. Where its policy drains by itself, the work becomes
/// an emergency; otherwise a person is called and chooses.
fn weigh_new_faults(turn: &mut Turn) {
    let (view, case) = (turn.view, &turn.case);
    let held_back =
        case.schedule.awaited().is_some() || matches!(case.wait, Some(Wait::CustomersNotAsked { .. }));
    if !held_back || matches!(case.origin, Origin::Alarm { .. }) {
        return;
    }
    for key in case.faults.clone() {
        let Ok(fault) = view.fault(&key) else { continue };
        let Some(policy) = fault.and_then(|fault| confirming_policy(fault, view)) else {
            // When it comes back, it is new.
            turn.case.schedule.known_faults.remove(&key);
            continue;
        };
        // A storm has its own page, and drains no node.
        let in_a_storm = view.storms.iter().any(|storm| storm.faults.contains(&key));
        if in_a_storm || !turn.case.schedule.known_faults.insert(key.clone()) {
            continue;
        }
        let emergency = policy.respond.action == Response::Drain
            && view.rules.mode_of(policy) == Mode::Act
            && fault
                .is_some_and(|fault| super::resolve::unknown_domain::is_confirmed_by_own_alerts(fault, view));
        if emergency {
            // From here on it is the alarm's case: the checks for alarms count, and its policy says what may happen to guests.
            (turn.case.origin, turn.case.policy) =
                (Origin::Alarm { fault: key.clone() }, policy.name.clone());
            (turn.case.schedule.date, turn.case.schedule.approved, turn.case.work) = (None, None, None);
            turn.case.phase = Phase::preparing(view.now);
        }
        turn.note(Noted::FaultBeforeTheDate { fault: key, emergency });
    }
}

/// The fault's policy, if it believes the fault now.
pub fn confirming_policy<'a>(fault: &Fault, view: &View<'a>) -> Option<&'a Policy> {
    view.rules.policy(&fault.policy).filter(|policy| believed(fault, policy, view.now).is_some())
}
