//! The journal entries of a conversation and of a job sheet, and their sentences.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::{ConversationSide, ProblemKind, WorkDecision};
use crate::ids::Person;
use crate::text::words::format_count;

/// What the journal records of a conversation. Messages and answers are numbered together, from 1.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum ConversationEntry {
    /// From the technician to the operators.
    Message {
        number: u32,
        text: String,
        report: Option<ProblemKind>,
        photos: Vec<String>,
        /// Whether the operators get a notice. They get none while an earlier one is unanswered.
        notifies: bool,
    },
    WorkLogged {
        text: String,
    },
    /// From an operator to the technician. `seen` is the newest message that it answers.
    Answer {
        number: u32,
        text: String,
        then: Option<WorkDecision>,
        seen: u32,
    },
    Read {
        side: ConversationSide,
        up_to: u32,
    },
    StepTicked {
        step: String,
    },
    SerialChecked {
        right: bool,
        typed: String,
    },
    LinkReplaced,
    /// The work was reported as done, and a report or an operator has stopped it since.
    DoneWithdrawn,
}

impl ConversationEntry {
    pub(crate) fn write_sentence(&self, by: &Person, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quoted = |text: &str| if text.is_empty() { ".".to_owned() } else { format!(": {text}") };
        match self {
            Self::Message { text, report, photos, .. } => {
                let attached = format_count(photos.len(), "photo");
                match report {
                    Some(problem) if photos.is_empty() => write!(f, "{by} reports {problem}")?,
                    Some(problem) => write!(f, "{by} reports {problem}, with {attached}")?,
                    None if photos.is_empty() => write!(f, "{by} writes")?,
                    None => write!(f, "{by} sends {attached}")?,
                }
                f.write_str(&quoted(text))
            }
            Self::WorkLogged { text } => write!(f, "{by} notes: {text}"),
            Self::Answer { text, then, .. } => {
                let verb = match then {
                    None => "writes to the technician",
                    Some(WorkDecision::Stop) => "stops the work",
                    Some(WorkDecision::GoOn) => "lets the work go on",
                };
                write!(f, "{by} {verb}{}", quoted(text))
            }
            Self::Read { up_to, .. } => write!(f, "{by} has read the messages up to number {up_to}."),
            Self::StepTicked { step } => write!(f, "{by} ticks a step: {step}"),
            Self::SerialChecked { right: true, .. } => write!(f, "{by} confirms that it is the right server."),
            Self::SerialChecked { typed, .. } => {
                write!(f, "{by} is at another server: its serial ends with {typed:?}.")
            }
            Self::LinkReplaced => write!(f, "{by} makes a new link for the job sheet; the old one ends."),
            Self::DoneWithdrawn => f.write_str("The work no longer counts as done: the technician has the node."),
        }
    }
}
