//! Customers: who owns which guest, what is written to them, and what they answer.
//!
//! Names and addresses stay in the operator's list. The store has letters and answers by the customer's id; the journal has only
//! numbers, because nothing can be deleted from it.

mod answer;
mod daytime;
mod delivery;
mod directory;
mod ledger;
mod letter;
mod message;
mod rules;
mod thread;

pub use answer::{AnswerChoice, AnswerLink, Answers, CustomerAnswer, LinkOpened};
pub use daytime::{Daytime, Holiday, has_holidays};
pub use delivery::{LetterDelivery, Reach, RouteOutcome, RouteTry};
pub use directory::{Customer, CustomerId, CustomerList, Route, customer_in_notes};
pub use ledger::{CustomerData, CustomerLedger, LedgerLine, Preview, RecordedAnswer, Reported};
pub use letter::{GuestEffect, GuestEffects, Letter, Occasion, Outlook, worse, worst};
pub use message::{Letterhead, Message, Wording};
pub use rules::{ByEffect, CustomerRules, EffectRule, OnSilence, OwnerSource};
pub use thread::{Standing, Thread};
