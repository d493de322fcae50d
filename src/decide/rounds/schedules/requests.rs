//! Applies operators' requests to save and to remove a schedule.

use pitlane_model::ids::Person;
use pitlane_model::rounds::schedule::{SCHEDULES_MAX, SavedSchedule, ScheduleEvent, UpdateSchedule};
use pitlane_model::text::words::format_list;

use super::ScheduleTracker;
use crate::view::DecisionView;

impl ScheduleTracker {
    /// Saves a schedule, in place of a saved one with the same name.
    ///
    /// # Errors
    /// Everything that is wrong with it.
    pub(crate) fn save_schedule(
        &mut self,
        schedule: &UpdateSchedule,
        operator: &Person,
        view: &DecisionView,
    ) -> Result<(), String> {
        let (name, saved) = (schedule.name(), &mut self.ledger.saved);
        ensure_not_configured(name, view)?;
        let with_key = |(key, remedy): (&str, String)| if key.is_empty() { remedy } else { format!("{key}: {remedy}") };
        let mut wrong: Vec<String> = schedule.mistakes_for_saving(view.rules).into_iter().map(with_key).collect();
        if let Ok(cluster) = view.cluster() {
            let file = &schedule.file;
            let named = file.listed_nodes().iter().chain(&file.except).chain(&file.order);
            let unknown: Vec<_> = named.filter(|node| !cluster.nodes.contains_key(*node)).collect();
            if !unknown.is_empty() {
                let members = format_list(cluster.nodes.keys());
                wrong.push(format!("the cluster has no {}; members are {members}", format_list(unknown)));
            }
        }
        if saved.len() >= SCHEDULES_MAX && !saved.contains_key(name) {
            wrong.push(format!("{SCHEDULES_MAX} schedules are saved, which is the most; remove one first"));
        }
        if !wrong.is_empty() {
            return Err(wrong.join(". Also: "));
        }
        saved.insert(name.to_owned(), SavedSchedule { schedule: schedule.clone(), by: operator.clone(), at: view.now });
        let does = format!("{}; {}", schedule.describe_schedule(), schedule.describe_approval());
        self.events.push((name.to_owned(), ScheduleEvent::Saved { by: operator.clone(), does }));
        Ok(())
    }

    /// # Errors
    /// No schedule with that name was saved.
    pub(crate) fn remove_schedule(&mut self, name: &str, operator: &Person, view: &DecisionView) -> Result<(), String> {
        if self.ledger.saved.remove(name).is_none() {
            ensure_not_configured(name, view)?;
            return Err(format!("there is no schedule {name}; pitlane round schedules lists them"));
        }
        self.events.push((name.to_owned(), ScheduleEvent::Removed { by: operator.clone() }));
        Ok(())
    }
}

fn ensure_not_configured(name: &str, view: &DecisionView) -> Result<(), String> {
    match view.rules.rounds.has_configured_schedule(name) {
        true => Err(format!("schedule {name} is in the configuration; change updates.schedules there, and reload")),
        false => Ok(()),
    }
}
