//! The guests that stood still, in a case or in an outage that had none.

use serde::{Deserialize, Serialize};

use super::CaseReport;
use crate::ids::{CaseId, GuestId, NodeName};
use crate::journal::{JournalEntry, JournalEvent, RecoveryEvent};
use crate::recovery::GuestOutcome;
use crate::text::sanitize::sanitize_name;
use crate::time::Time;

/// A guest that stood still for a second or more.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InterruptedGuest {
    pub guest: GuestId,
    pub name: String,
    /// `None` if an outage has stopped it, and it was not recovered.
    pub secs: Option<u64>,
    /// It was found down, and nobody saw it stop.
    pub is_lower_bound: bool,
    pub by_outage: bool,
}

/// An outage whose guests came back before anybody began a recovery, as after a reboot at night.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutageWithoutCase {
    pub node: NodeName,
    /// `None` in the entries of older releases.
    pub since: Option<Time>,
    pub ended_at: Time,
    /// The longest interruption first.
    pub interrupted: Vec<InterruptedGuest>,
}

/// One row of a period's table of guests.
pub struct InterruptionRow<'a> {
    pub at: Option<Time>,
    pub node: &'a NodeName,
    pub case: Option<CaseId>,
    pub guest: &'a InterruptedGuest,
}

impl InterruptedGuest {
    fn from_outcome(outcome: &GuestOutcome) -> Self {
        Self {
            guest: outcome.guest,
            name: sanitize_name(&outcome.name),
            secs: outcome.down.map(|down| down.0.as_secs()),
            is_lower_bound: false,
            by_outage: true,
        }
    }

    pub fn describe_secs(&self) -> String {
        match self.secs {
            None => "not recovered".to_owned(),
            Some(secs) if self.is_lower_bound => format!("at least {secs}"),
            Some(secs) => secs.to_string(),
        }
    }

    pub fn describe_cause(&self) -> &'static str {
        if self.by_outage { "outage" } else { "maintenance" }
    }
}

pub(super) fn list_interrupted_guests(report: &CaseReport) -> Vec<InterruptedGuest> {
    let mut all: Vec<InterruptedGuest> = report.recovered.iter().map(InterruptedGuest::from_outcome).collect();
    for one in report.interrupted_guests() {
        // Without a drain, only the failback adds to what the outage has counted.
        let downtime = if report.is_outage_only() { one.restarting.0 } else { one.total_downtime() };
        all.extend((!downtime.is_zero()).then(|| InterruptedGuest {
            guest: one.guest,
            name: one.name.clone(),
            secs: Some(downtime.as_secs()),
            is_lower_bound: one.was_found_down,
            by_outage: false,
        }));
    }
    sort_longest_first(all)
}

fn sort_longest_first(mut guests: Vec<InterruptedGuest>) -> Vec<InterruptedGuest> {
    guests.sort_by_key(|one| std::cmp::Reverse(one.secs.unwrap_or(u64::MAX)));
    guests
}

/// The newest first. If an outage has ended more than once, its last end counts, and that one may have a case.
pub(super) fn list_outages_without_case(entries: &[JournalEntry]) -> Vec<OutageWithoutCase> {
    let mut seen = Vec::new();
    let mut outages = Vec::new();
    for entry in entries.iter().rev() {
        let JournalEvent::Recovery(RecoveryEvent::OutageOver { node, guests }) = &entry.what else { continue };
        let since = guests.iter().filter_map(|outcome| outcome.down_since).min();
        if since.is_some() && seen.contains(&(node, since)) {
            continue;
        }

        seen.push((node, since));
        if entry.case.is_none() {
            let interrupted = sort_longest_first(guests.iter().map(InterruptedGuest::from_outcome).collect());
            outages.push(OutageWithoutCase { node: node.clone(), since, ended_at: entry.at, interrupted });
        }
    }
    outages
}
