//! Statements and rows, the same for every database that pitlane remembers in.
//!
//! A statement has one text. `?1` is the name of the cluster, which [`Transaction`] puts in; the statement's own values begin with
//! `?2`. What a database spells otherwise is translated where that database is.

use super::error::StoreError;

/// A statement with its values. The text is a constant: what comes from outside is only ever a value.
#[derive(Clone, Debug)]
pub struct Query {
    pub text: &'static str,
    pub values: Vec<Value>,
    /// The rows stay as they are read until the transaction ends. Only where others can write.
    pub for_update: bool,
}

/// A statement and its values in their order.
macro_rules! query {
    ($text:expr $(, $value:expr)* $(,)?) => {
        $crate::store::sql::Query {
            text: $text,
            values: vec![$($crate::store::sql::Value::from($value)),*],
            for_update: false,
        }
    };
}
pub(super) use query;

impl Query {
    pub fn for_update(self) -> Self {
        Self { for_update: true, ..self }
    }
}

/// What stands in a column.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    Text(String),
    Number(i64),
    Flag(bool),
    Bytes(Vec<u8>),
    Null(Kind),
}

/// Some databases want to know of what kind it is that is missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Text,
    Number,
    Bytes,
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl From<&String> for Value {
    fn from(text: &String) -> Self {
        Self::Text(text.clone())
    }
}

impl From<String> for Value {
    fn from(text: String) -> Self {
        Self::Text(text)
    }
}

impl From<Option<String>> for Value {
    fn from(text: Option<String>) -> Self {
        text.map_or(Self::Null(Kind::Text), Self::Text)
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Number(number)
    }
}

/// A number that the database cannot count to is in no row of it.
impl From<u64> for Value {
    fn from(number: u64) -> Self {
        Self::Number(i64::try_from(number).unwrap_or(i64::MAX))
    }
}

impl From<usize> for Value {
    fn from(number: usize) -> Self {
        Self::from(number as u64)
    }
}

impl From<Option<u64>> for Value {
    fn from(number: Option<u64>) -> Self {
        number.map_or(Self::Null(Kind::Number), Self::from)
    }
}

impl From<bool> for Value {
    fn from(flag: bool) -> Self {
        Self::Flag(flag)
    }
}

impl From<&[u8]> for Value {
    fn from(bytes: &[u8]) -> Self {
        Self::Bytes(bytes.to_vec())
    }
}

impl From<[u8; 32]> for Value {
    fn from(hash: [u8; 32]) -> Self {
        Self::Bytes(hash.to_vec())
    }
}

/// What a statement found: its columns by their place.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Row(pub Vec<Value>);

impl Row {
    pub fn text(&self, column: usize) -> Result<&str, StoreError> {
        self.maybe_text(column)?.ok_or_else(|| unlike(column))
    }

    pub fn maybe_text(&self, column: usize) -> Result<Option<&str>, StoreError> {
        match self.0.get(column) {
            Some(Value::Text(text)) => Ok(Some(text)),
            Some(Value::Null(_)) => Ok(None),
            _ => Err(unlike(column)),
        }
    }

    pub fn number(&self, column: usize) -> Result<i64, StoreError> {
        match self.0.get(column) {
            Some(Value::Number(number)) => Ok(*number),
            _ => Err(unlike(column)),
        }
    }

    /// A number that is never written below zero. One that is was changed, and zero would be a guess.
    pub fn count(&self, column: usize) -> Result<u64, StoreError> {
        u64::try_from(self.number(column)?).map_err(|_| unlike(column))
    }

    pub fn maybe_count(&self, column: usize) -> Result<Option<u64>, StoreError> {
        match self.0.get(column) {
            Some(Value::Null(_)) => Ok(None),
            _ => self.count(column).map(Some),
        }
    }

    pub fn bytes(&self, column: usize) -> Result<&[u8], StoreError> {
        self.maybe_bytes(column)?.ok_or_else(|| unlike(column))
    }

    pub fn maybe_bytes(&self, column: usize) -> Result<Option<&[u8]>, StoreError> {
        match self.0.get(column) {
            Some(Value::Bytes(bytes)) => Ok(Some(bytes)),
            Some(Value::Null(_)) => Ok(None),
            _ => Err(unlike(column)),
        }
    }
}

fn unlike(column: usize) -> StoreError {
    StoreError::document("a stored row", format!("its column {column} holds what was never written there"))
}

/// A transaction that has begun. It stays only if the work that it was given to ends well.
pub trait Transaction {
    /// The answers, in the order of the questions. What was written before is in them.
    fn ask(&mut self, queries: Vec<Query>) -> Result<Vec<Vec<Row>>, StoreError>;

    /// As [`Transaction::ask`], one row after the other, for answers that are too long to be held whole.
    fn each(
        &mut self,
        query: Query,
        row: &mut dyn FnMut(&Row) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        self.rows(query)?.iter().try_for_each(row)
    }

    /// Done at the latest when the transaction ends.
    fn write(&mut self, query: Query) -> Result<(), StoreError>;

    /// Something came in that a decision is to be made from. Other instances hear of it when it is stored.
    fn wake(&mut self) {}

    /// The answer to one question.
    fn rows(&mut self, query: Query) -> Result<Vec<Row>, StoreError> {
        Ok(self.ask(vec![query])?.pop().unwrap_or_default())
    }

    /// Its first row, where one is enough.
    fn row(&mut self, query: Query) -> Result<Option<Row>, StoreError> {
        Ok(self.rows(query)?.into_iter().next())
    }
}

/// For what a transaction is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// One snapshot: what is read was true together.
    Read,
    /// The same, for a person who waits while everything is read.
    ReadAll,
    /// What comes from outside: any instance takes it in.
    TakeIn,
    /// Everything of a cluster that is moved in, for a person who waits.
    TakeAllIn,
    /// Only by the instance that holds the cluster.
    Decide,
}

/// Where one cluster's rows are.
pub trait Database: Send + Sync + 'static {
    /// Runs `work` in a transaction, and returns when that has ended for good. It may be run again where another transaction
    /// came in between: only what is in the database may tell it what to do.
    fn run<T, F>(
        &self,
        access: Access,
        doing: &'static str,
        work: F,
    ) -> impl Future<Output = Result<T, StoreError>> + Send
    where
        T: Send + 'static,
        F: Fn(&mut dyn Transaction) -> Result<T, StoreError> + Send + 'static;

    /// As [`pitlane_ports::Store::written`].
    fn written(&self) -> impl Future<Output = Result<Option<u64>, StoreError>> + Send;
}
