//! The journal tells people what pitlane decided and did. The code that makes a decision also writes its entry. Every
//! entry must be suitable for reading to a customer.
//!
//! To add an event, add a variant in the file of its subject. The compiler then asks for its sentence in that file, and
//! a test asks for a line in `tests/data/journal-events.txt`. The stored name is the variant's name in kebab-case,
//! unless `serde(rename)` gives another.

mod cases;
mod cluster_stop;
mod conversions;
mod customers;
mod disks;
mod drain;
mod holds;
mod notices;
mod people;
mod plans;
mod recovery;
mod repair;
mod return_home;
#[cfg(test)]
mod tests;
mod updates;
mod work;

pub use self::cases::CaseEvent;
pub use self::cluster_stop::StopEvent;
pub use self::customers::CustomerEvent;
pub use self::disks::DiskEvent;
pub use self::drain::DrainEvent;
pub use self::holds::HoldEvent;
pub use self::notices::{NoticeEvent, describe_clock_offset};
pub use self::people::PersonEvent;
pub use self::plans::PlanEvent;
pub use self::recovery::RecoveryEvent;
pub use self::repair::RepairEvent;
pub use self::return_home::ReturnEvent;
pub use self::updates::UpdateEvent;
pub use self::work::WorkEvent;
use crate::flat_enum::flat_enum;
use crate::message::ToMessage;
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

flat_enum! {
    tag = "noted", subjects = ToMessage;

    /// What a journal entry records. No event names a customer, because nothing can be deleted from the journal.
    #[derive(Clone, PartialEq)]
    pub enum JournalEvent {
        Case(CaseEvent),
        Customer(CustomerEvent),
        Disk(DiskEvent),
        Drain(DrainEvent),
        Hold(HoldEvent),
        Notice(NoticeEvent),
        Person(PersonEvent),
        Plan(PlanEvent),
        Recovery(RecoveryEvent),
        Repair(RepairEvent),
        Return(ReturnEvent),
        Stop(StopEvent),
        Update(UpdateEvent),
        Work(WorkEvent),
    }
}
