//! The part of a conversation that is stored with its case, because decisions depend on it.

use serde::{Deserialize, Serialize};

use crate::conversation::ProblemKind;
use crate::ids::Person;
use crate::text::sanitize::join_into_one_line;
use crate::time::Time;
use crate::wait::{RepairWait, Wait};

/// The most characters of a message that the case repeats. The journal has the whole text.
const EXCERPT_MAX: usize = 200;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ConversationState {
    /// The number of the newest message or answer.
    pub newest: u32,
    /// The reports on which no operator has decided yet, oldest first.
    pub reports: Vec<OpenMessage>,
    /// The technician's newest ordinary message, until an operator answers or reads it. It holds nothing back.
    pub question: Option<OpenMessage>,
    /// The operator who has stopped the work, until one lets it go on.
    pub stopped_by: Option<Person>,
    /// The number of the newest message that the technician has marked as read.
    pub read_by_technician: u32,
    /// The number of the newest message that an operator has answered or marked as read.
    pub read_by_operator: u32,
    /// `None` before the work order, and for a work order that an earlier version wrote.
    pub link: Option<SheetLink>,
    /// Who last paged the operators with a note, and when.
    pub last_call: Option<(Person, Time)>,
}

/// A technician's message that waits for an operator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenMessage {
    pub number: u32,
    pub report: Option<ProblemKind>,
    /// The beginning of the text, on one line.
    pub excerpt: String,
}

impl OpenMessage {
    pub fn new(number: u32, report: Option<ProblemKind>, text: &str) -> Self {
        let line = join_into_one_line(text);
        let excerpt = match line.char_indices().nth(EXCERPT_MAX) {
            Some((end, _)) => format!("{}…", line[..end].trim_end()),
            None => line,
        };
        Self { number, report, excerpt }
    }
}

/// Identifies the valid link of a job sheet. It is no secret: the link is derived from it and from the service's secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SheetLink {
    /// How often a new link was made.
    pub renewals: u32,
    /// When the link was made. This tells apart cases that have the same number, in two installations or after the
    /// store was restored from a backup.
    pub since: Time,
}

impl ConversationState {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Why the work must not be finished and the node must not be given back, if that is so.
    pub fn hold(&self) -> Option<Wait> {
        self.undecided_report()
            .or_else(|| self.stopped_by.clone().map(|by| Wait::Repair(RepairWait::WorkStopped { by })))
    }

    /// The wait for the oldest report on which no operator has decided.
    pub fn undecided_report(&self) -> Option<Wait> {
        let OpenMessage { number, report, excerpt } = self.reports.first()?;
        Some(RepairWait::ProblemReported { number: *number, problem: (*report)?, text: excerpt.clone() }.into())
    }

    /// What the technician wants an answer to: the oldest open report, or else the newest ordinary message.
    pub fn awaited_text(&self) -> Option<&str> {
        self.reports.first().or(self.question.as_ref()).map(|message| message.excerpt.as_str())
    }
}
