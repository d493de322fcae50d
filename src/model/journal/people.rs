//! Journal events: the notes and requests of operators and technicians.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::conversation::ConversationEntry;
use crate::ids::Person;
use crate::text::words::format_reason_as_suffix;

/// A journal event about the notes and requests of operators and technicians.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PersonEvent {
    Remark {
        by: Person,
        text: String,
        /// Whether the text is only text. It is false for the notes of earlier versions: see [`crate::job_note`].
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        plain: bool,
    },
    /// Somebody at the machine needs an answer.
    #[serde(rename = "calls")]
    HelpRequested {
        by: Person,
        text: String,
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        plain: bool,
        /// The same person has paged the operators a moment ago, so this call pages nobody.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        repeated: bool,
    },
    Conversation {
        by: Person,
        entry: ConversationEntry,
    },
    Refused {
        by: Person,
        why: String,
    },
    Paused {
        by: Person,
        reason: String,
    },
    Resumed {
        by: Person,
    },
}

impl fmt::Display for PersonEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Remark { by, text, .. } => write!(f, "{by} notes: {text}"),
            Self::Conversation { by, entry } => entry.write_sentence(by, f),
            Self::HelpRequested { by, text, .. } => write!(f, "{by} asks for an operator: {text}"),
            Self::Refused { by, why } => write!(f, "A request by {by} is refused: {why}."),
            Self::Paused { by, reason } => {
                write!(f, "{by} pauses pitlane{}. Nothing new is started.", format_reason_as_suffix(reason))
            }
            Self::Resumed { by } => write!(f, "{by} resumes pitlane."),
        }
    }
}
