//! Every no has a reason. A `Wait` is the status line, the journal note, the metric label and the test's expectation.
//!
//! The reasons are written by subject, one file each. A reason is written once: its fields, then `about` (what it is about,
//! without readings that change from turn to turn), `says` (what stands in the way) and `help` (what a person can do).
//! `tests/data/waits.txt` gets a line for each.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use super::calendar::CalendarClosure;
use super::ceph_codes;
use super::fault::FaultKey;
use super::ids::{
    BudgetName, CaseId, ClusterName, GuestId, HostName, NodeName, OsdId, Person, PlanHash, PolicyName, TicketRef,
};
use super::notice::ChannelName;
use super::observed::GuestKind;
use super::rules::ProofCheck;
use super::seen::{PortError, UnseenReason};
use super::time::{Period, Time, format_in_days, format_timestamp};
use super::words;

#[macro_use]
mod alarms;
#[macro_use]
mod approval;
#[macro_use]
mod budgets;
#[macro_use]
mod ceph;
#[macro_use]
mod customers;
#[macro_use]
mod guests;
#[macro_use]
mod ha;
#[macro_use]
mod members;
#[macro_use]
mod moves;
#[macro_use]
mod recovery;
#[macro_use]
mod rounds;
#[macro_use]
mod storage;
#[macro_use]
mod technician;

mod source;
#[cfg(test)]
mod tests;
mod would_have;

pub use recovery::{BackupLack, ReplicationIllness};
pub use source::Source;

/// What a person can do about a reason that passes by itself.
const NOTHING: &str = "nothing; pitlane goes on by itself";

macro_rules! help {
    () => { NOTHING.to_owned() };
    ($($help:tt)+) => { format!($($help)+) };
}

/// Makes the type of all reasons. Each subject is a macro that adds its own reasons and calls this one with the subjects that
/// are left.
macro_rules! wait {
    ([$subject:ident $($left:ident)*] $($reasons:tt)*) => {
        $subject! { [$($left)*] $($reasons)* }
    };
    ([] $(
        $(#[$doc:meta])*
        $name:ident $({ $($(#[$serde:meta])* $field:ident: $type:ty),* })?
        $(about($($about:tt)*))?
        says($($says:tt)*)
        $(help($($help:tt)*))?;
    )*) => {
        /// Why a case does not go on, or a check does not pass.
        #[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case", tag = "wait")]
        pub enum Wait {
            $( $(#[$doc])* $name $({ $($(#[$serde])* $field: $type),* })? ),*
        }

        #[expect(unused_variables, reason = "a text names only some of the fields")]
        impl Wait {
            /// The kind alone, from a closed set: a metric label.
            pub fn name(&self) -> String {
                kebab(match self { $( Self::$name { .. } => stringify!($name) ),* })
            }

            /// What the wait is about: two waits with the same subject are one wait, with one journal entry.
            pub fn subject(&self) -> String {
                match self {
                    $( Self::$name $({ $($field),* })? => self.name() $( + "/" + &format!($($about)*) )? ),*
                }
            }

            /// What a person can do. Plain instructions, with the command where there is one.
            pub fn remedy(&self) -> String {
                match self { $( Self::$name $({ $($field),* })? => help!($($($help)*)?) ),* }
            }
        }

        #[expect(unused_variables, reason = "a text names only some of the fields")]
        impl fmt::Display for Wait {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self { $( Self::$name $({ $($field),* })? => write!(f, $($says)*) ),* }
            }
        }

        #[cfg(test)]
        const NAMES: &[&str] = &[$( stringify!($name) ),*];
    };
}

wait!([alarms approval budgets ceph customers guests ha members moves recovery rounds storage technician]);

/// `HaDisarmed` → `ha-disarmed`, as it is stored. The root helper's file is `pitlane-hand`, and its wait is named after that.
fn kebab(name: &str) -> String {
    if name == "NoHelper" {
        return "no-hand".to_owned();
    }
    let hump = |c: char| if c.is_uppercase() { format!("-{}", c.to_lowercase()) } else { c.to_string() };
    name.chars().map(hump).collect::<String>().trim_start_matches('-').to_owned()
}

impl Wait {
    /// What a person can do about a case: its commands can be copied as they stand.
    pub fn remedy_for(&self, case: CaseId) -> String {
        self.remedy().replace("CASE", &case.to_string())
    }

    /// Its main subject: a wait is reported again only when this changes.
    pub fn headline(&self) -> String {
        match self {
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } => {
                reasons.first().map(Self::headline).unwrap_or_default()
            }
            Self::OsdsDown { .. } => self.name(),
            Self::CustomersSilent { due, .. } => format!("{}/{due}", self.name()),
            other => other.subject(),
        }
    }

    /// The same incident on its way to being over: the OSDs of a machine that was offline a moment ago, which come up last.
    pub fn ebbs(&self, before: &Self) -> bool {
        match (self, before) {
            (
                Self::SecondFailure { of: Some(Second { nodes, offline: false }), .. },
                Self::SecondFailure { of: Some(Second { nodes: were, offline: true }), .. },
            ) => !nodes.is_empty() && nodes.is_subset(were),
            _ => false,
        }
    }

    /// Told by another note already, or passing by itself within a minute: shown, but not journaled.
    pub fn quiet(&self) -> bool {
        use Wait::*;
        matches!(
            self,
            GuestsAboard { .. }
                | OneByOne { .. }
                | Queued { .. }
                | FirstMoves { .. }
                | SecondLook { .. }
                | MaintenancePending
                | NooutPending { .. }
                | NooutStillSet { .. }
                | MaintenanceStillOn
                | LocateStillOn { .. }
                | SilenceStillSet { .. }
                | GuestsNotHome { .. }
                | GuestMissing { .. }
                | GuestMoving { .. }
                | WorkOrderPending
                | Soaking { .. }
                | Technician
                | Working { .. }
                | DisksWithTechnician { .. }
                | MgrOnNode { .. }
                | Unconfirmed { .. }
                | ObserveOnly
                | HandsOff
                | CannotSee { why: UnseenReason::Unknown(PortError::NotYet(_)), .. }
        )
    }

    /// It does not pass by itself.
    pub fn needs_a_person(&self) -> bool {
        !self.wants_a_deeper_look() && !self.remedy().starts_with("nothing")
    }

    /// Others' doing that is over within minutes: part of the verdict, and no part of what is approved. Otherwise no approval
    /// would live long in a cluster whose guests are moved by others.
    pub fn passing(&self) -> bool {
        matches!(self, Self::ForeignMoves { .. })
    }

    /// A reading was too old when it was needed.
    pub fn is_stale(&self) -> bool {
        matches!(self, Self::CannotSee { why: UnseenReason::Stale { .. }, .. })
    }

    /// Only because it was not read yet: the next look reads it, so it should come at once.
    pub fn wants_a_deeper_look(&self) -> bool {
        match self {
            Self::CannotSee { why, .. } => *why == UnseenReason::NotAsked,
            Self::Verdict { reasons } | Self::NotInPlaceNow { reasons } => {
                reasons.iter().any(Self::wants_a_deeper_look)
            }
            _ => false,
        }
    }
}

/// Whose failure it is beside the node that is out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Second {
    pub nodes: BTreeSet<NodeName>,
    /// They are offline; else only some of their OSDs are down.
    pub offline: bool,
}
