//! The times in which pitlane was paused during a case.

use super::period_between;
use crate::journal::{CaseEvent, JournalEntry, JournalEvent};
use crate::time::{Period, Time};

/// Counts only the pauses that have ended.
pub fn paused_between<'a>(entries: impl IntoIterator<Item = &'a JournalEntry>, from: Time, until: Time) -> Period {
    let overlaps = entries.into_iter().filter_map(|entry| match entry.what {
        JournalEvent::Case(CaseEvent::PauseEnded { since, .. }) => {
            Some(period_between(since.max(from), entry.at.min(until)).0)
        }
        _ => None,
    });
    Period(overlaps.sum())
}
