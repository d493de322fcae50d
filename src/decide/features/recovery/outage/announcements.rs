//! Writes status page posts and customer letters about an outage whose recovery an operator has begun. They announce
//! the plan's times plus a margin.

use std::collections::BTreeMap;
use std::time::Duration;

use pitlane_model::customers::{
    Correspondence, CustomerLetter, GuestEffect, GuestEffects, LetterDelivery, LetterOccasion,
};
use pitlane_model::harm::GuestHarm;
use pitlane_model::ids::{CaseId, CustomerId};
use pitlane_model::journal::{CustomerEvent, JournalEntry, JournalEvent};
use pitlane_model::record::Record as _;
use pitlane_model::recovery::{DataState, GuestRestore, Outage, RecoveryLosses, RestoreMethod, RestoreProgress};
use pitlane_model::rules::AutomationMode;
use pitlane_model::rules::customers::NoAnswerRule;
use pitlane_model::state::TurnDecision;
use pitlane_model::status_page::maintenance::{EtaStatus, MaintenanceChange, MaintenanceStage, MaintenanceUpdate};
use pitlane_model::status_page::{ID_BYTES, Impact, Progress, Sentence, StatusPost};
use pitlane_model::time::{Time, time_after};
use sha2::{Digest as _, Sha256};

use crate::features::recovery::notices::has_skipped_guest_down;
use crate::features::recovery::plan::{
    RecoveryFacts, RecoveryForecast, forecast_recovery, is_incident_shared, is_waiting_for_backups,
};
use crate::rules::node_off::{ensure_no_former_node_runs_guest, may_run_recovery_commands};
use crate::rules::own_guest::channels_hosted_on_node;
use crate::view::{DecisionView, Reading};

/// The margin that is added to an estimated end. While the end is unknown, it is the time until the next message
/// instead. It doubles with each message, up to 16 hours.
const MARGIN: Duration = Duration::from_secs(15 * 60);
/// A customer whose guests are expected back within this time gets no update before the one that was promised. The
/// message that the recovery is over would follow it at once.
const NEARLY_RECOVERED: Duration = Duration::from_secs(5 * 60);

pub(crate) fn announce_outage(
    outage: &mut Outage,
    earlier_outages: &[Outage],
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let view = facts.view;
    if !outage.response.was_begun() || !view.rules.public || view.rules.mode == AutomationMode::Observe {
        return;
    }

    let recovery_times = recovery_forecast_for_customers(outage, earlier_outages, facts);
    if !outage.guests_still_down().any(|restore| is_waiting_for_backups(restore, outage, facts)) {
        post_status_update(outage, &recovery_times, facts, decision);
    }

    // Letters need a list of customers, and are stored with a case.
    let (Some(_), Some(case)) = (&view.rules.customers, outage.case) else { return };
    let mut owners = BTreeMap::<_, Vec<_>>::new();
    for restore in outage.guests_that_ran() {
        restore.recovery_info.owner.iter().for_each(|owner| owners.entry(owner).or_default().push(restore));
    }
    owners.retain(|_, restores| !restores.iter().any(|restore| is_waiting_for_backups(restore, outage, facts)));

    let correspondences = Correspondence::group_by_customer(case, &view.state.letters, &[]);
    let mut counts = BTreeMap::new();
    for (customer, restores) in owners {
        if let Some(letter) = next_outage_letter(
            (customer, case),
            correspondences.get(customer),
            outage,
            &restores,
            &recovery_times,
            view,
        ) {
            *counts.entry(letter.occasion).or_default() += 1;
            decision.records.push(letter.to_write());
        }
    }

    let written = counts
        .into_iter()
        .map(|(occasion, customers)| JournalEvent::Customer(CustomerEvent::LettersWritten { occasion, customers }));
    decision.notes.extend(written.map(|what| JournalEntry { at: view.now, case: Some(case), what }));
}

/// Returns the forecast that may be announced to customers. It omits waiting guests whose recovery commands may not be
/// run yet, and those that the outage no longer affects.
pub(crate) fn recovery_forecast_for_customers(
    outage: &Outage,
    earlier_outages: &[Outage],
    facts: &RecoveryFacts,
) -> RecoveryForecast {
    let mut recovery_times = forecast_recovery(outage, earlier_outages, facts.view.now, facts);
    let cleared = may_run_recovery_commands(outage, facts.view);
    for restore in outage.lines.iter().filter(|restore| restore.progress == RestoreProgress::Waiting) {
        let cleared =
            cleared && ensure_no_former_node_runs_guest(restore.recovery_info.guest, &outage.node, facts.view).is_ok();
        if !outage.affects_guest(&restore.recovery_info) || !(cleared || restore.restore_plan.way == RestoreMethod::Ha)
        {
            recovery_times.remove(&restore.recovery_info.guest);
        }
    }
    recovery_times
}

fn time_when_all_guests_recovered<'a>(
    restores: impl Iterator<Item = &'a GuestRestore>,
    recovery_times: &RecoveryForecast,
) -> Option<Time> {
    restores
        .filter(|restore| restore.progress.is_open())
        .try_fold(Time::MIN, |last, restore| Some(last.max(*recovery_times.get(&restore.recovery_info.guest)?)))
}

/// Returns a new end time to announce, or `None` if the last of the `announcements` is still correct.
fn new_end_time_to_announce(
    announcements: &[(EtaStatus, Time)],
    estimate: Option<Time>,
    now: Time,
) -> Option<(EtaStatus, Time)> {
    let holds = announcements
        .last()
        .is_some_and(|(eta, by)| now < *by && estimate.is_none_or(|at| *eta != EtaStatus::Unknown && at <= *by));
    let alike = announcements.iter().filter(|(eta, _)| (*eta == EtaStatus::Unknown) == estimate.is_none()).count();
    let eta = match estimate {
        None => EtaStatus::Unknown,
        Some(_) if alike == 0 => EtaStatus::OnTime,
        Some(_) => EtaStatus::Late,
    };
    (!holds).then(|| (eta, time_after(estimate.unwrap_or(now), MARGIN * (1 << alike.min(6)))))
}

/// Whether an outage that is over needs another post after the incident's `posts`, which are sorted oldest first.
fn needs_final_post(outage: &Outage, posts: &[&StatusPost], must_stay_open: bool, view: &DecisionView) -> bool {
    let has_just_ended = outage.guests_settled_at == Some(view.now);
    let Some(last) = posts.last() else { return has_just_ended };
    if must_stay_open {
        // An operator decides whether the incident ends. This post withdraws pitlane's estimate and its next update.
        return last.is_open() && last.next_by_pitlane;
    }
    // Later, pitlane resolves only an incident that it has left open, not one that an operator has reopened.
    let has_withdrawn = posts.iter().any(|post| post.by.is_none() && !post.next_by_pitlane);
    let was_left_open =
        (has_withdrawn || outage.skipped_guests().next().is_some()) && posts.iter().all(|post| post.is_open());
    last.is_open() && (has_just_ended || was_left_open)
}

/// Posts an update to the status page. The title, services and next update time that an operator entered are kept, and
/// an incident that an operator resolved stays resolved.
fn post_status_update(
    outage: &mut Outage,
    recovery_times: &RecoveryForecast,
    facts: &RecoveryFacts,
    decision: &mut TurnDecision,
) {
    let view = facts.view;
    let now = view.now;
    let incident = status_post_id(outage, 0);
    let mut posts: Vec<&StatusPost> = view.seen.posts.iter().filter(|post| post.incident == incident).collect();
    posts.sort_by_key(|post| post.order);
    let last_post = posts.last().copied();

    // An operator has resolved the incident, and pitlane does not open it again.
    if last_post.is_some_and(|last| !last.is_open() && last.by.is_some()) {
        return;
    }

    // Over means that all guests are recovered or skipped. The node may still be down.
    let is_over = outage.guests_settled_at.is_some();
    let must_stay_open = has_skipped_guest_down(outage, view) || is_incident_shared(outage, facts);
    let is_resolved = is_over && !must_stay_open;

    let (eta, ends) = if is_over {
        if !needs_final_post(outage, &posts, must_stay_open, view) {
            return;
        }
        (EtaStatus::Unknown, now)
    } else {
        let estimate = estimate_end_of_outage(outage, recovery_times);
        let Some(new_end) = new_end_time_to_announce(&outage.published_estimates, estimate, now) else { return };
        new_end
    };

    let (say, revised_end) = match (outage.published_estimates.last(), eta) {
        _ if is_resolved => (Some(Sentence::Resolved), None),
        (None, _) => (Some(Sentence::Found), None),
        (Some((EtaStatus::Unknown, _)), EtaStatus::Unknown) => (Some(Sentence::NoNews), None),
        (Some(_), eta) => (None, Some(eta)),
    };

    let (next, next_by_pitlane) = match next_update_promised_by_person(last_post, now) {
        _ if is_resolved => (None, false),
        Some(promised) => (Some(promised), false),
        None if is_over => (None, false),
        // When `ends` has come, `new_end_time_to_announce` asks for another post.
        None => (Some(ends), true),
    };

    let post = StatusPost {
        id: status_post_id(outage, outage.published_estimates.len()),
        at: now,
        began: Some(outage.since),
        order: last_post.map_or(now, |last| now.max(time_after(last.order, Duration::from_millis(1)))),
        title: last_post.and_then(|last| last.title.clone()),
        progress: if is_resolved { Progress::Resolved } else { Progress::Identified },
        impact: last_post.map_or(Impact::Partial, |last| last.impact),
        services: match last_post {
            Some(last) => last.services.clone(),
            None => Vec::from_iter(view.rules.recovery.service.clone()),
        },
        say,
        revised_end,
        text: String::new(),
        ends: (eta != EtaStatus::Unknown).then_some(ends),
        next,
        next_by_pitlane,
        lead: None,
        corrects: None,
        by: None,
        incident,
    };
    outage.published_estimates.push((eta, ends));
    decision.records.push(post.to_write());
}

/// The ID of the outage's first post is also that of its incident.
fn status_post_id(outage: &Outage, number: usize) -> String {
    let key = outage.key();
    hex::encode(&Sha256::digest(format!("{key}/{number}"))[..ID_BYTES])
}

fn estimate_end_of_outage(outage: &Outage, recovery_times: &RecoveryForecast) -> Option<Time> {
    // With no guest down, the outage is open because one may run twice, and nobody knows for how long.
    let has_guest_down = outage.guests_still_down().next().is_some();
    if has_guest_down { time_when_all_guests_recovered(outage.guests_still_down(), recovery_times) } else { None }
}

/// `None` also if that time has passed.
fn next_update_promised_by_person(last_post: Option<&StatusPost>, now: Time) -> Option<Time> {
    let last_post = last_post?;
    let promised = last_post.next?;
    if last_post.next_by_pitlane || promised <= now {
        return None;
    }
    Some(promised)
}

fn next_outage_letter(
    (customer, case): (&CustomerId, CaseId),
    correspondence: Option<&Correspondence>,
    outage: &Outage,
    restores: &[&GuestRestore],
    recovery_times: &RecoveryForecast,
    view: &DecisionView,
) -> Option<CustomerLetter> {
    let mut earlier_letters: Vec<&CustomerLetter> = Vec::new();
    if let Some(correspondence) = correspondence {
        earlier_letters.clone_from(&correspondence.letters);
        earlier_letters.retain(|letter| letter.occasion.is_about_outage() && letter.update.begins == outage.since);
    }
    let is_first_letter = earlier_letters.is_empty();

    // A customer who got no letter during the outage gets none after the turn in which it ended.
    if is_first_letter && outage.guests_settled_at.is_some_and(|at| at != view.now) {
        return None;
    }

    let (occasion, stage, (eta, ends)) = if let Some(ended_at) = time_when_all_restores_ended(restores) {
        if earlier_letters.last().is_some_and(|last| has_announced_end(last, restores)) {
            return None;
        }
        (LetterOccasion::Recovered, MaintenanceStage::Done, (EtaStatus::OnTime, ended_at))
    } else {
        // Without news, no letter is sent.
        let expected_end = end_time_if_there_is_news(&earlier_letters, restores, recovery_times, view.now)?;
        let occasion = if is_first_letter { LetterOccasion::Outage } else { LetterOccasion::OutageUpdate };
        (occasion, MaintenanceStage::Working, expected_end)
    };

    // Letters are numbered across the whole correspondence, which may have begun before the outage.
    let newest = correspondence.map(|correspondence| correspondence.newest);
    let number = newest.map_or(0, |newest| newest.number + 1);
    let question = match newest {
        Some(newest) if !is_first_letter => newest.question,
        _ => number,
    };

    Some(CustomerLetter {
        customer: customer.clone(),
        case,
        number,
        question,
        first_at: newest.map_or(view.now, |newest| newest.first_at),
        occasion,
        update: MaintenanceUpdate {
            at: view.now,
            change: MaintenanceChange::Stage,
            stage,
            begins: outage.since,
            ends,
            eta,
            harm: GuestHarm::Off,
            emergency: true,
            rolling: false,
        },
        guests: guest_effects(restores),
        silence: NoAnswerRule::GoOn,
        delivery: LetterDelivery {
            channels_on_node: channels_hosted_on_node(&outage.node, view)
                .if_known("the letter is still sent")
                .into_iter()
                .flatten()
                .cloned()
                .collect(),
            tries: newest.iter().flat_map(|newest| newest.delivery.bounced_attempts()).cloned().collect(),
            ..LetterDelivery::default()
        },
    })
}

/// `None` while one of them is open.
fn time_when_all_restores_ended(restores: &[&GuestRestore]) -> Option<Time> {
    let mut latest = Time::MIN;
    for restore in restores {
        latest = latest.max(restore.progress.ended_at()?);
    }
    Some(latest)
}

/// The end time for a letter about guests that are still down. `None` if the `earlier_letters` have said everything.
fn end_time_if_there_is_news(
    earlier_letters: &[&CustomerLetter],
    restores: &[&GuestRestore],
    recovery_times: &RecoveryForecast,
    now: Time,
) -> Option<(EtaStatus, Time)> {
    let announced: Vec<_> = earlier_letters.iter().map(|letter| (letter.update.eta, letter.update.ends)).collect();
    let estimate = time_when_all_guests_recovered(restores.iter().copied(), recovery_times);

    let is_nearly_over =
        announced.last().is_some_and(|(_, promised)| is_end_imminent(restores, estimate, *promised, now));
    if !is_nearly_over && let Some(new_end) = new_end_time_to_announce(&announced, estimate, now) {
        return Some(new_end);
    }

    // News of lost data is sent even if the expected end has not changed.
    if has_unannounced_loss(restores, earlier_letters.last()) {
        return announced.last().copied();
    }
    None
}

/// Whether the letter reports the end of the recovery, and is still right about which guests are back and what
/// they have lost.
fn has_announced_end(letter: &CustomerLetter, restores: &[&GuestRestore]) -> bool {
    letter.occasion == LetterOccasion::Recovered
        && !has_unannounced_loss(restores, Some(&letter))
        && restores.iter().all(|restore| {
            let told = letter.guests.get(&restore.recovery_info.guest);
            told.is_some_and(|told| (told.harm == GuestHarm::Nothing) == restore.recovered_at().is_some())
        })
}

/// Whether the guests already run and only await confirmation, or are expected back shortly and before the `promised`
/// time of the last letter.
fn is_end_imminent(restores: &[&GuestRestore], estimate: Option<Time>, promised: Time, now: Time) -> bool {
    restores.iter().all(|restore| !restore.progress.is_open() || restore.progress.running_since().is_some())
        || (now < promised && estimate.is_some_and(|at| at <= promised.min(time_after(now, NEARLY_RECOVERED))))
}

/// Whether a guest loses more than the last letter said.
fn has_unannounced_loss(restores: &[&GuestRestore], last_letter: Option<&&CustomerLetter>) -> bool {
    let no_losses = RecoveryLosses::default();
    restores.iter().any(|restore| {
        let told = last_letter.and_then(|letter| letter.guests.get(&restore.recovery_info.guest));
        // The owner of a guest that the letter did not name expects no loss.
        let told_data = told.and_then(|told| told.data).unwrap_or(DataState::Whole);
        let told_losses = told.map_or(&no_losses, |told| &told.losses);
        is_data_older_than_told(restore, told_data) || has_further_lost_disk(&restore.recovery_losses(), told_losses)
    })
}

fn is_data_older_than_told(restore: &GuestRestore, told: DataState) -> bool {
    match (told, restore.data_state_after_recovery()) {
        (DataState::AsOf(told_at), DataState::AsOf(at)) => at < told_at,
        (DataState::Whole | DataState::Unknown, DataState::AsOf(_)) => true,
        // Until the guest is back, its plan may only be missing for a moment.
        (DataState::Whole | DataState::AsOf(_), DataState::Unknown) => restore.recovered_at().is_some(),
        (DataState::Unknown, DataState::Unknown) | (_, DataState::Whole) => false,
    }
}

fn has_further_lost_disk(losses: &RecoveryLosses, told: &RecoveryLosses) -> bool {
    let was_called_intact =
        |key: &String| told.unattached_disks.contains(key) && !losses.unattached_disks.contains(key);
    losses.disks.iter().any(|disk| !told.disks.contains(disk) || was_called_intact(&disk.key))
        || losses.changed_disks.iter().any(|key| !told.changed_disks.contains(key))
}

fn guest_effects(restores: &[&GuestRestore]) -> GuestEffects {
    let effect = |restore: &GuestRestore| {
        let harm = if restore.recovered_at().is_some() { GuestHarm::Nothing } else { GuestHarm::Off };
        GuestEffect {
            name: restore.recovery_info.name.clone(),
            harm,
            off_for: None,
            expected: None,
            data: Some(restore.data_state_after_recovery()),
            losses: restore.recovery_losses(),
            is_unconfirmed: restore.is_recovery_unconfirmed(),
            failed_at: restore.joined_at,
        }
    };
    restores.iter().map(|restore| (restore.recovery_info.guest, effect(restore))).collect()
}
