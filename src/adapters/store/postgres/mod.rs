//! The PostgreSQL store, for several instances that manage the same clusters.
//!
//! [`PostgresFleet`] is the database, and gives each cluster in it a store, under a lease. Every row carries its
//! cluster's name. A transaction that saves a decision checks and locks the cluster's lease ([`lease`]); one that only
//! records input needs no lease. The SQL is limited to what PostgreSQL-compatible distributed databases support: see
//! `docs/development/decisions/postgres.md`.

mod budgets;
mod change_log;
mod cluster;
mod conn;
mod fleet;
mod import;
mod lease;
mod pool;
mod schema;
mod settings;
mod tls;
mod values;
mod wakes;

pub use budgets::PostgresBudgets;
pub use fleet::PostgresFleet;
pub use import::ImportedCluster;
pub use lease::PostgresLeases;
pub use settings::{LEASE_DURATION, PostgresOptions};
