//! What the journal records about schedules.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::calendar::CalendarDate;
use crate::ids::{NodeName, Person};
use crate::text::words::format_list;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "is")]
pub enum ScheduleEvent {
    /// `does` describes the schedule and its standing approval.
    Saved {
        by: Person,
        does: String,
    },
    Removed {
        by: Person,
    },
    /// These nodes make a schedule with `reboot_due` choose a date.
    RebootOverdue {
        nodes: Vec<NodeName>,
        day: CalendarDate,
    },
    /// The round for a day cannot be created.
    Blocked {
        day: CalendarDate,
        why: String,
    },
    NoWindow {
        day: CalendarDate,
        why: String,
    },
    /// The windows of these days closed without a round.
    Missed {
        days: Vec<CalendarDate>,
        why: String,
    },
    /// No date can be computed.
    Unusable {
        why: String,
    },
    /// A round got the schedule's changed keys, and is planned again.
    RoundChanged {
        round: String,
    },
    /// A round got the schedule's changed standing approval, or lost it.
    StandingApprovalChanged {
        round: String,
        is_withdrawn: bool,
    },
}

impl ScheduleEvent {
    pub(crate) fn write_sentence(&self, schedule: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Saved { by, does } => write!(f, "{by} saves schedule {schedule}: {does}."),
            Self::Removed { by } => write!(f, "{by} removes schedule {schedule}."),
            Self::RebootOverdue { nodes, day } => {
                write!(f, "Schedule {schedule} chooses {day} for the overdue reboot of {}.", format_list(nodes))
            }
            Self::Blocked { day, why } => {
                write!(f, "Schedule {schedule} cannot plan its rolling update for {day}: {why}.")
            }
            Self::NoWindow { day, why } => write!(f, "Schedule {schedule} leaves out {day}: {why}."),
            Self::Missed { days, why } => write!(f, "Schedule {schedule} missed {}: {why}.", format_list(days)),
            Self::Unusable { why } => write!(f, "Schedule {schedule} has no dates: {why}."),
            Self::RoundChanged { round } => {
                write!(f, "Schedule {schedule} has changed, so rolling update {round} is planned again.")
            }
            Self::StandingApprovalChanged { round, is_withdrawn: true } => {
                write!(f, "Rolling update {round} loses the standing approval of schedule {schedule}.")
            }
            Self::StandingApprovalChanged { round, is_withdrawn: false } => {
                write!(f, "Rolling update {round} gets the changed standing approval of schedule {schedule}.")
            }
        }
    }
}
