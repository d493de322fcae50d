//! The journal tells people what pitlane decided and did. The code that makes a decision also writes its entry. Every
//! entry must be suitable for reading to a customer.
//!
//! To add an event, add a variant in `event.rs`. The compiler then asks for its sentence in `message.rs`.

mod conversions;
mod event;
mod message;
mod message_parts;
mod update_and_recovery_messages;

pub use event::JournalEvent;
pub use message_parts::describe_clock_offset;
use serde::{Deserialize, Serialize};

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
