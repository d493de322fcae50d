//! The notes in which earlier versions stored the entries of a job sheet as text. They keep their meaning in old journals.
//! This version stores a [`crate::conversation::ConversationEntry`] instead, and marks its notes as plain text.

use crate::journal::{JournalEvent, PersonEvent};

const STEP_DONE_PREFIX: &str = "Done: ";
const RIGHT_MACHINE: &str = "Done: it is the right machine";
const PHOTOS_PREFIX: &str = "Photos: ";
const WRONG_MACHINE_PREFIX: &str = "Wrong machine";

/// The meaning of a note's text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum JobNote<'a> {
    /// A step of the checklist was ticked.
    StepDone { step: &'a str },
    /// The technician confirmed the machine's identity.
    RightMachine,
    /// The technician is at another machine.
    WrongMachine { details: &'a str },
    /// Photos were uploaded. `names` is a comma-separated list.
    Photos { names: &'a str },
    /// Any other text that a person wrote.
    FreeText(&'a str),
}

impl<'a> JobNote<'a> {
    /// The meaning of a note or a call; `None` for any other event.
    pub fn from_event(event: &'a JournalEvent) -> Option<Self> {
        match event {
            JournalEvent::Person(
                PersonEvent::Remark { text, plain, .. } | PersonEvent::HelpRequested { text, plain, .. },
            ) => Some(if *plain { Self::FreeText(text) } else { Self::from_stored(text) }),
            _ => None,
        }
    }

    fn from_stored(text: &'a str) -> Self {
        if text == RIGHT_MACHINE {
            Self::RightMachine
        } else if let Some(step) = text.strip_prefix(STEP_DONE_PREFIX) {
            Self::StepDone { step }
        } else if let Some(names) = text.strip_prefix(PHOTOS_PREFIX) {
            Self::Photos { names }
        } else if let Some(rest) = text.strip_prefix(WRONG_MACHINE_PREFIX) {
            Self::WrongMachine { details: rest.strip_prefix(": ").unwrap_or(rest) }
        } else {
            Self::FreeText(text)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn released_notes_keep_their_meaning_and_new_ones_are_only_text() {
        for (note, text) in [
            (JobNote::StepDone { step: "Replace the fan" }, "Done: Replace the fan"),
            (JobNote::RightMachine, "Done: it is the right machine"),
            (JobNote::WrongMachine { details: "it is in rack 4" }, "Wrong machine: it is in rack 4"),
            (JobNote::Photos { names: "1.jpg, 2.jpg" }, "Photos: 1.jpg, 2.jpg"),
            (JobNote::FreeText("Done with the left one"), "Done with the left one"),
        ] {
            let stored = serde_json::json!({"noted": "remark", "by": "anna", "text": text});
            let released: JournalEvent = serde_json::from_value(stored.clone()).expect("a released note");
            assert_eq!(JobNote::from_event(&released), Some(note));
            assert_eq!(serde_json::to_value(&released).expect("JSON"), stored);
            let new =
                JournalEvent::Person(PersonEvent::Remark { by: "anna".into(), text: text.to_owned(), plain: true });
            assert_eq!(JobNote::from_event(&new), Some(JobNote::FreeText(text)));
        }
    }

    #[test]
    fn a_wrong_machine_is_recognised_without_details() {
        for text in ["Wrong machine", "Wrong machine:", "Wrong machine: "] {
            assert!(matches!(JobNote::from_stored(text), JobNote::WrongMachine { .. }), "{text}");
        }
    }
}
