//! Checks whether the customers' answers allow the work to begin. A customer's silence counts as consent only if the
//! policy says so and the letter was accepted in time.

use std::collections::BTreeMap;

use pitlane_model::case::Case;
use pitlane_model::customers::{ContactStatus, Correspondence, CustomerId, NoAnswerRule, has_worse_harm, worst_harm};
use pitlane_model::plan::Plan;
use pitlane_model::status_page::maintenance::GuestHarm;
use pitlane_model::time::{Period, time_after};
use pitlane_model::wait::Wait;

use super::audience::{AffectedCustomers, GuestOwner, customer_list};
use super::is_emergency;
use crate::schedule::{harm_by_guest, time_until_scheduled_date};
use crate::turn::CaseContext;
use crate::view::DecisionView;

/// Why a customer holds the work up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CustomerHold {
    Objection,
    Call,
    Silence(NoAnswerRule),
}

/// Checks that the customers' answers allow the work to begin.
///
/// # Errors
/// The work may not begin. Missing answers are reported from `call_before` on, so that the operator has time to
/// telephone.
pub(crate) fn check_customer_consent(context: &CaseContext, plan: &Plan) -> Result<(), Wait> {
    let (case, view, schedule) = (&context.case, context.view, &context.case.schedule);
    let (Some(rules), Some(audience)) = (&view.rules.customers, AffectedCustomers::from_plan(plan, case, view)) else {
        return Ok(());
    };
    let mut new_harm = harm_by_guest(plan, view);
    new_harm.retain(|id, harm| schedule.harm_begun.get(id) < Some(harm));
    let undated = schedule.pending_date().is_none();
    if is_emergency(case) || (undated && audience.is_err() && new_harm.is_empty()) {
        return Ok(());
    }
    let (audience, node) = (audience?, case.node.clone());
    let mut unowned = audience.unowned.clone();
    unowned.retain(|id| match rules.unowned {
        NoAnswerRule::GoOn => false,
        NoAnswerRule::Ask => !schedule.waived_guests.contains(id),
        NoAnswerRule::Wait => true,
    });
    if schedule.has_begun() {
        let protected = audience.recipients().flat_map(|owner| owner.guests.keys()).chain(&unowned);
        let guests: Vec<_> = protected.filter(|id| new_harm.contains_key(id)).copied().collect();
        return if guests.is_empty() { Ok(()) } else { Err(Wait::HarmNotAnnounced { guests }) };
    }
    let awaited = customers_holding_up_work(&audience, case, view);
    let count = |hold: CustomerHold| awaited.values().filter(|known| **known == hold).count();
    let (objections, calls, left) =
        (count(CustomerHold::Objection), count(CustomerHold::Call), time_until_scheduled_date(case, view.now));
    if undated && !(awaited.is_empty() && unowned.is_empty()) {
        Err(Wait::WorkNotAnnounced { node, customers: awaited.len(), unowned })
    } else if objections + calls > 0 {
        Err(Wait::CustomersObject { node, objections, calls })
    } else if !unowned.is_empty() {
        Err(Wait::OwnerUnknown { guests: unowned })
    } else if !awaited.is_empty() && left <= rules.call_before.0 {
        let needed = count(CustomerHold::Silence(NoAnswerRule::Wait));
        Err(Wait::CustomersSilent { customers: awaited.len(), needed, due: left.is_zero() })
    } else {
        Ok(())
    }
}

/// The customers who hold the work up. An objection counts even if its customer is missing from the current list or
/// plan, and so does a request for a call if the list has lost the customer or their guest.
pub(crate) fn customers_holding_up_work<'a>(
    audience: &AffectedCustomers<'a>,
    case: &Case,
    view: &DecisionView<'a>,
) -> BTreeMap<&'a CustomerId, CustomerHold> {
    let mut correspondences = Correspondence::group_by_customer(case.id, &view.state.letters, &view.state.answers);
    correspondences.retain(|_, correspondence| Some(correspondence.announced_date()) == case.schedule.date);
    let mut all = BTreeMap::new();
    for owner in audience.recipients() {
        let id = &owner.customer.id;
        all.extend(why_customer_holds_work(owner, correspondences.get(id), case).map(|hold| (id, hold)));
    }
    for (id, correspondence) in &correspondences {
        let has_left = customer_list(view).is_ok_and(|list| !list.customers.contains_key(*id));
        let lost_guest = audience.unowned.iter().any(|guest| correspondence.newest.guests.contains_key(guest));
        if (has_left || lost_guest) && is_call_outstanding(correspondence, case) {
            all.insert(*id, CustomerHold::Call);
        }
    }
    let objected =
        correspondences.iter().filter(|(_, correspondence)| correspondence.contact_status() == ContactStatus::Objected);
    all.extend(objected.map(|(id, _)| (*id, CustomerHold::Objection)));
    all
}

/// Whether the customer asked for a call, and no operator has waived it since.
fn is_call_outstanding(correspondence: &Correspondence, case: &Case) -> bool {
    let waived_at = case.schedule.waived_at.filter(|_| correspondence.newest.silence != NoAnswerRule::Wait);
    correspondence.contact_status() == ContactStatus::WantsACall
        && waived_at.zip(correspondence.current_answer()).is_none_or(|(at, answer)| answer.at > at)
}

fn why_customer_holds_work(
    owner: &GuestOwner,
    correspondence: Option<&Correspondence>,
    case: &Case,
) -> Option<CustomerHold> {
    let asked = correspondence.filter(|correspondence| !has_worse_harm(&owner.guests, &correspondence.newest.guests));
    let silence = match asked.is_some_and(|correspondence| was_notified_in_time(owner, correspondence))
        || worst_harm(&owner.guests) == GuestHarm::Nothing
    {
        true => owner.rule.silence,
        false => owner.rule.silence.max(NoAnswerRule::Ask),
    };
    // An operator may waive the wait for customers' answers. The waiver does not cover a question or an answer that
    // came after it.
    let waived = silence != NoAnswerRule::Wait
        && asked.zip(case.schedule.waived_at).is_some_and(|(correspondence, at)| {
            correspondence.first_letter_of_current_announcement().update.at <= at
                && correspondence.current_answer().is_none_or(|answer| answer.at <= at)
        });
    match correspondence.map(Correspondence::contact_status) {
        Some(ContactStatus::Answered) if asked.is_some() => None,
        _ if waived => None,
        Some(ContactStatus::WantsACall) => Some(CustomerHold::Call),
        _ => (silence != NoAnswerRule::GoOn).then_some(CustomerHold::Silence(silence)),
    }
}

/// Whether the customer's letter was accepted for delivery early enough before the work. It must meet two deadlines:
/// the notice period promised to the customer, and the time at which the last reminder is due.
fn was_notified_in_time(owner: &GuestOwner, correspondence: &Correspondence) -> bool {
    let Period(notice) = owner.customer.notice.max(owner.rule.announce.iter().min().copied()).unwrap_or_default();
    correspondence
        .current_announcement_accepted_at()
        .is_some_and(|at| time_after(at, notice) <= correspondence.newest.update.begins)
}
