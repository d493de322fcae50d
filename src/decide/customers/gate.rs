//! May the work begin, as far as customers are concerned? Silence is consent only where the policy says so, and only of a
//! customer whose letter was accepted in time.

use std::collections::BTreeMap;

use pitlane_model::case::Case;
use pitlane_model::customers::{CustomerId, OnSilence, Standing, Thread, worse, worst};
use pitlane_model::maintenance::Harm;
use pitlane_model::plan::Plan;
use pitlane_model::time::{Period, after};
use pitlane_model::wait::Wait;

use super::audience::{Audience, Owner};
use super::is_emergency;
use crate::schedule::{harms, time_left};
use crate::turn::Turn;
use crate::view::View;

/// Why a customer holds the work up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Hold {
    Objection,
    Call,
    Silence(OnSilence),
}

/// # Errors
/// It may not. Missing answers count from `call_before` on, so that the operator has time to telephone.
pub fn agree(turn: &Turn, plan: &Plan) -> Result<(), Wait> {
    let (case, view, schedule) = (&turn.case, turn.view, &turn.case.schedule);
    let (Some(rules), Some(audience)) = (&view.rules.customers, Audience::of(plan, case, view)) else {
        return Ok(());
    };
    let mut new_harm = harms(plan, view);
    new_harm.retain(|id, harm| schedule.harm_begun.get(id) < Some(harm));
    let undated = schedule.awaited().is_none();
    if is_emergency(case) || (undated && audience.is_err() && new_harm.is_empty()) {
        return Ok(());
    }
    let (audience, node) = (audience?, case.node.clone());
    let mut unowned = audience.unowned.clone();
    unowned.retain(|id| match rules.unowned {
        OnSilence::GoOn => false,
        OnSilence::Ask => !schedule.waived_guests.contains(id),
        OnSilence::Wait => true,
    });
    if schedule.begun() {
        let protected = audience.recipients().flat_map(|owner| owner.guests.keys()).chain(&unowned);
        let guests: Vec<_> = protected.filter(|id| new_harm.contains_key(id)).copied().collect();
        return if guests.is_empty() { Ok(()) } else { Err(Wait::HarmNotAnnounced { guests }) };
    }
    let awaited = awaited(&audience, case, view);
    let count = |hold: Hold| awaited.values().filter(|known| **known == hold).count();
    let (objections, calls, left) = (count(Hold::Objection), count(Hold::Call), time_left(case, view.now));
    if undated && !(awaited.is_empty() && unowned.is_empty()) {
        Err(Wait::CustomersNotAsked { node, customers: awaited.len(), unowned })
    } else if objections + calls > 0 {
        Err(Wait::CustomersObject { node, objections, calls })
    } else if !unowned.is_empty() {
        Err(Wait::OwnerUnknown { guests: unowned })
    } else if !awaited.is_empty() && left <= rules.call_before.0 {
        let needed = count(Hold::Silence(OnSilence::Wait));
        Err(Wait::CustomersSilent { customers: awaited.len(), needed, due: left.is_zero() })
    } else {
        Ok(())
    }
}

/// The customers who hold the work up. An objection stands also if its customer is missing from today's list or plan.
pub fn awaited<'a>(audience: &Audience<'a>, case: &Case, view: &View<'a>) -> BTreeMap<&'a CustomerId, Hold> {
    let mut threads = Thread::all(case.id, &view.state.letters, &view.state.answers);
    threads.retain(|_, thread| Some(thread.date()) == case.schedule.date);
    let mut all = BTreeMap::new();
    for owner in audience.recipients() {
        let id = &owner.customer.id;
        all.extend(hold(owner, threads.get(id), case).map(|hold| (id, hold)));
    }
    let objected = threads.iter().filter(|(_, thread)| thread.standing() == Standing::Objected);
    all.extend(objected.map(|(id, _)| (*id, Hold::Objection)));
    all
}

fn hold(owner: &Owner, thread: Option<&Thread>, case: &Case) -> Option<Hold> {
    let asked = thread.filter(|thread| !worse(&owner.guests, &thread.newest.guests));
    let silence =
        match asked.is_some_and(|thread| in_time(owner, thread)) || worst(&owner.guests) == Harm::Nothing {
            true => owner.rule.silence,
            false => owner.rule.silence.max(OnSilence::Ask),
        };
    // The operator can have weighed only what had happened by then.
    let waived = silence != OnSilence::Wait
        && asked.zip(case.schedule.waived_at).is_some_and(|(thread, at)| {
            thread.question().update.at <= at && thread.answer().is_none_or(|answer| answer.at <= at)
        });
    match thread.map(Thread::standing) {
        Some(Standing::Answered) if asked.is_some() => None,
        _ if waived => None,
        Some(Standing::WantsACall) => Some(Hold::Call),
        _ => (silence != OnSilence::GoOn).then_some(Hold::Silence(silence)),
    }
}

/// As early as the customer was promised, and not later than the last reminder would come.
fn in_time(owner: &Owner, thread: &Thread) -> bool {
    let Period(notice) =
        owner.customer.notice.max(owner.rule.announce.iter().min().copied()).unwrap_or_default();
    thread.accepted_at().is_some_and(|at| after(at, notice) <= thread.newest.update.begins)
}
