//! The traits through which the loop reaches outside systems. Each adapter implements one; the simulated cluster
//! implements all.
//!
//! Every call terminates: adapters have their own deadlines, and the loop has a longer one. Errors are [`PortError`]s,
//! which say what an operator needs to know without exposing a library's error type.

mod alerts;
mod backup_server;
mod ceph;
mod clock;
mod customers;
mod demo;
mod hardware;
mod helper;
mod leases;
mod metrics;
mod monitor;
mod notices;
mod pve;
mod random;
mod records;
mod restore;
mod service;
mod shared_budgets;
mod sign_in;
mod status_page;
mod store;
mod tickets;

pub use alerts::{AlarmPort, AlertInbox, IngestCounts, SilenceSelector};
pub use backup_server::BackupServerPort;
pub use ceph::CephPort;
pub use clock::{Clock, CorrectedClock};
pub use customers::{CustomerChannel, CustomerSource, LetterPorts};
pub use demo::DemoPort;
pub use hardware::{BmcPort, SensorPort};
pub use helper::HelperPort;
pub use leases::{
    FencingToken, FileLock, Lease, LeaseCheck, LeaseHolder, LeasePort, NoLease, RenewalResult, WakeSignals,
};
pub use metrics::LoopMetrics;
pub use monitor::{BmcMonitorPort, DiskMonitorPort};
pub use notices::{NoticeOutbox, Notifier};
pub use pve::{MaintenanceCallError, MigrationRequest, PvePort};
pub use random::random_hex;
pub use records::{RecordPort, parse_record_documents};
pub use restore::RestorePort;
pub use service::{ConfigPort, DoctorPort, LiveQueries, VERDICTS_WITHIN};
pub use shared_budgets::{SharedBudgetPort, SlotClaimResult};
pub use sign_in::{
    OIDC_CALLBACK_PATH, PasswordLogin, PasswordSignIn, RedirectSignIn, RenewalStore, SignInProviders, SignInRealm,
    SignInRedirect, SignInRefusal, SignInSecret, SignedInUser,
};
pub use store::{ArchivePort, CaseFilter, CommitError, StorePort};
pub use tickets::TicketPort;
