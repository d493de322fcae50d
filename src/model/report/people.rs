//! What people gave as the reason of a case, and what they wrote about its work.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::LINES_MAX;
use crate::api::conversation::ConversationMessage;
use crate::job_note::JobNote;
use crate::journal::{CaseEvent, JournalEntry, JournalEvent, PersonEvent, RecoveryEvent, RepairEvent};
use crate::text::sanitize::join_into_one_line;
use crate::text::words;
use crate::time::Time;

/// What a person wrote about the work.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct WrittenNote {
    pub at: Time,
    pub text: String,
    /// The author; empty in a report from a service that names none.
    #[serde(default)]
    pub by: String,
}

/// The failed parts (`fan FAN3 and fan FAN4`), or the reason that the operator gave.
pub(super) fn describe_case_reason(entries: &[JournalEntry]) -> String {
    let mut faults = BTreeSet::new();
    for entry in entries {
        match &entry.what {
            JournalEvent::Case(CaseEvent::PersonOpened { reason, .. }) if !reason.trim().is_empty() => {
                return join_into_one_line(reason);
            }
            JournalEvent::Recovery(RecoveryEvent::RecoveryBegun { cause, .. }) => return join_into_one_line(cause),
            JournalEvent::Case(CaseEvent::AlarmOpened { fault, .. } | CaseEvent::FaultJoined { fault }) => {
                faults.insert(join_into_one_line(&format!("{} {}", fault.class, fault.component)).trim().to_owned());
            }
            _ => {}
        }
    }
    if faults.is_empty() { "maintenance".to_owned() } else { words::format_list(faults) }
}

/// The notes that people wrote, without the automatic ones for job sheet steps and photos.
pub(super) fn written_notes(entries: &[JournalEntry]) -> Vec<WrittenNote> {
    let author_and_text = |entry: &JournalEntry| match &entry.what {
        JournalEvent::Repair(RepairEvent::ClaimedDone { by, note }) if !note.trim().is_empty() => {
            Some((by.to_string(), note.clone()))
        }
        JournalEvent::Person(PersonEvent::Remark { by, text, .. } | PersonEvent::HelpRequested { by, text, .. }) => {
            match JobNote::from_event(&entry.what)? {
                JobNote::StepDone { .. } | JobNote::RightMachine | JobNote::Photos { .. } => None,
                JobNote::WrongMachine { .. } | JobNote::FreeText(_) => Some((by.to_string(), text.clone())),
            }
        }
        JournalEvent::Person(PersonEvent::Conversation { by, .. }) => {
            let message = ConversationMessage::from_event(entry.at, &entry.what)?;
            let text = match message.report {
                Some(problem) => format!("{}{}", problem.label(), words::format_reason_as_suffix(&message.text)),
                None => message.text,
            };
            (!text.is_empty()).then(|| (by.to_string(), text))
        }
        _ => None,
    };
    entries
        .iter()
        .filter_map(|entry| author_and_text(entry).map(|(by, text)| WrittenNote { at: entry.at, text, by }))
        .take(LINES_MAX)
        .collect()
}
