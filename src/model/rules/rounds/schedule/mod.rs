//! Schedules: rolling updates that recur on certain days, or when a reboot has been due for long. A schedule only
//! creates a round with a date; everything after that is the round's own business.

mod dates;
mod day_rule;
mod keys;
mod mistakes;
mod notes;
#[cfg(test)]
mod tests;

pub use dates::ScheduleDate;
pub use day_rule::DayRule;
pub use mistakes::{SCHEDULES_MAX, validate_schedule_name};

use super::{RoundFile, StandingApproval};
use crate::calendar::CalendarDate;
use crate::text::words::format_list;
use crate::time::{Period, format_in_days};

/// A rolling update that recurs. Exactly one of `every` and `reboot_due` is set in a valid one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpdateSchedule {
    pub every: Option<DayRule>,
    pub reboot_due: Option<Period>,
    /// As written; [`Self::effective_plan_ahead`] applies the default.
    pub plan_ahead: Option<Period>,
    pub standing_approval: Option<StandingApproval>,
    /// What each of its rounds does. `round` holds the schedule's name, and `when` its window.
    pub file: RoundFile,
}

impl UpdateSchedule {
    pub fn name(&self) -> &str {
        &self.file.round
    }

    /// How long before its date a round is created. The defaults leave working days to read the plan, and keep a weekly
    /// plan from being made before the previous week's round is over.
    pub fn effective_plan_ahead(&self) -> Period {
        let is_monthly = self.every.as_ref().is_some_and(|rule| !rule.is_weekly());
        self.plan_ahead.unwrap_or(Period::hours(if is_monthly { 7 * 24 } else { 2 * 24 }))
    }

    /// The file of the round for one day.
    pub fn round_file_for_day(&self, day: CalendarDate) -> RoundFile {
        RoundFile { round: format!("{}-{day}", self.name()), ..self.file.clone() }
    }

    /// Such as `on the second Tuesday of every month`, or `when a reboot has been due for 14 days`.
    pub fn describe_rule(&self) -> String {
        match (&self.every, self.reboot_due) {
            (Some(rule), _) => rule.describe_days(),
            (None, Some(due_for)) => format!("when a reboot has been due for {}", format_in_days(due_for)),
            (None, None) => "never".to_owned(),
        }
    }

    /// Who approves the plans, such as `the standing approval covers packages and kernel, without downtime`.
    pub fn describe_approval(&self) -> String {
        let Some(StandingApproval { changes, downtime }) = &self.standing_approval else {
            return "a person approves each plan".to_owned();
        };
        let downtime = if downtime.is_empty() {
            "without downtime".to_owned()
        } else {
            format!("with downtime by {}", format_list(downtime.iter().map(|kind| kind.name())))
        };
        format!("the standing approval covers {}, {downtime}", format_list(changes.iter().map(|kind| kind.name())))
    }

    /// Such as `upgrade every Tuesday, in the window nights`.
    pub fn describe_schedule(&self) -> String {
        let window = self.file.when.as_ref().map(|name| format!(", in the window {name}")).unwrap_or_default();
        format!("{} {}{window}", self.file.describe_work(), self.describe_rule())
    }
}
