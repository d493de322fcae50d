//! The `meta` table of single values, such as whether pitlane is paused, the next case number, and where the journal
//! begins and ends.
//!
//! One checksum covers all entries together. Otherwise an entry with a corrupt key would just seem absent, and a pause
//! could be lost unnoticed.

use std::collections::BTreeMap;

use super::checksum::checksum_columns;
use super::error::StoreError;
use super::sql::{SqlQuery, SqlRow, SqlTransaction, query};

const CHECKSUM_KEY: &str = "seal";
const NEXT_CASE_KEY: &str = "next_case";

/// The entries of the `meta` table, and the keys whose changes are not yet written.
#[derive(Debug, Default)]
pub(super) struct MetaTable {
    entries: BTreeMap<String, String>,
    changed: Vec<String>,
}

impl MetaTable {
    pub(crate) fn all_entries_query() -> SqlQuery {
        query!("SELECT key, value FROM meta WHERE cluster = ?1")
    }

    /// # Errors
    /// The checksum does not match. Failing here keeps a new checksum from being written over corrupt entries.
    pub(crate) fn from_rows(rows: &[SqlRow]) -> Result<Self, StoreError> {
        let mut entries = BTreeMap::new();
        for row in rows {
            entries.insert(row.get_text(0)?.to_owned(), row.get_text(1)?.to_owned());
        }
        let stored_checksum = entries.remove(CHECKSUM_KEY);
        let meta = Self { entries, changed: Vec::new() };
        // The checksum is written with the first entry, so only an empty table may lack it.
        let is_intact = stored_checksum
            .map_or(meta.entries.is_empty(), |stored_checksum| stored_checksum == meta.compute_checksum());
        if is_intact { Ok(meta) } else { Err(StoreError::corrupt_row("the store's own record")) }
    }

    pub(super) fn load(tx: &mut dyn SqlTransaction) -> Result<Self, StoreError> {
        Self::from_rows(&tx.query_rows(Self::all_entries_query())?)
    }

    pub(super) fn get(&self, key: &str) -> Option<&str> {
        self.entries.get(key).map(String::as_str)
    }

    /// Sets an entry, or removes it if `value` is `None`.
    pub(super) fn set(&mut self, key: &str, value: Option<String>) {
        match value {
            Some(value) => self.entries.insert(key.to_owned(), value),
            None => self.entries.remove(key),
        };
        self.changed.push(key.to_owned());
    }

    pub(crate) fn save_changes(&mut self, tx: &mut dyn SqlTransaction) -> Result<(), StoreError> {
        let changed = std::mem::take(&mut self.changed);
        for key in &changed {
            match self.get(key) {
                Some(value) => tx.execute(upsert_entry_query(key, value))?,
                None => tx.execute(query!("DELETE FROM meta WHERE cluster = ?1 AND key = ?2", key))?,
            }
        }
        if changed.is_empty() { Ok(()) } else { tx.execute(upsert_entry_query(CHECKSUM_KEY, &self.compute_checksum())) }
    }

    /// The number that the next case gets; numbers begin at 1.
    pub(super) fn next_case_number(&self) -> Result<u64, StoreError> {
        match self.get(NEXT_CASE_KEY) {
            Some(text) => text.parse().map_err(|e| StoreError::invalid_document("the next case's number", e)),
            None => Ok(1),
        }
    }

    pub(crate) fn set_next_case_number(&mut self, number: u64) {
        self.set(NEXT_CASE_KEY, Some(number.to_string()));
    }

    fn compute_checksum(&self) -> String {
        let parts: Vec<Option<&str>> =
            self.entries.iter().flat_map(|(key, value)| [Some(key.as_str()), Some(value.as_str())]).collect();
        hex::encode(checksum_columns(&parts))
    }
}

fn upsert_entry_query(key: &str, value: &str) -> SqlQuery {
    query!(
        "INSERT INTO meta (cluster, key, value) VALUES (?1, ?2, ?3)
         ON CONFLICT (cluster, key) DO UPDATE SET value = excluded.value",
        key,
        value,
    )
}
