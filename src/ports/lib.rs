//! The traits through which the loop reaches outside systems. Each adapter implements one; the simulated cluster
//! implements all.
//!
//! Every call terminates: adapters have their own deadlines, and the loop has a longer one. Errors are [`PortError`]s,
//! which say what an operator needs to know without exposing a library's error type.

mod clock;
mod customers;
mod leases;
mod random;
mod records;
mod status_page;
mod pve;
mod helper;
mod ceph;
mod hardware;
mod alerts;
mod tickets;
mod store;
mod notices;
mod shared_budgets;
mod service;
mod metrics;

pub use clock::{Clock, CorrectedClock};
pub use customers::{CustomerChannel, CustomerSource, LetterPorts};
pub use leases::{
    FencingToken, FileLock, Lease, LeaseCheck, LeaseHolder, LeasePort, NoLease, RenewalResult, WakeSignals,
};
pub use random::random_hex;
pub use records::RecordPort;
pub use pve::{PvePort, MigrationRequest};
pub use helper::{HelperPort};
pub use ceph::{CephPort};
pub use hardware::{SensorPort, BmcPort};
pub use alerts::{AlarmPort, SilenceSelector, AlertInbox, IngestCounts};
pub use tickets::{TicketPort};
pub use store::{StorePort, CommitError, ArchivePort};
pub use notices::{NoticeOutbox, Notifier};
pub use shared_budgets::{SharedBudgetPort, SlotClaimResult};
pub use service::{ConfigPort, LiveQueries};
pub use metrics::{LoopMetrics};
