//! Conversions between journal entries and the records that the journal tells about.

use super::{JournalEntry, RecoveryEvent};
use crate::status_page::StatusWithdrawal;
use crate::time::Time;
use crate::timeline::TimelineEntry;

impl From<&JournalEntry> for TimelineEntry {
    fn from(entry: &JournalEntry) -> Self {
        Self { at: entry.at, text: entry.what.to_string() }
    }
}

impl StatusWithdrawal {
    pub fn to_journal_entry(&self, now: Time) -> JournalEntry {
        let Self { id, incident, by, reason, .. } = self.clone();
        JournalEntry { at: now, case: None, what: RecoveryEvent::StatusWithdrawn { id, incident, by, reason }.into() }
    }
}
