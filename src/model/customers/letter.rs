//! One letter to one customer about one case. Each has the whole content, so only the newest has to arrive.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::delivery::LetterDelivery;
use super::directory::CustomerId;
use super::rules::OnSilence;
use crate::ids::{CaseId, GuestId};
use crate::maintenance::{Harm, Update};
use crate::record::Record;
use crate::recovery::{DataState, RecoveryLosses};
use crate::time::{Period, Time};

/// `decide` writes it once. After that only its `delivery` changes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Letter {
    pub customer: CustomerId,
    pub case: CaseId,
    /// From 0, for this customer and case.
    pub number: usize,
    /// The number of the letter that first named this date and effect. An answer counts for one question.
    pub question: usize,
    /// When letter 0 was written. It is part of ids: after the loss of the store, case numbers begin again.
    pub first_at: Time,
    pub occasion: Occasion,
    /// With the time of this letter and the harm to this customer.
    pub update: Update,
    pub guests: GuestEffects,
    pub silence: OnSilence,
    pub delivery: LetterDelivery,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Occasion {
    Announced,
    Reminder,
    Moved,
    /// The effect on their guests.
    Changed,
    Postponed,
    Cancelled,
    Begun,
    Late,
    Finished,
    Outage,
    OutageUpdate,
    Recovered,
}

pub type GuestEffects = BTreeMap<GuestId, GuestEffect>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestEffect {
    pub name: String,
    pub harm: Harm,
    /// Of a restart: how long it is off each time.
    pub off_for: Option<Period>,
    /// Of an outage: with which data it comes back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data: Option<DataState>,
    /// Of an outage: what else it does not get back.
    #[serde(default, skip_serializing_if = "RecoveryLosses::is_empty")]
    pub losses: RecoveryLosses,
}

/// Whom the present plan of a case concerns. For showing; not stored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Outlook {
    /// First letters, as they would leave with the approval.
    pub drafts: Vec<Letter>,
    /// Customers whose answer the work waits for.
    pub awaited: BTreeSet<CustomerId>,
    /// Customers who have guests there and get no letter.
    pub undisturbed: usize,
    /// Guests that would be interrupted and have no known owner.
    pub unowned: Vec<GuestId>,
}

pub fn worst(guests: &GuestEffects) -> Harm {
    guests.values().map(|guest| guest.harm).max().unwrap_or_default()
}

/// Does any guest fare worse in `these` than in `those`?
pub fn worse(these: &GuestEffects, those: &GuestEffects) -> bool {
    these.iter().any(|(id, guest)| guest.harm > those.get(id).map_or(Harm::Nothing, |other| other.harm))
}

impl Letter {
    /// What the keys of one customer's letters about one case begin with.
    pub fn prefix(customer: &CustomerId, case: CaseId) -> String {
        format!("{}{case}/", customer.prefix())
    }
}

impl Record for Letter {
    const KIND: &'static str = "letter";

    fn key(&self) -> String {
        format!("{}{:05}", Self::prefix(&self.customer, self.case), self.number)
    }

    fn case(&self) -> Option<CaseId> {
        Some(self.case)
    }

    fn pending(&self) -> bool {
        !self.delivery.ended
    }
}

impl Occasion {
    pub fn of_outage(self) -> bool {
        matches!(self, Self::Outage | Self::OutageUpdate | Self::Recovered)
    }

    /// Also the end of the keys of its texts.
    pub fn name(self) -> &'static str {
        match self {
            Self::Announced => "announced",
            Self::Reminder => "reminder",
            Self::Moved => "moved",
            Self::Changed => "changed",
            Self::Postponed => "postponed",
            Self::Cancelled => "cancelled",
            Self::Begun => "begun",
            Self::Late => "late",
            Self::Finished => "finished",
            Self::Outage => "outage",
            Self::OutageUpdate => "outage_update",
            Self::Recovered => "recovered",
        }
    }
}
