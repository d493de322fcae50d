//! The journal: a record for people, written by the decisions themselves, and fit to be read to a customer.
//!
//! To add an event, add a variant in `event.rs`. The compiler then asks for its sentence in `message.rs`.

mod event;
mod message;
mod message_parts;

use serde::{Deserialize, Serialize};

pub use self::event::JournalEvent;
pub use self::message_parts::describe_clock_error;
use crate::ids::CaseId;
use crate::time::Time;

/// One line of the journal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct JournalEntry {
    pub at: Time,
    /// `None` for an entry that belongs to no case, such as one about pitlane itself.
    pub case: Option<CaseId>,
    pub what: JournalEvent,
}
