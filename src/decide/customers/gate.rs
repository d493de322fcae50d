//! May the work begin, as far as customers are concerned? Silence is consent only where the policy says so, and only of a
//! customer whose letter was accepted in time.

use super::audience::{Audience, Owner};
use super::is_emergency;
use crate::decide::schedule::{harms, time_left};
use crate::decide::turn::Turn;
use crate::decide::view::View;
use crate::model::case::Case;
use crate::model::customers::{CustomerId, OnSilence, Standing, Thread, worse, worst};
use crate::model::maintenance::Harm;
use crate::model::plan::Plan;
use crate::model::schedule::WorkDate;
use crate::model::time::{Period, after};
use crate::model::wait::Wait;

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
    let (case, view) = (&turn.case, turn.view);
    let (Some(rules), Some(audience)) = (&view.rules.customers, Audience::of(plan, case, view)) else {
        return Ok(());
    };
    let undated = case.schedule.date.is_none();
    if case.schedule.begun
        || is_emergency(case)
        || (undated && audience.is_err() && harms(plan, view).is_empty())
    {
        return Ok(());
    }
    let (audience, node) = (audience?, case.node.clone());
    let awaited = awaited(&audience, case, view);
    let waived = rules.unowned == OnSilence::GoOn
        || (rules.unowned == OnSilence::Ask && case.schedule.waived_at.is_some());
    let unowned = if waived { Vec::new() } else { audience.unowned.clone() };
    let count = |hold: Hold| awaited.iter().filter(|(_, known)| *known == hold).count();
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

/// The customers who hold the work up.
pub fn awaited<'a>(audience: &Audience<'a>, case: &Case, view: &View) -> Vec<(&'a CustomerId, Hold)> {
    let threads = Thread::all(case.id, &view.state.letters, &view.state.answers);
    let holds = audience.recipients().filter_map(|owner| {
        let id = &owner.customer.id;
        Some((id, hold(owner, threads.get(id), case)?))
    });
    holds.collect()
}

fn hold(owner: &Owner, thread: Option<&Thread>, case: &Case) -> Option<Hold> {
    let date =
        |thread: &Thread| WorkDate { begins: thread.newest.update.begins, ends: thread.newest.update.ends };
    let thread = thread.filter(|thread| Some(date(thread)) == case.schedule.date);
    let asked = thread.filter(|thread| !worse(&owner.guests, &thread.newest.guests));
    let silence =
        match asked.is_some_and(|thread| in_time(owner, thread)) || worst(&owner.guests) == Harm::Nothing {
            true => owner.rule.silence,
            false => owner.rule.silence.max(OnSilence::Ask),
        };
    // The operator can have weighed only what had happened by then.
    let waived = silence != OnSilence::Wait
        && asked.zip(case.schedule.waived_at).is_some_and(|(thread, at)| {
            thread.newest.first_at <= at && thread.answer().is_none_or(|answer| answer.at <= at)
        });
    match thread.map(Thread::standing) {
        Some(Standing::Objected) => Some(Hold::Objection),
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
