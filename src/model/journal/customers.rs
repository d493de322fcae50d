//! Journal events: planned work and customers.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::customers::LetterOccasion;
use crate::fault::FaultKey;
use crate::ids::{Person, PlanHash};
use crate::text::words::{format_count, format_reason_as_suffix};
use crate::time::{Time, format_timestamp};

/// A journal event about planned work and customers.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CustomerEvent {
    Scheduled { by: Person, begins: Time, ends: Time, reason: String },
    ApprovalCarried { by: Person, from: PlanHash, to: PlanHash },
    LettersWritten { occasion: LetterOccasion, customers: usize },
    AnswersWaived { by: Person, reason: String },
    Emergency { by: Person, reason: String },
    FaultBeforeTheDate { fault: FaultKey, emergency: bool },
    CustomersUnknown { why: String },
}

impl fmt::Display for CustomerEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Scheduled { by, begins, ends, reason } => write!(
                f,
                "{by} schedules the maintenance from {} to {}{}.",
                format_timestamp(*begins),
                format_timestamp(*ends),
                format_reason_as_suffix(reason)
            ),
            Self::ApprovalCarried { by, from, to } => write!(
                f,
                "Replanned: plan {} has no more impact than plan {}, which {by} approved.",
                to.short_form(),
                from.short_form()
            ),
            Self::LettersWritten { occasion, customers } => write!(
                f,
                "A customer email is queued for {}: {}.",
                format_count(*customers, "customer"),
                describe_occasion(*occasion)
            ),
            Self::AnswersWaived { by, reason } => {
                write!(
                    f,
                    "{by} lets the maintenance proceed without the missing answers{}.",
                    format_reason_as_suffix(reason)
                )
            }
            Self::Emergency { by, reason } => write!(
                f,
                "{by} declares an emergency{}. The maintenance does not wait for its date or for customers.",
                format_reason_as_suffix(reason)
            ),
            Self::FaultBeforeTheDate { fault, emergency } => write!(
                f,
                "{fault} fails before the planned maintenance. {}",
                if *emergency {
                    "This is an emergency: it does not wait for its date or for customers."
                } else {
                    "A person decides whether it can wait."
                }
            ),
            Self::CustomersUnknown { why } => {
                write!(f, "The maintenance begins, but no new customer email can be created: {why}.")
            }
        }
    }
}

fn describe_occasion(occasion: LetterOccasion) -> &'static str {
    match occasion {
        LetterOccasion::Announced => "the announcement",
        LetterOccasion::Reminder => "a reminder",
        LetterOccasion::Moved => "the maintenance has a new date",
        LetterOccasion::Changed => "the effect on their guests has changed",
        LetterOccasion::Postponed => "the maintenance is postponed",
        LetterOccasion::Cancelled => "the maintenance is cancelled",
        LetterOccasion::Begun => "the work has begun",
        LetterOccasion::Late => "the maintenance takes longer",
        LetterOccasion::Finished => "the maintenance is over",
        LetterOccasion::Outage => "their guests are down",
        LetterOccasion::OutageUpdate => "news of the outage",
        LetterOccasion::Recovered => "their guests were down, and the recovery is over",
    }
}
