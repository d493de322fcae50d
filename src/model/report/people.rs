//! What people gave as the reason of a case, and what they wrote about its work.

use std::collections::BTreeSet;

use super::{LINES_MAX, TimelineEntry};
use crate::job_note::JobNote;
use crate::journal::{JournalEntry, JournalEvent};
use crate::text::sanitize::join_into_one_line;
use crate::text::words;

/// The failed parts (`fan FAN3 and fan FAN4`), or the reason that the operator gave.
pub(super) fn describe_case_reason(entries: &[JournalEntry]) -> String {
    let mut faults = BTreeSet::new();
    for entry in entries {
        match &entry.what {
            JournalEvent::PersonOpened { reason, .. } if !reason.trim().is_empty() => {
                return join_into_one_line(reason);
            }
            JournalEvent::RecoveryBegun { cause, .. } => return join_into_one_line(cause),
            JournalEvent::AlarmOpened { fault, .. } | JournalEvent::FaultJoined { fault } => {
                faults.insert(join_into_one_line(&format!("{} {}", fault.class, fault.component)).trim().to_owned());
            }
            _ => {}
        }
    }
    if faults.is_empty() { "maintenance".to_owned() } else { words::format_list(faults) }
}

/// The notes that people wrote, without the automatic ones for job sheet steps and photos.
pub(super) fn written_notes(entries: &[JournalEntry]) -> Vec<TimelineEntry> {
    let text = |entry: &JournalEntry| match &entry.what {
        JournalEvent::ClaimedDone { note: entry, .. } if !entry.trim().is_empty() => Some(entry.clone()),
        JournalEvent::Remark { text, .. } | JournalEvent::HelpRequested { text, .. } => {
            match JobNote::from_stored(text) {
                JobNote::StepDone { .. } | JobNote::RightMachine | JobNote::Photos { .. } => None,
                JobNote::WrongMachine { .. } | JobNote::FreeText(_) => Some(text.clone()),
            }
        }
        _ => None,
    };
    entries
        .iter()
        .filter_map(|entry| Some(TimelineEntry { at: entry.at, text: text(entry)? }))
        .take(LINES_MAX)
        .collect()
}
