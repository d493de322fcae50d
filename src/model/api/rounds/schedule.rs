//! A schedule as operators see it: its rule, its next dates and its last result.

use serde::{Deserialize, Serialize, Serializer};

use crate::calendar::{Calendar, CalendarDate, LocalMoment};
use crate::ids::{CalendarName, Person};
use crate::message::{Message, ToMessage, display_as_message, message};
use crate::record::Record as _;
use crate::rounds::Round;
use crate::rounds::schedule::{DateOutcome, DateRecord, SavedSchedule, ScheduleHistory, ScheduleLedger, has_result};
use crate::rules::Rules;
use crate::rules::rounds::schedule::{ScheduleDate, UpdateSchedule};
use crate::text::sanitize::join_into_one_line;
use crate::text::words::{capitalize_first, format_reason_as_suffix};
use crate::time::{Period, Time, format_in_days};

const DATES_SHOWN: usize = 3;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ScheduleView {
    pub name: String,
    /// The rule in words, such as `on the second Tuesday of every month`.
    pub rule: String,
    pub window: Option<CalendarName>,
    pub source: ScheduleSource,
    /// Who last saved it, unless it is from the configuration.
    pub saved_by: Option<Person>,
    pub plan_ahead: Period,
    /// The next three dates. A schedule with `reboot_due` has one only while a reboot is overdue.
    pub next_dates: Vec<ComingDate>,
    pub last: Option<LastDate>,
    /// How many dates were missed in all.
    pub missed_dates: u64,
    /// What keeps it from running as it is written, each with a remedy.
    pub mistakes: Vec<Message>,
    /// What else keeps it from running by itself, each with a remedy.
    #[serde(default)]
    pub notes: Vec<String>,
    /// Its keys, in the form in which it can be saved again.
    #[serde(serialize_with = "serialize_with_soak_filled_in")]
    pub schedule: UpdateSchedule,
}

/// JSON always has the key `soak`, whereas a form that is filled from the view must leave an unset one empty.
fn serialize_with_soak_filled_in<S: Serializer>(schedule: &UpdateSchedule, serializer: S) -> Result<S::Ok, S::Error> {
    UpdateSchedule { file: schedule.file.with_soak_filled_in(), ..schedule.clone() }.serialize(serializer)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ScheduleSource {
    /// It can only be changed in the configuration file.
    Configuration,
    /// It was saved in the web UI or through the API.
    Saved,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ComingDate {
    pub day: CalendarDate,
    pub begins: LocalMoment,
    /// When the plan is, or was, made and sent.
    pub plan_sent: LocalMoment,
    /// The ID of its rolling update, once that exists.
    pub round: Option<String>,
    /// Why it has no rolling update although its plan is due.
    pub blocked_by: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct LastDate {
    /// The day that the schedule names.
    pub day: CalendarDate,
    /// When the work has really ended, if there was any.
    pub ended_at: Option<Time>,
    pub outcome: DateOutcome,
    /// The result in words, such as `finished: 6 of 6 nodes done`.
    pub text: String,
    /// The ID of its rolling update, if it had one.
    pub round: Option<String>,
}

impl ScheduleView {
    /// The views of all schedules, those of the configuration first. `rounds` are the unfinished ones.
    pub fn list_schedules(rules: &Rules, ledger: &ScheduleLedger, rounds: &[&Round], now: Time) -> Vec<Self> {
        let configured = rules.rounds.schedules.iter().map(|schedule| (schedule, None));
        let saved = ledger.saved.values().map(|saved| (&saved.schedule, Some(saved)));
        configured
            .chain(saved)
            .map(|(schedule, saved)| build_view(schedule, saved, rules, ledger, rounds, now))
            .collect()
    }
}

fn build_view(
    schedule: &UpdateSchedule,
    saved: Option<&SavedSchedule>,
    rules: &Rules,
    ledger: &ScheduleLedger,
    rounds: &[&Round],
    now: Time,
) -> ScheduleView {
    let name = schedule.name();
    let is_hidden = saved.is_some() && rules.rounds.has_configured_schedule(name);
    let history = ledger.histories.get(name).filter(|_| !is_hidden);
    let calendar = rules.rounds.calendar_for(&schedule.file).ok().flatten().filter(|_| !is_hidden);
    let mistakes = match saved {
        Some(_) => schedule.mistakes_for_saving(rules),
        None => schedule.mistakes_with_remedies(&rules.rounds),
    };
    let mut mistakes: Vec<Message> = mistakes.into_iter().map(|(_, text)| text.into()).collect();
    if is_hidden {
        mistakes.push(message!(
            "the configuration has a schedule of the same name, which is used; [pitlane update schedule remove {name}] \
             removes this one"
        ));
    }
    let dates = calendar.map(|calendar| {
        let coming = schedule.coming_dates(calendar, history, now).take(DATES_SHOWN);
        let mut dates: Vec<ComingDate> =
            coming.map(|date| describe_coming_date(schedule, calendar, date, history, rounds)).collect();
        // A date that a person has moved can lie before that of an earlier day.
        dates.sort_by_key(|date| date.begins.at);
        dates
    });
    let last = history.and_then(|history| history.dates.iter().rfind(|record| has_result(record, now)));
    ScheduleView {
        name: name.to_owned(),
        rule: schedule.describe_rule(),
        window: schedule.file.when.clone(),
        source: if saved.is_some() { ScheduleSource::Saved } else { ScheduleSource::Configuration },
        saved_by: saved.map(|saved| saved.by.clone()),
        plan_ahead: schedule.effective_plan_ahead(),
        next_dates: dates.unwrap_or_default(),
        last: last.map(describe_last_date),
        missed_dates: history.map_or(0, |history| history.missed),
        mistakes,
        notes: if is_hidden { Vec::new() } else { schedule.notes_with_remedies(rules) },
        schedule: schedule.clone(),
    }
}

fn describe_coming_date(
    schedule: &UpdateSchedule,
    calendar: &Calendar,
    date: ScheduleDate,
    history: Option<&ScheduleHistory>,
    rounds: &[&Round],
) -> ComingDate {
    let record = history.and_then(|history| history.record_of_day(date.day));
    let key = record.and_then(|record| record.round.clone());
    let round = rounds.iter().find(|round| Some(round.key()) == key);
    // A person may have given the round another date.
    let begins = round.and_then(|round| round.date.as_ref()).map_or(date.begins, |date| date.begins);
    ComingDate {
        day: date.day,
        begins: calendar.local_moment(begins),
        plan_sent: calendar.local_moment(round.map_or(schedule.planning_time(&date), |round| round.started_at)),
        round: key,
        blocked_by: record.filter(|record| record.outcome.is_awaiting_round()).map(|record| record.detail.clone()),
    }
}

fn describe_last_date(record: &DateRecord) -> LastDate {
    let word = match record.outcome {
        DateOutcome::Delayed | DateOutcome::Blocked => "not planned",
        DateOutcome::NoWindow => "left out",
        DateOutcome::Started => "not over yet",
        DateOutcome::Finished => "finished",
        DateOutcome::Skipped => "skipped",
        DateOutcome::Stopped => "stopped",
        DateOutcome::Refused => "refused",
        DateOutcome::Missed => "missed",
    };
    let text = format!("{word}{}", format_reason_as_suffix(&record.detail));
    let ended_at = matches!(record.outcome, DateOutcome::Finished | DateOutcome::Stopped).then_some(record.since);
    LastDate { day: record.date.day, ended_at, outcome: record.outcome, text, round: record.round.clone() }
}

/// Formats the schedule for the terminal.
impl ToMessage for ScheduleView {
    fn to_message(&self) -> Message {
        let mut out = Message::new();
        let source = self
            .saved_by
            .as_ref()
            .map(|by| message!(" (saved by {})", join_into_one_line(&by.to_string())))
            .unwrap_or_default();
        out.push(message!("Schedule {}: {}{}.\n", self.name, self.schedule.describe_schedule(), source));
        self.notes.iter().for_each(|text| out.push(message!("  Note: {}.\n", join_into_one_line(text))));
        for ComingDate { begins, plan_sent, round, blocked_by, .. } in &self.next_dates {
            match (round, blocked_by) {
                (Some(round), _) => out.push(message!("  {begins}, planned as {round}\n")),
                (None, Some(why)) => {
                    out.push(message!("  {begins}, not planned yet: {:stored}\n", join_into_one_line(why)))
                }
                (None, None) => out.push(message!("  {begins}, plan from {plan_sent}\n")),
            }
        }
        if self.next_dates.is_empty() && self.mistakes.is_empty() {
            match self.schedule.every {
                Some(_) => out.push(message!("  No date: the calendar is closed on all its coming days.\n")),
                None => out.push(message!(
                    "  No date until a reboot is overdue; then the first window after {}.\n",
                    format_in_days(self.plan_ahead)
                )),
            }
        }
        out.push(message!("  {}.\n", capitalize_first(&self.schedule.describe_approval())));
        if let Some(LastDate { day, ended_at, text, round, .. }) = &self.last {
            let day = ended_at.map_or_else(|| message!("{day}"), Message::from);
            let round = round.as_ref().map(|round| message!(" ([pitlane update report {round}])")).unwrap_or_default();
            out.push(message!("  Last: {day}, {:stored}{round}.\n", join_into_one_line(text)));
        }
        self.mistakes.iter().for_each(|text| out.push(message!("  Problem: {}.\n", text.to_one_line())));
        out
    }
}

display_as_message!(ScheduleView);
