//! A conversation as the pages, the API and the command line show it. Operators' notes are no part of it.

use serde::{Deserialize, Serialize};

use super::views::JournalLine;
use crate::case::Case;
use crate::conversation::{ConversationEntry, ConversationSide, ProblemKind, SHEET_USER, WorkDecision};
use crate::ids::{CaseId, NodeName, Person};
use crate::job_note::JobNote;
use crate::journal::{DiskEvent, JournalEvent, PersonEvent, RepairEvent};
use crate::time::Time;
use crate::wait::Wait;

/// The size limit of an uploaded photo.
pub const PHOTO_BYTES_MAX: usize = 20 << 20;

/// The response of `GET /api/v1/cases/ID/conversation`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ConversationView {
    pub case: CaseId,
    pub node: NodeName,
    /// Oldest first.
    pub messages: Vec<ConversationMessage>,
    /// The number of the newest message, which an answer passes as `seen`.
    pub newest: u32,
    /// Why the work is stopped, if it is.
    pub hold: Option<Wait>,
    /// The names of all photos of the case.
    pub photos: Vec<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConversationMessage {
    /// `None` for a note that expects no answer, and for whatever earlier versions stored.
    pub number: Option<u32>,
    pub at: Time,
    pub by: Person,
    pub side: ConversationSide,
    pub text: String,
    pub photos: Vec<String>,
    pub report: Option<ProblemKind>,
    pub then: Option<WorkDecision>,
    /// When the other side read it.
    pub read_at: Option<Time>,
    /// Whether it waits for an operator.
    pub open: bool,
}

/// The response to the upload of a photo.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredPhoto {
    pub photo: String,
}

impl ConversationView {
    pub fn new(case: &Case, journal: &[JournalLine], photos: Vec<String>) -> Self {
        let mut messages: Vec<ConversationMessage> = Vec::new();
        let mut released_call = None;
        for line in journal {
            let event = &line.note.what;
            if let Some((reader, up_to)) = read_mark(event) {
                let unread = messages.iter_mut().filter(|message| message.side != reader && message.read_at.is_none());
                for message in unread.filter(|message| message.number.is_some_and(|number| number <= up_to)) {
                    message.read_at = Some(line.at);
                }
            }
            if ends_released_call(event) {
                released_call = None;
            }
            if let Some(message) = ConversationMessage::from_event(line.at, event) {
                if matches!(event, JournalEvent::Person(PersonEvent::HelpRequested { .. })) {
                    released_call = Some(messages.len());
                }
                messages.push(message);
            }
        }
        let state = &case.conversation;
        let is_open = |number: u32| state.reports.iter().chain(&state.question).any(|open| open.number == number);
        for (index, message) in messages.iter_mut().enumerate() {
            message.open = case.is_open() && (message.number.is_some_and(is_open) || released_call == Some(index));
        }
        let hold = state.hold().filter(|_| case.is_open());
        Self { case: case.id, node: case.node.clone(), messages, newest: state.newest, hold, photos }
    }

    /// The messages that wait for an operator, oldest first. Reports come before all others, because they stop the work.
    pub fn open_messages(&self) -> impl DoubleEndedIterator<Item = &ConversationMessage> {
        let open = self.messages.iter().filter(|message| message.open);
        open.clone().filter(|message| message.report.is_some()).chain(open.filter(|message| message.report.is_none()))
    }
}

impl ConversationMessage {
    /// The message that a journal entry holds, if any.
    pub fn from_event(at: Time, event: &JournalEvent) -> Option<Self> {
        let from_technician = |by: &Person, text: &str| Self {
            number: None,
            at,
            by: by.clone(),
            side: ConversationSide::Technician,
            text: text.to_owned(),
            photos: Vec::new(),
            report: None,
            then: None,
            read_at: None,
            open: false,
        };
        match event {
            JournalEvent::Person(PersonEvent::Conversation { by, entry }) => match entry {
                ConversationEntry::Message { number, text, report, photos, .. } => Some(Self {
                    number: Some(*number),
                    report: *report,
                    photos: photos.clone(),
                    ..from_technician(by, text)
                }),
                ConversationEntry::WorkLogged { text } => Some(from_technician(by, text)),
                ConversationEntry::Answer { number, text, then, .. } => Some(Self {
                    number: Some(*number),
                    side: ConversationSide::Operator,
                    then: *then,
                    ..from_technician(by, text)
                }),
                _ => None,
            },
            JournalEvent::Repair(RepairEvent::ClaimedDone { by, note })
                if by.as_str() == SHEET_USER && !note.is_empty() =>
            {
                Some(from_technician(by, note))
            }
            JournalEvent::Person(
                PersonEvent::Remark { by, text, .. } | PersonEvent::HelpRequested { by, text, .. },
            ) if by.as_str() == SHEET_USER => match JobNote::from_event(event)? {
                JobNote::StepDone { .. } | JobNote::RightMachine => None,
                JobNote::Photos { names } => {
                    Some(Self { photos: names.split(", ").map(str::to_owned).collect(), ..from_technician(by, "") })
                }
                JobNote::WrongMachine { .. } | JobNote::FreeText(_) => Some(from_technician(by, text)),
            },
            _ => None,
        }
    }
}

/// Which side has read the other's messages, and up to which number. An answer counts as reading.
fn read_mark(event: &JournalEvent) -> Option<(ConversationSide, u32)> {
    match event {
        JournalEvent::Person(PersonEvent::Conversation { entry: ConversationEntry::Read { side, up_to }, .. }) => {
            Some((*side, *up_to))
        }
        JournalEvent::Person(PersonEvent::Conversation { entry: ConversationEntry::Answer { seen, .. }, .. }) => {
            Some((ConversationSide::Operator, *seen))
        }
        _ => None,
    }
}

/// Whether the event ends a call that an earlier version stored as text. That version took anybody's note for the answer.
fn ends_released_call(event: &JournalEvent) -> bool {
    match event {
        JournalEvent::Person(PersonEvent::Remark { by, plain, .. }) => !plain && by.as_str() != SHEET_USER,
        JournalEvent::Person(PersonEvent::Conversation { entry: ConversationEntry::Answer { .. }, .. })
        | JournalEvent::Repair(RepairEvent::ClaimedDone { .. } | RepairEvent::HandedOver { .. })
        | JournalEvent::Disk(DiskEvent::HandedOverInPlace { .. } | DiskEvent::PartHandedOver { .. }) => true,
        _ => false,
    }
}
