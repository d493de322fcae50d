//! Runs the store's statements on one SQLite connection.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use pitlane_model::alert::EpisodeKey;
use pitlane_model::locks::MutexExt;
use rusqlite::types::ValueRef;
use rusqlite::{Connection, params_from_iter};

use super::change_log::EpisodeChangeLog;
use super::error::{StoreError, map_sqlite_error};
use crate::store::episode_cache::{ChangeCursor, EpisodeChanges};
use crate::store::sql::{NullType, SqlQuery, SqlRow, SqlTransaction, SqlValue, query};

/// Runs statements within a transaction that the caller begins and ends.
pub(crate) struct SqliteTransaction<'c> {
    conn: &'c Connection,
    /// The current operation, for error messages.
    operation: &'static str,
    /// The cluster to work on, in a file that several clusters share. `None` for a single cluster's file, which has no
    /// cluster column.
    cluster: Option<&'c str>,
    /// The log of changed alerts. `None` if this process does not see all writes to the database.
    change_log: Option<&'c EpisodeChangeLog>,
}

impl<'c> SqliteTransaction<'c> {
    pub(crate) fn new(conn: &'c Connection, operation: &'static str) -> Self {
        Self { conn, operation, cluster: None, change_log: None }
    }

    pub(crate) fn for_cluster(conn: &'c Connection, operation: &'static str, cluster: &'c str) -> Self {
        Self { conn, operation, cluster: Some(cluster), change_log: None }
    }

    pub(super) fn with_change_log(self, change_log: Option<&'c EpisodeChangeLog>) -> Self {
        Self { change_log, ..self }
    }

    fn run_query(
        &mut self,
        query: &SqlQuery,
        on_row: &mut dyn FnMut(&SqlRow) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let text = if self.cluster.is_some() { query.text.into() } else { translate_to_sqlite_cached(query.text) };
        let mut statement = self.conn.prepare_cached(&text).map_err(map_sqlite_error(self.operation))?;
        let cluster = ValueRef::from(self.cluster.unwrap_or_default());
        let values = [cluster].into_iter().chain(query.values.iter().map(to_sqlite_value));
        let values = values.take(statement.parameter_count());
        let columns = statement.column_count();
        let mut rows = statement.query(params_from_iter(values)).map_err(map_sqlite_error(self.operation))?;
        let mut found = SqlRow::default();
        while let Some(next) = rows.next().map_err(map_sqlite_error(self.operation))? {
            found.0.clear();
            for column in 0..columns {
                found.0.push(from_sqlite_value(next.get_ref(column).map_err(map_sqlite_error(self.operation))?));
            }
            on_row(&found)?;
        }
        Ok(())
    }
}

impl SqlTransaction for SqliteTransaction<'_> {
    fn query_batch(&mut self, queries: Vec<SqlQuery>) -> Result<Vec<Vec<SqlRow>>, StoreError> {
        let mut answers = Vec::with_capacity(queries.len());
        for query in &queries {
            let mut rows = Vec::new();
            self.run_query(query, &mut |row| {
                rows.push(row.clone());
                Ok(())
            })?;
            answers.push(rows);
        }
        Ok(answers)
    }

    fn for_each_row(
        &mut self,
        query: SqlQuery,
        row: &mut dyn FnMut(&SqlRow) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        self.run_query(&query, row)
    }

    fn execute(&mut self, query: SqlQuery) -> Result<(), StoreError> {
        self.run_query(&query, &mut |_| Ok(()))
    }

    fn log_episode_changes(&mut self, keys: Vec<EpisodeKey>) {
        if let Some(log) = self.change_log {
            log.append_keys(keys);
        }
    }

    fn list_episode_changes(&mut self, after: Option<&ChangeCursor>) -> Result<EpisodeChanges, StoreError> {
        let Some(log) = self.change_log else { return Ok(EpisodeChanges::default()) };
        // The first query of a transaction fixes its snapshot. Take the cursor before that query, and read the keys
        // after it. A concurrent commit is then listed both now and next time, so it cannot be missed.
        let cursor = Some(log.cursor_after_ended_transactions());
        self.query_rows(query!("SELECT 1 FROM episodes LIMIT 1"))?;
        Ok(EpisodeChanges { keys: after.and_then(|after| log.read_keys_from_cursor(after)), cursor })
    }
}

/// Returns the statement in SQLite's dialect. Translations are cached, because there are only about a hundred
/// statements and they run often.
fn translate_to_sqlite_cached(sql: &'static str) -> Arc<str> {
    static TRANSLATIONS: Mutex<BTreeMap<&str, Arc<str>>> = Mutex::new(BTreeMap::new());
    let mut all = TRANSLATIONS.lock_ignoring_poison();
    Arc::clone(all.entry(sql).or_insert_with(|| translate_to_sqlite(sql).into()))
}

/// Rewrites a statement for SQLite.
///
/// It removes the `cluster` column, which the SQLite tables lack, and replaces the column `place` with `rowid`. It also
/// replaces `FALSE` with `0`, because SQLite uses the index of pending deliveries only if the condition is spelt `done
/// = 0`.
fn translate_to_sqlite(sql: &str) -> String {
    let sql = sql.replace("(cluster, ", "(").replace("VALUES (?1, ", "VALUES (");
    let mut translated = String::with_capacity(sql.len());
    let is_word_char = |letter: char| letter.is_alphanumeric() || "_.".contains(letter);
    let mut rest = sql.as_str();
    while let Some(begin) = rest.find(is_word_char) {
        let (before, from) = rest.split_at(begin);
        let (word, after) = from.split_at(from.find(|letter| !is_word_char(letter)).unwrap_or(from.len()));
        translated.push_str(before);
        translated.push_str(match word {
            "FALSE" => "0",
            "place" => "rowid",
            _ if word == "cluster" || word.ends_with(".cluster") => "''",
            _ => word,
        });
        rest = after;
    }
    translated + rest
}

fn to_sqlite_value(value: &SqlValue) -> ValueRef<'_> {
    match value {
        SqlValue::Text(text) => ValueRef::Text(text.as_bytes()),
        SqlValue::Number(number) => ValueRef::Integer(*number),
        SqlValue::Flag(flag) => ValueRef::Integer(i64::from(*flag)),
        SqlValue::Bytes(bytes) => ValueRef::Blob(bytes),
        SqlValue::Null(_) => ValueRef::Null,
    }
}

fn from_sqlite_value(value: ValueRef<'_>) -> SqlValue {
    match value {
        // Try the strict conversion first: it is several times faster, and fails only on a corrupt file.
        ValueRef::Text(text) => SqlValue::Text(
            str::from_utf8(text).map_or_else(|_| String::from_utf8_lossy(text).into_owned(), str::to_owned),
        ),
        ValueRef::Integer(number) => SqlValue::Number(number),
        ValueRef::Blob(bytes) => SqlValue::Bytes(bytes.to_vec()),
        ValueRef::Null | ValueRef::Real(_) => SqlValue::Null(NullType::Text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn translation_removes_the_cluster_column() {
        let put = "INSERT INTO meta (cluster, key) VALUES (?1, ?2) ON CONFLICT (cluster, key) DO NOTHING";
        assert_eq!(translate_to_sqlite(put), "INSERT INTO meta (key) VALUES (?2) ON CONFLICT (key) DO NOTHING");
        let joined = "SELECT place FROM a JOIN b ON b.cluster = a.cluster WHERE a.cluster = ?1 AND done = FALSE";
        assert_eq!(translate_to_sqlite(joined), "SELECT rowid FROM a JOIN b ON '' = '' WHERE '' = ?1 AND done = 0");
    }
}
