//! The figures and the main events of an outage, for its report and for the list of reports.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::recovery::{guest_outcomes, outage_period};
use super::{CaseReport, LINES_MAX};
use crate::journal::{CaseEvent, JournalEntry, JournalEvent, RecoveryEvent};
use crate::recovery::{ExecutionEvent, FailbackEvent};
use crate::text::words::{capitalize_first, format_count};
use crate::time::{Period, Time, time_after};
use crate::timeline::TimelineEntry;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutageSummary {
    pub since: Time,
    /// The guests that ran at the failure.
    pub stopped: usize,
    /// The guests that were left out, and have not run since.
    pub not_back: usize,
    /// Of the guests that are back; `None` until the outage has ended, and if none is back.
    pub longest_downtime: Option<Period>,
}

impl CaseReport {
    /// `None` if the case had no outage.
    pub fn summarize_outage(&self) -> Option<OutageSummary> {
        // A guest that was down twice has two outcomes, of which the last is its present state.
        let downtimes: BTreeMap<_, _> = self.recovered.iter().map(|outcome| (outcome.guest, outcome.down)).collect();
        self.outage.map(|outage| OutageSummary {
            since: outage.since,
            stopped: self.guests.aboard_when_it_died,
            not_back: downtimes.values().filter(|down| down.is_none()).count(),
            longest_downtime: self.recovered.iter().filter_map(|outcome| outcome.down).max(),
        })
    }
}

enum Milestone {
    Other(String),
    GuestBack(String),
    GuestMovedBack(String),
}

/// The main events, oldest first. Guests that return one after the other share an entry, with the time of the last.
pub(super) fn collect_outage_milestones(entries: &[JournalEntry]) -> Vec<TimelineEntry> {
    let Some(outage) = outage_period(entries) else { return Vec::new() };
    let mut milestones: Vec<(Time, Milestone)> =
        entries.iter().filter_map(|entry| Some((entry.at, to_milestone(&entry.what)?))).collect();
    milestones.push((outage.since, Milestone::Other("The node fails.".to_owned())));
    // HA brings guests back before the case opens, so the case's journal has no entry for them.
    for outcome in guest_outcomes(entries) {
        if let Some(down) = outcome.down {
            let at = time_after(outcome.down_since.unwrap_or(outage.since), down.0);
            milestones.push((at, Milestone::GuestBack(outcome.name)));
        }
    }
    milestones.sort_by_key(|(at, _)| *at);
    let are_alike = |(_, first): &(Time, Milestone), (_, second): &(Time, Milestone)| {
        matches!(
            (first, second),
            (Milestone::GuestBack(_), Milestone::GuestBack(_))
                | (Milestone::GuestMovedBack(_), Milestone::GuestMovedBack(_))
        )
    };
    milestones.chunk_by(are_alike).filter_map(describe_alike).take(LINES_MAX).collect()
}

fn describe_alike(alike: &[(Time, Milestone)]) -> Option<TimelineEntry> {
    let (at, last) = alike.last()?;
    let guests = format_count(alike.len(), "guest");
    let text = match (last, alike.len()) {
        (Milestone::Other(text), _) => text.clone(),
        (Milestone::GuestBack(name), 1) => format!("{name} is back."),
        (Milestone::GuestBack(_), _) => format!("{guests} are back."),
        (Milestone::GuestMovedBack(name), 1) => format!("{name} has moved back."),
        (Milestone::GuestMovedBack(_), _) => format!("{guests} have moved back."),
    };
    Some(TimelineEntry { at: *at, text })
}

fn to_milestone(event: &JournalEvent) -> Option<Milestone> {
    let event = match event {
        JournalEvent::Recovery(event) => event,
        JournalEvent::Case(CaseEvent::Closed { ending, .. }) => {
            return Some(Milestone::Other(format!("{}.", capitalize_first(&ending.to_string()))));
        }
        _ => return None,
    };
    let text = match event {
        RecoveryEvent::Failback { progress: FailbackEvent::Moved { name, .. }, .. } => {
            return Some(Milestone::GuestMovedBack(name.clone()));
        }
        RecoveryEvent::GuestsProvedOff { node, .. } => format!("{node} is known to be off."),
        RecoveryEvent::RecoveryExecution { progress: ExecutionEvent::Approved { by, .. }, .. } => {
            format!("{by} approves the plan.")
        }
        RecoveryEvent::OutageCauseGone { node } => format!("{node} works again."),
        RecoveryEvent::RecoveryBegun { .. }
        | RecoveryEvent::RestoreMarked { .. }
        | RecoveryEvent::RejoinedWithoutReboot { .. }
        | RecoveryEvent::RecoveryExecution { progress: ExecutionEvent::Failed { .. }, .. } => event.to_string(),
        _ => return None,
    };
    Some(Milestone::Other(text))
}
