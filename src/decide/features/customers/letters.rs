//! Which customer gets a letter in this turn.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::customers::{
    BusinessHours, ContactStatus, Correspondence, CustomerLetter, GuestEffect, GuestEffects, LetterDelivery,
    LetterOccasion, has_worse_harm, worst_harm,
};
use pitlane_model::harm::GuestHarm;
use pitlane_model::journal::{CustomerEvent, JournalEvent};
use pitlane_model::record::Record as _;
use pitlane_model::rules::customers::CustomerRules;
use pitlane_model::state::TurnDecision;
use pitlane_model::status_page::maintenance::{EtaStatus, MaintenanceStage, MaintenanceUpdate};
use pitlane_model::time::{Period, time_after};

use super::audience::{AffectedCustomers, customer_list};
use super::work::AnnouncedWork;
use crate::view::{ConversionResult, DecisionView, Reading};

/// The least time between a letter and a following reminder.
const REMINDER_GAP: Duration = Duration::from_secs(3600);

/// Writes the letters that are due, and returns the events for the journal. `audience` comes from the approved plan, if
/// this turn has one.
pub(crate) fn write_due_letters(
    work: &AnnouncedWork,
    update: &MaintenanceUpdate,
    audience: Option<&AffectedCustomers>,
    view: &DecisionView,
    decision: &mut TurnDecision,
) -> Vec<JournalEvent> {
    let Some(rules) = &view.rules.customers else { return Vec::new() };
    let correspondences = Correspondence::group_by_customer(work.number, &view.state.letters, &view.state.answers);
    let mut letters: Vec<CustomerLetter> = correspondences
        .values()
        .filter_map(|correspondence| next_due_letter(correspondence, update, audience, rules, work, view))
        .collect();

    if let Some(audience) =
        audience.filter(|_| update.stage == MaintenanceStage::Announced || update.stage.is_under_way())
    {
        let first = draft_first_letters(update, audience, work, view);
        letters.extend(first.into_iter().filter(|letter| !correspondences.contains_key(&letter.customer)));
    }

    let mut counts: BTreeMap<LetterOccasion, usize> = BTreeMap::new();
    for letter in letters {
        *counts.entry(letter.occasion).or_default() += 1;
        decision.records.push(letter.to_write());
    }
    counts
        .into_iter()
        .map(|(occasion, customers)| JournalEvent::Customer(CustomerEvent::LettersWritten { occasion, customers }))
        .collect()
}

/// The first letter to each recipient.
pub(crate) fn draft_first_letters(
    update: &MaintenanceUpdate,
    audience: &AffectedCustomers,
    work: &AnnouncedWork,
    view: &DecisionView,
) -> Vec<CustomerLetter> {
    let letters = audience.recipients().map(|owner| CustomerLetter {
        customer: owner.customer.id.clone(),
        case: work.number,
        number: 0,
        question: 0,
        first_at: view.now,
        occasion: if update.stage.is_under_way() { LetterOccasion::Begun } else { LetterOccasion::Announced },
        update: MaintenanceUpdate { at: view.now, harm: worst_harm(&owner.guests), ..*update },
        guests: owner.guests.clone(),
        silence: owner.rule.silence,
        delivery: LetterDelivery {
            channels_on_node: work.interrupted_channels(view).unwrap_or_default(),
            ..LetterDelivery::default()
        },
    });
    letters.collect()
}

/// The next letter in this correspondence, if one is due.
fn next_due_letter(
    correspondence: &Correspondence,
    update: &MaintenanceUpdate,
    audience: Option<&AffectedCustomers>,
    rules: &CustomerRules,
    work: &AnnouncedWork,
    view: &DecisionView,
) -> Option<CustomerLetter> {
    let last = correspondence.newest;
    // After a letter about an outage, write again only if a new plan affects this customer's guests.
    let concerned =
        audience.is_some_and(|audience| audience.recipients().any(|owner| owner.customer.id == last.customer));
    if last.occasion.is_about_outage() && !(concerned && last.update.stage.is_over()) {
        return None;
    }

    let guests = current_guest_effects(last, update.stage, audience);
    let graver = has_worse_harm(&guests, &last.guests);
    // A customer whose nodes a round has finished is not concerned by a delay or a new date for the other nodes.
    let has_begun = last.update.stage.is_under_way() || last.update.stage.is_over();
    let is_past_their_nodes = has_begun && !graver && work.is_over_for_recipient_of(last);
    let update = &match update.stage {
        _ if !is_past_their_nodes => *update,
        MaintenanceStage::Announced => {
            MaintenanceUpdate { stage: MaintenanceStage::Done, ends: view.now, eta: EtaStatus::OnTime, ..last.update }
        }
        stage if stage.is_under_way() => return None,
        _ => *update,
    };

    let occasion = match (update.stage, last.update.stage) {
        (now, before) if now.is_under_way() && !before.is_under_way() => LetterOccasion::Begun,
        (_, MaintenanceStage::Done | MaintenanceStage::Cancelled)
        | (MaintenanceStage::Postponed, MaintenanceStage::Postponed) => return None,
        (MaintenanceStage::Done, _) => LetterOccasion::Finished,
        (MaintenanceStage::Cancelled, _) => LetterOccasion::Cancelled,
        (MaintenanceStage::Postponed, _) => LetterOccasion::Postponed,
        (MaintenanceStage::Announced, _) if (update.begins, update.ends) != (last.update.begins, last.update.ends) => {
            LetterOccasion::Moved
        }
        _ if graver => LetterOccasion::Changed,
        // The work was postponed only because the clock was ahead, and the clock has since been set back. The answers
        // for this date stay valid.
        (MaintenanceStage::Announced, MaintenanceStage::Postponed) => LetterOccasion::Announced,
        (MaintenanceStage::Announced, _) => due_reminder(correspondence, &guests, rules, work, view)?,
        _ if update.eta != EtaStatus::OnTime && update.ends != last.update.ends => LetterOccasion::Late,
        _ => return None,
    };

    let number = last.number + 1;
    let asks_anew = graver || occasion == LetterOccasion::Moved;
    let harm = worst_harm(&guests);
    let delivery = LetterDelivery {
        channels_on_node: work.interrupted_channels(view).unwrap_or_else(|| last.delivery.channels_on_node.clone()),
        // Carry the bounces over: mail relays block senders who keep writing to dead addresses.
        tries: last.delivery.bounced_attempts().filter(|_| !asks_anew).cloned().collect(),
        ..LetterDelivery::default()
    };
    Some(CustomerLetter {
        number,
        question: if asks_anew { number } else { last.question },
        occasion,
        update: MaintenanceUpdate { at: view.now, harm, ..*update },
        guests,
        silence: work.rule_for_harm(harm, rules).silence,
        delivery,
        ..last.clone()
    })
}

fn current_guest_effects(
    last_letter: &CustomerLetter,
    stage: MaintenanceStage,
    audience: Option<&AffectedCustomers>,
) -> GuestEffects {
    let Some(audience) = audience else { return last_letter.guests.clone() };
    let mut guests = audience.owners.get(&last_letter.customer).map(|owner| owner.guests.clone()).unwrap_or_default();
    let is_under_way = last_letter.update.stage.is_under_way() && stage != MaintenanceStage::Announced;
    for (id, before) in &last_letter.guests {
        let spared = GuestEffect { harm: GuestHarm::Nothing, off_for: None, expected: None, ..before.clone() };
        let now = guests.entry(*id).or_insert(spared);
        // A guest may only seem less affected than in the previous letter: it may have lost its owner's tag, or be off
        // in the middle of its restart. In that case keep the effect that the previous letter stated.
        if now.harm < before.harm && (audience.unowned.contains(id) || is_under_way) {
            *now = before.clone();
        }
    }
    guests
}

/// The occasion for a reminder, if one is due. Customers who have answered get only the last reminder.
///
/// If the work affects a customer less than announced, that is reported only when a reminder is due. Otherwise stopping
/// a guest for an hour would cause letters.
fn due_reminder(
    correspondence: &Correspondence,
    guests: &GuestEffects,
    rules: &CustomerRules,
    work: &AnnouncedWork,
    view: &DecisionView,
) -> Option<LetterOccasion> {
    let last = correspondence.newest;
    let now = view.now;
    let daytime = BusinessHours::for_customer(
        customer_list(view).if_known("the reminder stays due")?.customers.get(&last.customer)?,
        rules,
    );
    if now >= work.planned_start? || !daytime.contains(now) {
        return None;
    }
    if work.planned_start != Some(last.update.begins) {
        // The work has a new date that awaits approval.
        return None;
    }

    let due = |before: &Period| {
        let at = last.update.begins.checked_sub(before.0).into_option().and_then(|at| daytime.latest_reminder_time(at));
        at.is_some_and(|at| time_after(last.update.at, REMINDER_GAP) <= at && at <= now)
    };
    let announce = work.rule_for_harm(last.update.harm, rules).announce;
    let nearest = announce.iter().filter(|before| due(before)).min()?;

    match correspondence.contact_status() {
        _ if has_worse_harm(&last.guests, guests) => Some(LetterOccasion::Changed),
        ContactStatus::Objected | ContactStatus::Queued => None,
        ContactStatus::Answered if announce.iter().min() != Some(nearest) => None,
        _ => Some(LetterOccasion::Reminder),
    }
}
