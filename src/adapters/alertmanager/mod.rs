//! Alertmanager: its webhook, through which alerts arrive, and its API, which lists what is firing.
//!
//! A webhook delivery is authenticated, size-limited, parsed and stored durably; then the loop is woken. It never acts,
//! and never answers 200 for data that a power cut could still lose. A poll asks every Alertmanager instance, and its
//! list counts as complete only if none is missing. An existing silence is looked up before one is created, and only
//! our own silences are ended.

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
mod test_alert;

pub use alerts::compute_fingerprint;
pub(crate) use calls::AlertmanagerCall;
pub use directory::{ClusterAlarms, ClusterDirectory, HasNode, NoCluster, SharedDirectory};
pub use error::PollError;
pub use intake::{IntakeLimits, IntakeOutcome, WebhookIntake};
pub use parse::{NotADelivery, ParsedDelivery, UnreadableAlerts, parse_delivery};
pub use poll::{AlertFilter, Alertmanagers, AlertmanagersConfig};
pub use route::{WebhookState, WebhookTokens, webhook_router};
pub use sorter::{ClusterInbox, FleetInbox};
