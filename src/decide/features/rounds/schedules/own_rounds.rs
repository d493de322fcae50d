//! Keeps a schedule's rounds in line with it, and takes their results into the ledger.

use pitlane_model::case::CaseCancellation;
use pitlane_model::ids::Person;
use pitlane_model::journal::UpdateEvent;
use pitlane_model::record::Record as _;
use pitlane_model::rounds::schedule::{DateOutcome, DateRecord, ScheduleEvent, ScheduleLedger};
use pitlane_model::rounds::{Round, RoundEnding, RoundEvent, RoundPlanState, RoundPreparation};
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::rules::rounds::schedule::{ScheduleDate, UpdateSchedule};
use pitlane_model::text::words::{format_count, format_reason_as_suffix};

use super::ScheduleTracker;
use crate::features::rounds::planning::draft_round;
use crate::features::rounds::round_turn::RoundContext;
use crate::features::rounds::standing_approval::withdraw_if_narrowed;
use crate::view::Reading;

impl ScheduleTracker {
    /// A round always follows its schedule's standing approval. Until its first node begins, it also follows the keys
    /// and the date.
    pub(super) fn align_round_with_schedule(&mut self, context: &mut RoundContext, schedules: &[UpdateSchedule]) {
        let round_name = context.round_name();
        let Some(origin) = &mut context.round.schedule else { return };
        let name = origin.name.clone();
        let by = origin.acting_person();
        let schedule = schedules.iter().find(|schedule| schedule.name() == name);
        let approval = schedule.and_then(|schedule| schedule.standing_approval.as_ref());
        let mut earlier_approval = None;
        if origin.standing_approval.as_ref() != approval {
            earlier_approval = std::mem::replace(&mut origin.standing_approval, approval.cloned());
            let event = ScheduleEvent::StandingApprovalChanged { round: round_name, is_withdrawn: approval.is_none() };
            self.events.push((name.clone(), event));
        }
        if !context.round.has_begun() && !context.round.status.is_stopping() {
            self.follow_keys_and_date(context, schedule, name, by);
        }
        if let Some(earlier) = earlier_approval.filter(|_| !context.round.status.is_stopping()) {
            withdraw_if_narrowed(context, &earlier);
        }
    }

    /// `schedule` is `None` if the schedule `name` was removed.
    fn follow_keys_and_date(
        &mut self,
        context: &mut RoundContext,
        schedule: Option<&UpdateSchedule>,
        name: String,
        by: Person,
    ) {
        let Some(schedule) = schedule else { return cancel_round(context, by, "the schedule was removed") };
        let Some(history) = self.ledger.histories.get_mut(&name) else { return };
        let key = Some(context.round.key());
        let Some(record) = history.dates.iter_mut().find(|record| record.round == key) else { return };

        // A schedule has either fixed days (`every`) or `reboot_due`. A date of the one kind does not fit the other.
        let aligned = if schedule.every.is_some() == history.every.is_some() {
            follow_date(context, schedule, record, &by)
        } else {
            Err("the schedule has another rule".to_owned())
        };

        let file = schedule.round_file_for_day(record.date.day);
        match aligned.and_then(|()| follow_changed_keys(context, file)) {
            Ok(false) => {}
            Ok(true) => self.events.push((name, ScheduleEvent::RoundChanged { round: context.round_name() })),
            Err(why) => {
                // Nobody skipped this date, so it gets a round again if it comes back.
                history.dates.retain(|record| record.round != key);
                cancel_round(context, by, &why);
            }
        }
    }
}

/// Moves the round if its window's hours have changed. A date that a person gave it stays.
///
/// # Errors
/// The round's day is not a date of the schedule.
fn follow_date(
    context: &mut RoundContext,
    schedule: &UpdateSchedule,
    record: &mut DateRecord,
    by: &Person,
) -> Result<(), String> {
    let day = record.date.day;
    let now = context.view.now;
    if schedule.every.as_ref().is_some_and(|rule| !rule.includes_day(day.0)) {
        return Err(format!("{day} is not one of the schedule's days"));
    }

    let calendar = context
        .view
        .rules
        .rounds
        .calendar_for(&schedule.file)
        .if_known("a schedule without its calendar has no dates")
        .flatten();
    let calendar = calendar.ok_or("the schedule's calendar is not in the configuration")?;

    let Some(own) = context.round.date.as_mut().filter(|own| own.begins == record.date.begins) else { return Ok(()) };
    let date = schedule.date_on_day(calendar, day.0);
    if !date.has_window {
        return Err(date.explain_missing_window(calendar));
    }

    // A window that has been extended into the past does not start the round before its announced time.
    let begins = if date.begins <= now { date.begins.max(own.begins.min(date.begin_by)) } else { date.begins };
    let is_moved = own.begins != begins;
    own.begins = begins;
    own.begin_by = date.begin_by;
    record.date = ScheduleDate { begins, ..date };
    if is_moved {
        context.note_event(RoundEvent::Rescheduled { by: by.clone(), begins });
    }
    Ok(())
}

/// Gives the round the schedule's keys if they differ, and returns whether it did. The round then needs a new plan and a
/// new approval.
///
/// # Errors
/// No round can be drafted with these keys.
fn follow_changed_keys(context: &mut RoundContext, file: RoundFile) -> Result<bool, String> {
    let view = context.view;
    let round = &mut context.round;
    // No round can be drafted while the cluster is unreadable. That must not cancel this one, so a later turn tries.
    if round.file == file || view.cluster().is_err() {
        return Ok(false);
    }
    if round.current_case(&view.state.cases).is_some() {
        // This withdraws the open case. The keys are taken over once it is closed.
        context.has_outdated_keys = true;
        return Ok(false);
    }

    let mut nodes = draft_round(&file, round.by.clone(), view.state, view.seen, view.rules)?.nodes;
    for entry in &mut nodes {
        // What an operator skipped stays skipped.
        if let Some(earlier) = round.node_mut(&entry.node) {
            entry.state = earlier.state.clone();
            entry.cases = earlier.cases.clone();
        }
    }

    round.file = file;
    round.nodes = nodes;
    round.plan = RoundPlanState::Planning;
    round.preparation = RoundPreparation::default();
    if let Some(date) = &mut round.date {
        date.is_reached = false;
    }
    Ok(true)
}

fn cancel_round(context: &mut RoundContext, by: Person, reason: &str) {
    let reason = reason.to_owned();
    context.round.status.request_stop(CaseCancellation {
        by: by.clone(),
        at: context.view.now,
        reason: reason.clone(),
    });
    context.record_event(UpdateEvent::RoundStops { round: context.round_name(), by, reason });
}

pub(super) fn record_result_if_ended(ledger: &mut ScheduleLedger, round: &Round) {
    let (Some(origin), Some(end)) = (&round.schedule, round.status.round_end()) else { return };
    let Some(history) = ledger.histories.get_mut(&origin.name) else { return };
    let key = Some(round.key());
    let Some(record) = history.dates.iter_mut().find(|record| record.round == key) else { return };

    let done = round.completion_times().len();
    let progress = format!("{done} of {} done", format_count(round.nodes.len(), "node"));
    (record.outcome, record.detail) = match (end.how, round.status.stop_request()) {
        (RoundEnding::Stopped, Some(stop)) if !round.has_begun() => {
            (DateOutcome::Skipped, format!("{} stopped it{}", stop.by, format_reason_as_suffix(&stop.reason)))
        }
        (RoundEnding::Stopped, _) => (DateOutcome::Stopped, progress),
        (RoundEnding::Finished, _) if round.has_kept_back_packages() => {
            (DateOutcome::Finished, format!("{progress}; apt kept packages back"))
        }
        (RoundEnding::Finished, _) if round.has_nothing_to_do() => {
            (DateOutcome::Finished, "there was nothing to do".to_owned())
        }
        (RoundEnding::Finished, _) => (DateOutcome::Finished, progress),
        (RoundEnding::Refused, _) => (DateOutcome::Refused, String::new()),
        (RoundEnding::Missed, _) => (DateOutcome::Missed, "no node began in its window".to_owned()),
    };
    record.since = end.at;

    history.missed += u64::from(end.how == RoundEnding::Missed);
    let rebooted = round.nodes.iter().filter_map(|entry| Some((entry.node.clone(), entry.result.rebooted_at?)));
    history.rebooted.extend(rebooted);
}
