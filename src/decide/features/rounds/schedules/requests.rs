//! Applies operators' requests to save and to remove a schedule, and judges those about its rounds.

use pitlane_model::ids::Person;
use pitlane_model::message::{Message, message};
use pitlane_model::record::Record as _;
use pitlane_model::revision::{LastDecision, SubjectFacts};
use pitlane_model::rounds::Round;
use pitlane_model::rounds::schedule::{SavedSchedule, ScheduleEvent, ScheduleRemoval};
use pitlane_model::rules::rounds::schedule::{SCHEDULES_MAX, UpdateSchedule};
use pitlane_model::time::Time;

use super::ScheduleTracker;
use crate::view::{DecisionView, Reading};

impl ScheduleTracker {
    pub(crate) fn facts_of_schedule(&self, name: &str) -> SubjectFacts {
        self.ledger.facts_of_schedule(name)
    }

    /// Saves a schedule, in place of a saved one with the same name.
    ///
    /// # Errors
    /// Everything that is wrong with it.
    pub(crate) fn save_schedule(
        &mut self,
        schedule: &UpdateSchedule,
        operator: &Person,
        view: &DecisionView,
    ) -> Result<(), Message> {
        let name = schedule.name();
        let saved = &mut self.ledger.saved;
        ensure_not_configured(name, view)?;
        let with_key = |(key, remedy): (&str, String)| if key.is_empty() { remedy } else { format!("{key}: {remedy}") };
        let mut wrong: Vec<String> = schedule.mistakes_for_saving(view.rules).into_iter().map(with_key).collect();
        // If unknown, each round checks the names when it is planned.
        if let Ok(cluster) = view.cluster() {
            wrong.extend(schedule.file.describe_unknown_nodes(cluster.nodes.keys()));
        }
        if saved.len() >= SCHEDULES_MAX && !saved.contains_key(name) {
            wrong.push(format!("{SCHEDULES_MAX} schedules are saved, which is the most; remove one first"));
        }
        if !wrong.is_empty() {
            return Err(wrong.join(". Also: ").into());
        }
        saved.insert(name.to_owned(), SavedSchedule { schedule: schedule.clone(), by: operator.clone(), at: view.now });
        let does = format!("{}; {}", schedule.describe_schedule(), schedule.describe_approval());
        self.events.push((name.to_owned(), ScheduleEvent::Saved { by: operator.clone(), does }));
        Ok(())
    }

    /// # Errors
    /// No schedule with that name was saved.
    pub(crate) fn remove_schedule(
        &mut self,
        name: &str,
        operator: &Person,
        view: &DecisionView,
    ) -> Result<(), Message> {
        if self.ledger.saved.remove(name).is_none() {
            ensure_not_configured(name, view)?;
            return Err(message!("there is no schedule {name}; [pitlane update schedules] lists them"));
        }
        let decision = LastDecision { by: operator.clone(), at: view.now };
        self.ledger.last_removal = Some(ScheduleRemoval { name: name.to_owned(), decision });
        self.events.push((name.to_owned(), ScheduleEvent::Removed { by: operator.clone() }));
        Ok(())
    }

    /// The schedule whose rounds have names like this one. The longest name wins, since names may contain dashes.
    pub(crate) fn find_schedule_of_round_name(&self, round: &str) -> Option<&str> {
        let is_named_after =
            |name: &&str| round.strip_prefix(*name).is_some_and(|rest| rest.is_empty() || rest.starts_with('-'));
        self.ledger.histories.keys().map(String::as_str).filter(is_named_after).max_by_key(|name| name.len())
    }

    /// # Errors
    /// The round belongs to a schedule whose next date is not after `begins`.
    pub(crate) fn ensure_before_next_date(&self, name: &str, begins: Time, view: &DecisionView) -> Result<(), Message> {
        let mut rounds = view.state.round.iter().chain(&view.state.upcoming_rounds);
        let Some(round) = rounds.find(|round| round.has_name_or_key(name)) else { return Ok(()) };
        match self.find_date_after_round(round, view) {
            Some(next) if begins >= next => Err(message!(
                "the schedule's next date is {}; name an earlier time, or skip this date with [pitlane cancel {}]",
                next,
                round.file.round
            )),
            _ => Ok(()),
        }
    }

    /// When the date begins that follows the round's own in its schedule. Closed and skipped dates do not count.
    fn find_date_after_round(&self, round: &Round, view: &DecisionView) -> Option<Time> {
        let name = round.schedule.as_ref()?.name.as_str();
        let schedule = self.ledger.schedules_in_use(&view.rules.rounds).find(|schedule| schedule.name() == name)?;
        let calendar = view
            .rules
            .rounds
            .calendar_for(&schedule.file)
            .if_known("a schedule without its calendar has no dates")
            .flatten()?;
        let history = self.ledger.histories.get(name)?;
        let key = round.key();
        let own_day = history.dates.iter().find(|record| record.round.as_ref() == Some(&key))?.date.day;
        let next = schedule.coming_dates(calendar, Some(history), view.now).find(|date| date.day > own_day)?;
        Some(next.begins)
    }
}

fn ensure_not_configured(name: &str, view: &DecisionView) -> Result<(), Message> {
    if view.rules.rounds.has_configured_schedule(name) {
        Err(message!("schedule {name} is in the configuration; change updates.schedules there, and reload"))
    } else {
        Ok(())
    }
}
