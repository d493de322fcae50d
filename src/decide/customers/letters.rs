//! Which customer gets a letter in this turn.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::case::Case;
use pitlane_model::customers::{
    CustomerRules, Daytime, GuestEffect, GuestEffects, Letter, LetterDelivery, Occasion, Standing, Thread,
    worse, worst,
};
use pitlane_model::maintenance::{Eta, Harm, Stage, Update};
use pitlane_model::note::Noted;
use pitlane_model::notice::ChannelName;
use pitlane_model::record::Record as _;
use pitlane_model::state::Decision;
use pitlane_model::time::{Period, after};

use super::audience::{self, Audience};
use crate::preflight::channels_on;
use crate::turn::Turn;
use crate::view::View;

/// A reminder does not follow sooner after another letter.
const REMINDER_GAP: Duration = Duration::from_secs(3600);

/// `audience`: of the approved plan, if this turn has it.
pub fn write(turn: &mut Turn, update: &Update, audience: Option<&Audience>, out: &mut Decision) {
    let (case, view) = (&turn.case, turn.view);
    let Some(rules) = &view.rules.customers else { return };
    let threads = Thread::all(case.id, &view.state.letters, &view.state.answers);
    let mut letters: Vec<Letter> =
        threads.values().filter_map(|thread| next(thread, update, audience, rules, turn)).collect();
    if let Some(audience) = audience.filter(|_| update.stage == Stage::Announced || update.stage.under_way())
    {
        let first = drafts(update, audience, case, view);
        letters.extend(first.into_iter().filter(|letter| !threads.contains_key(&letter.customer)));
    }
    let mut counts: BTreeMap<Occasion, usize> = BTreeMap::new();
    for letter in letters {
        *counts.entry(letter.occasion).or_default() += 1;
        out.records.push(letter.put());
    }
    for (occasion, customers) in counts {
        turn.note(Noted::LettersWritten { occasion, customers });
    }
}

/// The first letter to each recipient.
pub fn drafts(update: &Update, audience: &Audience, case: &Case, view: &View) -> Vec<Letter> {
    let letters = audience.recipients().map(|owner| Letter {
        customer: owner.customer.id.clone(),
        case: case.id,
        number: 0,
        question: 0,
        first_at: view.now,
        occasion: if update.stage.under_way() { Occasion::Begun } else { Occasion::Announced },
        update: Update { at: view.now, harm: worst(&owner.guests), ..*update },
        guests: owner.guests.clone(),
        silence: owner.rule.silence,
        delivery: LetterDelivery {
            aboard: aboard(case, view).unwrap_or_default(),
            ..LetterDelivery::default()
        },
    });
    letters.collect()
}

/// The letter that follows the thread's newest one, if one is due.
fn next(
    thread: &Thread,
    update: &Update,
    audience: Option<&Audience>,
    rules: &CustomerRules,
    turn: &Turn,
) -> Option<Letter> {
    let (last, case, view) = (thread.newest, &turn.case, turn.view);
    // After an outage only a new plan with guests of theirs is news.
    let concerned = audience
        .is_some_and(|audience| audience.recipients().any(|owner| owner.customer.id == last.customer));
    if last.occasion.of_outage() && !(concerned && last.update.stage.over()) {
        return None;
    }
    let guests = guests_now(last, audience);
    let graver = worse(&guests, &last.guests);
    let occasion = match (update.stage, last.update.stage) {
        (now, before) if now.under_way() && !before.under_way() => Occasion::Begun,
        (_, Stage::Done | Stage::Cancelled) | (Stage::Postponed, Stage::Postponed) => return None,
        (Stage::Done, _) => Occasion::Finished,
        (Stage::Cancelled, _) => Occasion::Cancelled,
        (Stage::Postponed, _) => Occasion::Postponed,
        (Stage::Announced, _) if (update.begins, update.ends) != (last.update.begins, last.update.ends) => {
            Occasion::Moved
        }
        _ if graver => Occasion::Changed,
        // It was postponed by clocks that have been set back since. The answers to this date stand.
        (Stage::Announced, Stage::Postponed) => Occasion::Announced,
        (Stage::Announced, _) => reminder(thread, &guests, rules, turn)?,
        _ if update.eta != Eta::OnTime && update.ends != last.update.ends => Occasion::Late,
        _ => return None,
    };
    let (number, asks_anew, harm) = (last.number + 1, graver || occasion == Occasion::Moved, worst(&guests));
    let delivery = LetterDelivery {
        aboard: aboard(case, view).unwrap_or_else(|| last.delivery.aboard.clone()),
        // Relays block senders who keep writing to dead addresses.
        tries: last.delivery.bounced().filter(|_| !asks_anew).cloned().collect(),
        ..LetterDelivery::default()
    };
    Some(Letter {
        number,
        question: if asks_anew { number } else { last.question },
        occasion,
        update: Update { at: view.now, harm, ..*update },
        guests,
        silence: audience::rule(harm, rules, case, view).silence,
        delivery,
        ..last.clone()
    })
}

fn guests_now(last: &Letter, audience: Option<&Audience>) -> GuestEffects {
    let Some(audience) = audience else { return last.guests.clone() };
    let mut guests =
        audience.owners.get(&last.customer).map(|owner| owner.guests.clone()).unwrap_or_default();
    for (id, before) in &last.guests {
        let now =
            guests.entry(*id).or_insert(GuestEffect { harm: Harm::Nothing, off_for: None, ..before.clone() });
        // A guest is not spared because it has lost its tag, or because it is off in the middle of its restart.
        if now.harm < before.harm && (audience.unowned.contains(id) || last.update.stage.under_way()) {
            *now = before.clone();
        }
    }
    guests
}

/// Customers who have answered get only the last one. A lesser effect waits for a reminder's time, so that a guest that is
/// stopped for an hour causes no letters.
fn reminder(thread: &Thread, guests: &GuestEffects, rules: &CustomerRules, turn: &Turn) -> Option<Occasion> {
    let (last, now) = (thread.newest, turn.view.now);
    let daytime = Daytime::of(audience::list(turn.view).ok()?.customers.get(&last.customer)?, rules);
    if now >= turn.case.schedule.awaited()?.begins || !daytime.contains(now) {
        return None;
    }
    let due = |before: &Period| {
        let at = last.update.begins.checked_sub(before.0).ok().and_then(|at| daytime.latest_before(at));
        at.is_some_and(|at| after(last.update.at, REMINDER_GAP) <= at && at <= now)
    };
    let announce = audience::rule(last.update.harm, rules, &turn.case, turn.view).announce;
    let nearest = announce.iter().filter(|before| due(before)).min()?;
    match thread.standing() {
        _ if worse(&last.guests, guests) => Some(Occasion::Changed),
        Standing::Objected | Standing::Queued => None,
        Standing::Answered if announce.iter().min() != Some(nearest) => None,
        _ => Some(Occasion::Reminder),
    }
}

fn aboard(case: &Case, view: &View) -> Option<BTreeSet<ChannelName>> {
    Some(channels_on(&case.node, view).ok()?.into_iter().cloned().collect())
}
