//! Statements, rows and transactions, independent of the database.
//!
//! Each statement has one text for all databases. `?1` is the cluster's name, which [`SqlTransaction`] binds; the
//! statement's own values begin at `?2`. Each backend translates what its SQL dialect spells differently.

use std::any::Any;

use async_trait::async_trait;
use pitlane_model::alert::EpisodeKey;

use super::episode_cache::{ChangeCursor, EpisodeChanges};
use super::error::StoreError;

/// An SQL statement with its parameters. The text is a constant, so external input can only be a parameter.
#[derive(Clone, Debug)]
pub(crate) struct SqlQuery {
    pub text: &'static str,
    pub values: Vec<SqlValue>,
    /// Locks the selected rows until the transaction ends. Has an effect only in databases with concurrent writers.
    pub for_update: bool,
}

/// Builds a statement from its text and its parameters, which are bound from `?2` on.
macro_rules! query {
    ($text:expr $(, $value:expr)* $(,)?) => {
        $crate::store::sql::SqlQuery {
            text: $text,
            values: vec![$($crate::store::sql::SqlValue::from($value)),*],
            for_update: false,
        }
    };
}
pub(super) use query;

impl SqlQuery {
    pub(crate) fn with_row_lock(self) -> Self {
        Self { for_update: true, ..self }
    }
}

/// The value of a column or a parameter.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum SqlValue {
    Text(String),
    Number(i64),
    Flag(bool),
    Bytes(Vec<u8>),
    Null(NullType),
}

/// The column type of a NULL, which some databases require.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NullType {
    Text,
    Number,
    Bytes,
}

impl From<&str> for SqlValue {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<&String> for SqlValue {
    fn from(text: &String) -> Self {
        Self::Text(text.clone())
    }
}

impl From<String> for SqlValue {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<Option<String>> for SqlValue {
    fn from(text: Option<String>) -> Self {
        text.map_or(Self::Null(NullType::Text), Self::Text)
    }
}

impl From<i64> for SqlValue {
    fn from(number: i64) -> Self {
        Self::Number(number)
    }
}

/// Numbers above `i64::MAX` become `i64::MAX`. This is harmless, because no stored row has a larger number.
impl From<u64> for SqlValue {
    fn from(number: u64) -> Self {
        Self::Number(i64::try_from(number).unwrap_or(i64::MAX))
    }
}

impl From<usize> for SqlValue {
    fn from(number: usize) -> Self {
        Self::from(number as u64)
    }
}

impl From<Option<u64>> for SqlValue {
    fn from(number: Option<u64>) -> Self {
        number.map_or(Self::Null(NullType::Number), Self::from)
    }
}

impl From<bool> for SqlValue {
    fn from(flag: bool) -> Self {
        Self::Flag(flag)
    }
}

impl From<&[u8]> for SqlValue {
    fn from(bytes: &[u8]) -> Self {
        Self::Bytes(bytes.to_vec())
    }
}

impl From<[u8; 32]> for SqlValue {
    fn from(hash: [u8; 32]) -> Self {
        Self::Bytes(hash.to_vec())
    }
}

/// A result row, with its columns accessed by index.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct SqlRow(pub Vec<SqlValue>);

impl SqlRow {
    pub(crate) fn get_text(&self, column: usize) -> Result<&str, StoreError> {
        self.get_optional_text(column)?.ok_or_else(|| column_type_error(column))
    }

    pub(crate) fn get_optional_text(&self, column: usize) -> Result<Option<&str>, StoreError> {
        match self.0.get(column) {
            Some(SqlValue::Text(text)) => Ok(Some(text)),
            Some(SqlValue::Null(_)) => Ok(None),
            _ => Err(column_type_error(column)),
        }
    }

    pub(crate) fn get_i64(&self, column: usize) -> Result<i64, StoreError> {
        match self.0.get(column) {
            Some(SqlValue::Number(number)) => Ok(*number),
            _ => Err(column_type_error(column)),
        }
    }

    /// Reads a number that is never written as negative. A negative value means corruption, and is an error.
    pub(crate) fn get_u64(&self, column: usize) -> Result<u64, StoreError> {
        u64::try_from(self.get_i64(column)?).map_err(|_| column_type_error(column))
    }

    pub(crate) fn get_optional_u64(&self, column: usize) -> Result<Option<u64>, StoreError> {
        match self.0.get(column) {
            Some(SqlValue::Null(_)) => Ok(None),
            _ => self.get_u64(column).map(Some),
        }
    }

    pub(crate) fn get_bytes(&self, column: usize) -> Result<&[u8], StoreError> {
        self.get_optional_bytes(column)?.ok_or_else(|| column_type_error(column))
    }

    pub(crate) fn get_optional_bytes(&self, column: usize) -> Result<Option<&[u8]>, StoreError> {
        match self.0.get(column) {
            Some(SqlValue::Bytes(bytes)) => Ok(Some(bytes)),
            Some(SqlValue::Null(_)) => Ok(None),
            _ => Err(column_type_error(column)),
        }
    }
}

fn column_type_error(column: usize) -> StoreError {
    StoreError::invalid_document("a stored row", format!("its column {column} holds what was never written there"))
}

/// An open transaction. It is committed only if the closure that receives it returns `Ok`.
pub(crate) trait SqlTransaction {
    /// Runs the queries and returns their rows in the same order. They see this transaction's earlier writes.
    fn query_batch(&mut self, queries: Vec<SqlQuery>) -> Result<Vec<Vec<SqlRow>>, StoreError>;

    /// Calls `on_row` for each result row. Use it for results that are too large to hold in memory.
    fn for_each_row(
        &mut self,
        query: SqlQuery,
        on_row: &mut dyn FnMut(&SqlRow) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        self.query_rows(query)?.iter().try_for_each(on_row)
    }

    /// Executes a statement without a result. It may be deferred until the next query or the commit.
    fn execute(&mut self, query: SqlQuery) -> Result<(), StoreError>;

    /// Signals that this transaction stores input for a decision. Other instances see the signal after the commit.
    fn request_decision_loop_wake(&mut self) {}

    /// Logs the keys of the alert rows that this transaction inserts, updates or deletes. It must be called for every
    /// statement that changes alert rows.
    fn log_episode_changes(&mut self, keys: Vec<EpisodeKey>);

    /// Lists the alert rows that changed since the cursor `after`. It must be the first call in a reading transaction.
    fn list_episode_changes(&mut self, after: Option<&ChangeCursor>) -> Result<EpisodeChanges, StoreError>;

    /// Runs one query and returns its rows.
    fn query_rows(&mut self, query: SqlQuery) -> Result<Vec<SqlRow>, StoreError> {
        Ok(self.query_batch(vec![query])?.pop().unwrap_or_default())
    }

    /// Runs one query and returns its first row.
    fn query_first_row(&mut self, query: SqlQuery) -> Result<Option<SqlRow>, StoreError> {
        Ok(self.query_rows(query)?.into_iter().next())
    }
}

/// The purpose of a transaction, which determines its isolation, its timeout and whether it needs the lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TransactionMode {
    /// Reads one consistent snapshot.
    Read,
    /// Like `Read`, with a long timeout for operator commands that read everything.
    ReadAll,
    /// Stores external input, such as alerts and requests. It needs no lease, so any instance may use it.
    Ingest,
    /// Imports a whole cluster, with a long timeout.
    Import,
    /// A write that only the instance that holds the cluster's lease may make.
    Decide,
}

/// The work of one transaction. It is boxed, like its result, so that a database's code is compiled once and not for
/// every kind of transaction.
pub(super) type BoxedWork = Box<dyn Fn(&mut dyn SqlTransaction) -> BoxedResult + Send>;
pub(super) type BoxedResult = Result<Box<dyn Any + Send>, StoreError>;

pub(super) fn box_work<T: Send + 'static>(
    work: impl Fn(&mut dyn SqlTransaction) -> Result<T, StoreError> + Send + 'static,
) -> BoxedWork {
    Box::new(move |tx| Ok(Box::new(work(tx)?)))
}

/// A database that holds one cluster's rows.
#[async_trait]
pub(super) trait SqlDatabase: Any + Send + Sync + 'static {
    /// Implements `run_transaction`.
    async fn run_boxed_work(&self, mode: TransactionMode, operation: &'static str, work: BoxedWork) -> BoxedResult;

    /// See [`pitlane_ports::StorePort::read_change_counter`].
    async fn write_count(&self) -> Result<Option<u64>, StoreError>;

    /// See [`pitlane_ports::RecordPort::erase_deleted_records`].
    async fn erase_deleted_rows(&self) -> Result<(), StoreError>;

    /// Returns `true` if the stored alerts are known to be unchanged since `cursor`. It does not query the database.
    fn is_latest_change(&self, cursor: &ChangeCursor) -> bool;
}

impl dyn SqlDatabase {
    /// Runs `work` in a transaction and returns after the commit or rollback. `work` is rerun after a conflict with
    /// another transaction, so it must keep no state outside the database.
    pub(super) async fn run_transaction<T: Send + 'static>(
        &self,
        mode: TransactionMode,
        operation: &'static str,
        work: impl Fn(&mut dyn SqlTransaction) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, StoreError> {
        let result = self.run_boxed_work(mode, operation, box_work(work)).await?;
        Ok(*result.downcast().expect("a database returns the result of the work that it was given"))
    }
}
