//! The journal: for people, written by the decisions themselves, so it reads like a story. An angry customer could be read it
//! aloud.
//!
//! What can happen is written by part of the story, one file each: a note's fields, and its sentence.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::case::{CaseEnding, PhaseName};
use super::customers::LetterOccasion;
use super::fault::FaultKey;
use super::ids::{CaseId, GuestId, HostName, NodeName, OsdId, Person, PlanHash, PolicyName, TicketRef};
use super::notice::{ChannelName, NoticeUrgency};
use super::observed::{LocateTarget, PartKey, PartSource};
use super::plan::MoveMethod;
use super::rates::DrainTimes;
use super::recovery::{GuestOutcome, RestoreTest, VendorEntry};
use super::rules::ProofCheck;
use super::time::{Period, Time, format_in_days, format_timestamp};
use super::wait::Wait;
use super::words::{self, capitalize_first, format_count, format_list, reason_suffix};

#[macro_use]
mod customers;
#[macro_use]
mod leaving;
#[macro_use]
mod opening;
#[macro_use]
mod people;
#[macro_use]
mod planning;
#[macro_use]
mod recovery;
#[macro_use]
mod returning;
#[macro_use]
mod rounds;
#[macro_use]
mod technician;

pub use people::clock_error;

/// One line of the story.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Note {
    pub at: Time,
    /// `None`: about pitlane itself.
    pub case: Option<CaseId>,
    pub what: Noted,
}

/// Makes the type of all notes, each with its fields and its sentence. Each part of the story is a macro that adds its own notes
/// and calls this one with the parts that are left.
macro_rules! note {
    ([$part:ident $($left:ident)*] $($notes:tt)*) => {
        $part! { [$($left)*] $($notes)* }
    };
    ([] $(
        $(#[$doc:meta])*
        $name:ident $({ $($field:ident: $type:ty),* })?
        says($($says:tt)*);
    )*) => {
        /// What happened.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case", tag = "noted")]
        pub enum Noted {
            $( $(#[$doc])* $name $({ $($field: $type),* })? ),*
        }

        #[expect(unused_variables, reason = "a sentence names only some of the fields")]
        impl fmt::Display for Noted {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self { $( Self::$name $({ $($field),* })? => write!(f, $($says)*) ),* }
            }
        }
    };
}

note!([opening planning customers leaving technician returning people rounds recovery]);
