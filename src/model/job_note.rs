//! The notes that the job sheet writes for the technician. The journal stores them as plain text, so their wording must
//! never change. Only this module writes or recognises that wording.

use std::fmt;

const STEP_DONE_PREFIX: &str = "Done: ";
const RIGHT_MACHINE: &str = "Done: it is the right machine";
const PHOTOS_PREFIX: &str = "Photos: ";
const WRONG_MACHINE_PREFIX: &str = "Wrong machine";

/// The meaning of a note's text. `Display` gives the stored text.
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
    pub fn from_stored(text: &'a str) -> Self {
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

    /// Whether the note only records a tick on the job sheet.
    pub fn is_checklist_tick(self) -> bool {
        matches!(self, Self::StepDone { .. } | Self::RightMachine)
    }
}

impl fmt::Display for JobNote<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::StepDone { step } => write!(f, "{STEP_DONE_PREFIX}{step}"),
            Self::RightMachine => f.write_str(RIGHT_MACHINE),
            Self::WrongMachine { details } => write!(f, "{WRONG_MACHINE_PREFIX}: {details}"),
            Self::Photos { names } => write!(f, "{PHOTOS_PREFIX}{names}"),
            Self::FreeText(text) => f.write_str(text),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_job_note_keeps_its_stored_text() {
        for (note, text) in [
            (JobNote::StepDone { step: "Replace the fan" }, "Done: Replace the fan"),
            (JobNote::RightMachine, "Done: it is the right machine"),
            (JobNote::WrongMachine { details: "it is in rack 4" }, "Wrong machine: it is in rack 4"),
            (JobNote::Photos { names: "1.jpg, 2.jpg" }, "Photos: 1.jpg, 2.jpg"),
            (JobNote::FreeText("Done with the left one"), "Done with the left one"),
        ] {
            assert_eq!(note.to_string(), text);
            assert_eq!(JobNote::from_stored(text), note);
        }
    }

    #[test]
    fn a_wrong_machine_is_recognised_without_details() {
        for text in ["Wrong machine", "Wrong machine:", "Wrong machine: "] {
            assert!(matches!(JobNote::from_stored(text), JobNote::WrongMachine { .. }), "{text}");
        }
    }
}
