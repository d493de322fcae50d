//! Alertmanager: its webhook, the way in for alarms, and its API, which says what fires at this moment.
//!
//! A delivery is authenticated, bounded, parsed and made durable, then the loop is woken. It must never act, and never
//! answer 200 for what a power cut could still lose. A poll asks every member, and must never call a list whole
//! while a member's part is missing. A silence is looked for before it is set, and none but ours is ended.

mod alerts;
mod calls;
mod directory;
mod error;
mod intake;
mod listing;
mod parse;
mod poll;
mod receivers;
mod route;
mod silences;
mod sorter;

pub use alerts::fingerprint;
pub use calls::ApiCall;
pub use directory::{ClusterAlarms, Directory, HasNode, SharedDirectory};
pub use error::PollError;
pub use intake::{Answer, Intake, Limits};
pub use parse::{Bad, NotADelivery, Parsed, parse};
pub use poll::{Alertmanagers, AlertmanagersConfig, Wanted};
pub use route::{Receiver, Tokens, router};
pub use sorter::{Sink, Sorter};
