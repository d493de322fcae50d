//! Chooses the date of a schedule with `reboot_due`.

use pitlane_model::ids::NodeName;
use pitlane_model::rounds::schedule::{DateOutcome, ScheduleEvent};
use pitlane_model::rules::rounds::schedule::ScheduleDate;
use pitlane_model::time::{Period, Time, age_at};

use super::due_dates::ScheduleTurn;
use crate::view::DecisionView;

/// The shortest pause after a date that left a reboot due, for example because a person skipped it.
const RETRY_AFTER_MIN: Period = Period::hours(7 * 24);
/// A reboot that did not help will hardly help the next time. It is still tried again some day, since the node may have
/// been fixed meanwhile.
const RETRY_USELESS_REBOOT_AFTER: Period = Period::hours(90 * 24);
/// A reboot that is first seen to be due this soon after an attempt is the same one. Its age may be unknown, and the
/// nodes are read only once an hour.
const SAME_REBOOT_WITHIN: Period = Period::hours(2);

impl ScheduleTurn<'_> {
    /// The date whose round is due, if any. Reports a chosen date that has passed without one.
    pub(super) fn find_date_for_reboots(&mut self, due_for: Period, view: &DecisionView) -> Option<ScheduleDate> {
        let due = view.state.patches.reboots_due(self.now);
        let overdue = due.filter(|(node, due)| self.is_reboot_overdue(node, due.since, due_for));
        let nodes: Vec<NodeName> = overdue.map(|(node, _)| node.clone()).collect();

        let is_delayed = |outcome| matches!(outcome, DateOutcome::Delayed | DateOutcome::Blocked);
        if let Some(chosen) = self.history.dates.iter().find(|record| is_delayed(record.outcome)) {
            let date = self.schedule.date_on_day(self.calendar, chosen.date.day.0);
            if date.has_window && date.begin_by <= self.now {
                self.report_missed_dates(&[date]);
                return None;
            }
            if date.has_window && !nodes.is_empty() {
                return Some(date);
            }
            self.history.dates.retain(|record| record.date.day != date.day);
        }

        // A running round may be about to reboot these nodes.
        let has_round = view
            .state
            .upcoming_rounds
            .iter()
            .filter_map(|round| round.schedule.as_ref())
            .any(|origin| origin.name == self.schedule.name());
        if nodes.is_empty() || has_round || view.state.round.is_some() {
            return None;
        }

        let date = self.schedule.first_date_with_notice(self.calendar, self.now)?;
        // That day has had its round or its result, and a date gets only one.
        if self.history.record_of_day(date.day).is_some() {
            return None;
        }
        self.events.push(ScheduleEvent::RebootOverdue { nodes, day: date.day });
        Some(date)
    }

    fn is_reboot_overdue(&self, node: &NodeName, due_since: Time, due_for: Period) -> bool {
        let is_resting_after = |attempt: Time, pause: Period| {
            age_at(due_since, attempt) <= SAME_REBOOT_WITHIN.0 && age_at(self.now, attempt) < pause.0
        };
        let last_date = self.history.dates.iter().rfind(|record| !record.outcome.is_awaiting_round());
        let last_attempt = last_date.map(|record| record.date.begins.max(record.since));
        self.schedule.file.includes_node(node)
            && age_at(self.now, due_since) >= due_for.0
            && !last_attempt.is_some_and(|at| is_resting_after(at, due_for.max(RETRY_AFTER_MIN)))
            && !self.history.rebooted.get(node).is_some_and(|at| is_resting_after(*at, RETRY_USELESS_REBOOT_AFTER))
    }
}
