//! What pitlane remembers, behind the store's ports.
//!
//! What each thing means stands once, for every database: [`state`] is what a decision reads and writes, and each table has a file
//! of its own. [`sql`] is what a database has to offer: [`sqlite`] is one file beside the process, for one instance; [`postgres`]
//! serves several instances. A store must never decide anything, and never begin anew over what it cannot read.

mod cases;
mod chain;
mod documents;
mod episodes;
mod error;
mod forget;
mod inspect;
mod journal;
mod measured;
mod meta;
mod notices;
mod patience;
mod places;
mod postgres;
mod rates;
mod records;
mod requests;
mod seal;
mod sql;
mod sql_store;
mod sqlite;
mod state;
mod steps;
mod unreadable;
mod work_orders;

pub use chain::Head;
pub use error::StoreError;
pub use forget::Keep;
pub use inspect::Inspected;
pub use postgres::{
    LEASE, Moved, PostgresBudgets, PostgresFleet, PostgresLeases, PostgresSettings, PostgresStore,
    postgres_url,
};
pub use sql_store::SqlStore;
pub use sqlite::{
    Copied, Copies, MemoryStore, SqliteFleet, SqliteStore, backup, fit, inspect, inspect_state, keep_copying,
    nothing_left, open, open_to_read, restore,
};
pub use work_orders::{Board, Comment, Sheet};
