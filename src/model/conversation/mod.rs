//! The conversation on a case between the technician and the operators, and the other entries of a job sheet.
//!
//! People send a [`ConversationAction`]. The turn that accepts it writes a [`ConversationEntry`] into the journal, and
//! keeps what decisions need in the case's [`ConversationState`]. [`ConversationView`] reads both for the front ends.
//!
//! [`ConversationState`]: crate::case::ConversationState
//! [`ConversationView`]: crate::api::conversation::ConversationView

mod entry;

use std::fmt;
use std::str::FromStr;

pub use entry::ConversationEntry;
use serde::{Deserialize, Serialize};

/// The name under which the journal records whoever uses a job sheet.
pub const SHEET_USER: &str = "technician at the machine";

/// What a technician or an operator does in a case's conversation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "do")]
pub enum ConversationAction {
    /// The technician writes to the operators. With `report`, the work stops until an operator decides.
    Say {
        #[serde(default)]
        text: String,
        #[serde(default)]
        report: Option<ProblemKind>,
        /// The names of photos that are already stored with the case.
        #[serde(default)]
        photos: Vec<String>,
    },
    /// The technician records what was done so far, and expects no answer.
    LogWork { text: String },
    /// An operator writes to the technician. Only `then` stops or releases the work; the text never does.
    Answer {
        #[serde(default)]
        text: String,
        #[serde(default)]
        then: Option<WorkDecision>,
        /// The number of the newest message that the operator has seen. Later reports stay open.
        #[serde(default)]
        seen: Option<u32>,
    },
    /// One side has read the other side's messages up to this number.
    Read { side: ConversationSide, up_to: u32 },
    /// The technician ticks a step of the checklist.
    Tick { step: String },
    /// The technician has compared the machine's serial number. `typed` is what a wrong machine's label says.
    CheckSerial {
        right: bool,
        #[serde(default)]
        typed: String,
    },
    /// Gives the job sheet a new link, and ends the old one.
    NewLink,
}

impl ConversationAction {
    /// Whether the action is an operator's. All others are the technician's.
    pub fn is_by_operator(&self) -> bool {
        matches!(self, Self::Answer { .. } | Self::NewLink | Self::Read { side: ConversationSide::Operator, .. })
    }

    /// The free text that the action carries.
    pub fn free_text(&self) -> &str {
        match self {
            Self::Say { text, .. } | Self::LogWork { text } | Self::Answer { text, .. } => text,
            Self::Tick { step } => step,
            Self::CheckSerial { typed, .. } => typed,
            Self::Read { .. } | Self::NewLink => "",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ConversationSide {
    Technician,
    Operator,
}

/// A problem that a technician reports, and that only an operator can resolve.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ProblemKind {
    MoreDamage,
    CannotFinish,
    WrongMachine,
}

impl ProblemKind {
    pub const ALL: [Self; 3] = [Self::MoreDamage, Self::CannotFinish, Self::WrongMachine];

    /// The name in forms, in JSON and on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::MoreDamage => "more-damage",
            Self::CannotFinish => "cannot-finish",
            Self::WrongMachine => "wrong-machine",
        }
    }

    /// The label of a message that reports this problem.
    pub fn label(self) -> &'static str {
        match self {
            Self::MoreDamage => "More damage",
            Self::CannotFinish => "Cannot finish",
            Self::WrongMachine => "Wrong machine",
        }
    }
}

impl FromStr for ProblemKind {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = Self::ALL.into_iter().find(|kind| kind.name() == text);
        known.ok_or_else(|| format!("{text:?} is no kind of report; write more-damage, cannot-finish or wrong-machine"))
    }
}

/// Completes the sentence "The technician reports …".
impl fmt::Display for ProblemKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::MoreDamage => "more damage",
            Self::CannotFinish => "that the work cannot be finished",
            Self::WrongMachine => "a wrong machine",
        })
    }
}

/// What an operator decides with an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum WorkDecision {
    /// The work stays stopped, and the node is not given back.
    Stop,
    /// The work may go on.
    GoOn,
}
