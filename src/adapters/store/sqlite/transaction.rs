//! The store's statements on one connection to a file.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use rusqlite::types::{ToSqlOutput, ValueRef};
use rusqlite::{Connection, params_from_iter};

use super::error::{StoreError, sql};
use crate::store::sql::{Kind, Query, Row, Transaction, Value};

/// A transaction that the caller has begun, and ends.
pub struct OnFile<'c> {
    conn: &'c Connection,
    /// For errors.
    doing: &'static str,
    /// In a file of several clusters: whose rows are meant. A file of one cluster has no name for it.
    cluster: Option<&'c str>,
}

impl<'c> OnFile<'c> {
    pub fn new(conn: &'c Connection, doing: &'static str) -> Self {
        Self { conn, doing, cluster: None }
    }

    pub fn of_cluster(conn: &'c Connection, doing: &'static str, cluster: &'c str) -> Self {
        Self { conn, doing, cluster: Some(cluster) }
    }

    fn run(
        &mut self,
        query: &Query,
        row: &mut dyn FnMut(&Row) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let text = if self.cluster.is_some() { query.text.into() } else { translated(query.text) };
        let mut statement = self.conn.prepare_cached(&text).map_err(sql(self.doing))?;
        let cluster = ToSqlOutput::from(self.cluster.unwrap_or_default());
        let values = [cluster].into_iter().chain(query.values.iter().map(of_value));
        let values = values.take(statement.parameter_count());
        let columns = statement.column_count();
        let mut rows = statement.query(params_from_iter(values)).map_err(sql(self.doing))?;
        let mut found = Row::default();
        while let Some(next) = rows.next().map_err(sql(self.doing))? {
            found.0.clear();
            for column in 0..columns {
                found.0.push(value(next.get_ref(column).map_err(sql(self.doing))?));
            }
            row(&found)?;
        }
        Ok(())
    }
}

impl Transaction for OnFile<'_> {
    fn ask(&mut self, queries: Vec<Query>) -> Result<Vec<Vec<Row>>, StoreError> {
        let mut answers = Vec::with_capacity(queries.len());
        for query in &queries {
            let mut rows = Vec::new();
            self.run(query, &mut |row| {
                rows.push(row.clone());
                Ok(())
            })?;
            answers.push(rows);
        }
        Ok(answers)
    }

    fn each(
        &mut self,
        query: Query,
        row: &mut dyn FnMut(&Row) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        self.run(&query, row)
    }

    fn write(&mut self, query: Query) -> Result<(), StoreError> {
        self.run(&query, &mut |_| Ok(()))
    }
}

/// Each statement is translated once: there are some hundred, and each turn and each delivery runs several.
fn translated(text: &'static str) -> Arc<str> {
    static ALL: Mutex<BTreeMap<&str, Arc<str>>> = Mutex::new(BTreeMap::new());
    let mut all = ALL.lock().unwrap_or_else(PoisonError::into_inner);
    Arc::clone(all.entry(text).or_insert_with(|| translate(text).into()))
}

/// As SQLite takes it. The tables of a file have no column for the cluster; a comment's place is its row's number; and only
/// `done = 0` finds the index of what is owed.
fn translate(text: &str) -> String {
    let text = text.replace("(cluster, ", "(").replace("VALUES (?1, ", "VALUES (");
    let mut translated = String::with_capacity(text.len());
    let of_word = |letter: char| letter.is_alphanumeric() || "_.".contains(letter);
    let mut rest = text.as_str();
    while let Some(begin) = rest.find(of_word) {
        let (before, from) = rest.split_at(begin);
        let (word, after) = from.split_at(from.find(|letter| !of_word(letter)).unwrap_or(from.len()));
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

fn of_value(value: &Value) -> ToSqlOutput<'_> {
    ToSqlOutput::Borrowed(match value {
        Value::Text(text) => ValueRef::Text(text.as_bytes()),
        Value::Number(number) => ValueRef::Integer(*number),
        Value::Flag(flag) => ValueRef::Integer(i64::from(*flag)),
        Value::Bytes(bytes) => ValueRef::Blob(bytes),
        Value::Null(_) => ValueRef::Null,
    })
}

fn value(found: ValueRef<'_>) -> Value {
    match found {
        // The strict check is several times faster, and only a damaged file fails it.
        ValueRef::Text(text) => Value::Text(
            str::from_utf8(text).map_or_else(|_| String::from_utf8_lossy(text).into_owned(), str::to_owned),
        ),
        ValueRef::Integer(number) => Value::Number(number),
        ValueRef::Blob(bytes) => Value::Bytes(bytes.to_vec()),
        ValueRef::Null | ValueRef::Real(_) => Value::Null(Kind::Text),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_names_no_cluster() {
        let put = "INSERT INTO meta (cluster, key) VALUES (?1, ?2) ON CONFLICT (cluster, key) DO NOTHING";
        assert_eq!(translate(put), "INSERT INTO meta (key) VALUES (?2) ON CONFLICT (key) DO NOTHING");
        let joined =
            "SELECT place FROM a JOIN b ON b.cluster = a.cluster WHERE a.cluster = ?1 AND done = FALSE";
        assert_eq!(translate(joined), "SELECT rowid FROM a JOIN b ON '' = '' WHERE '' = ?1 AND done = 0");
    }
}
