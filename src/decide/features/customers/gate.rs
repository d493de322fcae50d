//! Checks whether the customers' answers allow the work to begin. A customer's silence counts as consent only if the
//! policy says so and the letter was accepted in time.

use std::collections::BTreeMap;

use pitlane_model::case::Case;
use pitlane_model::customers::{ContactStatus, Correspondence, GuestEffects, has_worse_harm, worst_harm};
use pitlane_model::harm::GuestHarm;
use pitlane_model::ids::CustomerId;
use pitlane_model::plan::Plan;
use pitlane_model::rounds::{Round, RoundAnnouncement};
use pitlane_model::rules::customers::NoAnswerRule;
use pitlane_model::status_page::maintenance::MaintenanceStage;
use pitlane_model::time::{Period, time_after};
use pitlane_model::wait::{CustomerWait, Wait};

use super::audience::{AffectedCustomers, GuestOwner, customer_list, guest_effects_of_plan};
use super::rounds::{add_worse_effects, guest_effects_of_node, round_announcing_case};
use super::work::AnnouncedWork;
use crate::features::case_context::CaseContext;
use crate::features::status_page::latest_public_update;
use crate::rules::planned_work::{harm_by_guest, is_emergency};
use crate::view::{DecisionView, Reading};

/// Why a customer holds the work up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CustomerHold {
    Objection,
    Call,
    Silence(NoAnswerRule),
}

/// Checks that the customers' answers allow the work to begin. For a node of a round that has a date, those are the
/// answers to the round's announcement.
///
/// # Errors
/// The work may not begin. Missing answers are reported from `call_before` on, so that the operator has time to
/// telephone.
pub(crate) fn check_customer_consent(context: &CaseContext, plan: &Plan) -> Result<(), Wait> {
    let case = &context.case;
    let view = context.view;
    let Some(rules) = &view.rules.customers else { return Ok(()) };
    if is_emergency(case) {
        return Ok(());
    }

    let round = round_announcing_case(case, view);
    let ConsentScope { work, guests, has_round_begun } = consent_scope(case, plan, round, view);
    let hints = round.and_then(|(round, _)| view.state.owner_hints_of(round));
    let Some(audience) = AffectedCustomers::from_guests(&guests, hints, &work, view) else { return Ok(()) };

    // Work that is under way or has no date does not wait for an unreadable list of customers, if it harms nobody more.
    let mut new_harm = harm_by_guest(plan, view);
    new_harm.retain(|id, harm| case.schedule.harm_begun.get(id) < Some(harm));
    let is_under_way = case.schedule.has_begun() || has_round_begun;
    let is_undated = work.planned_start.is_none();
    if audience.is_err() && (is_under_way || is_undated) && new_harm.is_empty() {
        return Ok(());
    }
    let audience = audience?;
    let unowned = work.unowned_guests_holding_work(&audience.unowned, rules);

    // Answers do not stop work that has begun. Only a new plan that does more harm than `harm_begun` waits.
    if case.schedule.has_begun() {
        let protected = audience.recipients().flat_map(|owner| owner.guests.keys()).chain(&unowned);
        let guests: Vec<_> = protected.filter(|id| new_harm.contains_key(id)).copied().collect();
        return if guests.is_empty() { Ok(()) } else { Err(CustomerWait::HarmNotAnnounced { guests }.into()) };
    }

    let mut awaited = customers_holding_up_work(&audience, &work, view);
    if has_round_begun {
        // Customers whose guests are on other nodes do not notice this one.
        let told = work.current_correspondences(view);
        let has_guest_here = |one: &Correspondence| one.newest.guests.keys().any(|id| guests.contains_key(id));
        awaited.retain(|id, _| audience.owners.contains_key(id) || told.get(id).is_some_and(has_guest_here));
    }
    if awaited.is_empty() && unowned.is_empty() {
        return Ok(());
    }

    let node = case.node.clone();
    let round = round.map(|(round, _)| round.name().to_owned());
    if is_undated {
        return Err(CustomerWait::WorkNotAnnounced { node, customers: awaited.len(), unowned, round }.into());
    }

    let objections = count_holds(&awaited, CustomerHold::Objection);
    let calls = count_holds(&awaited, CustomerHold::Call);
    if objections + calls > 0 {
        return Err(CustomerWait::CustomersObject { node, objections, calls, round }.into());
    }
    if !unowned.is_empty() {
        return Err(CustomerWait::OwnerUnknown { guests: unowned }.into());
    }

    // Only silent customers remain.
    let left = work.time_until_start(view.now);
    if left > rules.call_before.0 {
        return Ok(());
    }
    let needed = count_holds(&awaited, CustomerHold::Silence(NoAnswerRule::Wait));
    Err(CustomerWait::CustomersSilent { customers: awaited.len(), needed, due: left.is_zero() }.into())
}

/// The work whose answers count for a case, and the guests whose owners must agree.
struct ConsentScope<'a> {
    work: AnnouncedWork<'a>,
    guests: GuestEffects,
    has_round_begun: bool,
}

fn consent_scope<'a>(
    case: &Case,
    plan: &Plan,
    round: Option<(&Round, &RoundAnnouncement)>,
    view: &DecisionView<'a>,
) -> ConsentScope<'a> {
    let mut guests = guest_effects_of_plan(plan, view);
    let dated_round = round.filter(|(round, _)| round.date.is_some());
    let Some((round, announcement)) = dated_round else {
        return ConsentScope { work: AnnouncedWork::of_case(case, view), guests, has_round_begun: false };
    };

    // A customer who objects is promised that the work does not begin, so the first drain answers for all nodes.
    let stage = latest_public_update(announcement.number, view).map(|last| last.stage);
    let has_round_begun = stage.is_some_and(MaintenanceStage::is_under_way);
    if !has_round_begun {
        for entry in round.nodes_to_drain().filter(|entry| entry.node != case.node) {
            add_worse_effects(&mut guests, guest_effects_of_node(entry, view));
        }
    }

    let work = if stage == Some(MaintenanceStage::Postponed) {
        // The announced period is over, so the answers to it do not count.
        AnnouncedWork::of_case(case, view)
    } else {
        AnnouncedWork::of_round(round, announcement, None, view)
    };
    ConsentScope { work, guests, has_round_begun }
}

fn count_holds(awaited: &BTreeMap<&CustomerId, CustomerHold>, wanted: CustomerHold) -> usize {
    awaited.values().filter(|hold| **hold == wanted).count()
}

/// The customers who hold the work up. An objection counts even if its customer is missing from the current list or
/// plan, and so does a request for a call if the list has lost the customer or their guest.
pub(crate) fn customers_holding_up_work<'a>(
    audience: &AffectedCustomers<'a>,
    work: &AnnouncedWork<'a>,
    view: &DecisionView<'a>,
) -> BTreeMap<&'a CustomerId, CustomerHold> {
    let correspondences = work.current_correspondences(view);
    let mut all = BTreeMap::new();
    for owner in audience.recipients() {
        let id = &owner.customer.id;
        all.extend(why_customer_holds_work(owner, correspondences.get(id), work).map(|hold| (id, hold)));
    }

    for (id, correspondence) in &correspondences {
        let has_left = customer_list(view)
            .is_known_and("there is no audience without the list", |list| !list.customers.contains_key(*id));
        let lost_guest = audience.unowned.iter().any(|guest| correspondence.newest.guests.contains_key(guest));
        if (has_left || lost_guest) && is_call_outstanding(correspondence, work) {
            all.insert(*id, CustomerHold::Call);
        }
    }

    let objected =
        correspondences.iter().filter(|(_, correspondence)| correspondence.contact_status() == ContactStatus::Objected);
    all.extend(objected.map(|(id, _)| (*id, CustomerHold::Objection)));
    all
}

/// Whether the customer asked for a call, and no operator has waived it since.
fn is_call_outstanding(correspondence: &Correspondence, work: &AnnouncedWork) -> bool {
    let waived_at = work.waived_at.filter(|_| correspondence.newest.silence != NoAnswerRule::Wait);
    correspondence.contact_status() == ContactStatus::WantsACall
        && waived_at.zip(correspondence.current_answer()).is_none_or(|(at, answer)| answer.at > at)
}

fn why_customer_holds_work(
    owner: &GuestOwner,
    correspondence: Option<&Correspondence>,
    work: &AnnouncedWork,
) -> Option<CustomerHold> {
    let asked = correspondence.filter(|correspondence| !has_worse_harm(&owner.guests, &correspondence.newest.guests));
    // Without a timely letter about the present harm, silence is no consent: at least an operator has to agree.
    let silence = if asked.is_some_and(|correspondence| was_notified_in_time(owner, correspondence))
        || worst_harm(&owner.guests) == GuestHarm::Nothing
    {
        owner.rule.silence
    } else {
        owner.rule.silence.max(NoAnswerRule::Ask)
    };

    // An operator may waive the wait for customers' answers. The waiver does not cover a question or an answer that
    // came after it.
    let waived = silence != NoAnswerRule::Wait
        && asked.zip(work.waived_at).is_some_and(|(correspondence, at)| {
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
    let Period(notice) =
        owner.customer.promised_notice_period.max(owner.rule.announce.iter().min().copied()).unwrap_or_default();
    correspondence
        .current_announcement_accepted_at()
        .is_some_and(|at| time_after(at, notice) <= correspondence.newest.update.begins)
}
