//! Imports a cluster's state from an SQLite state directory: in one transaction, only once, and never over existing
//! data.
//!
//! The directory stays locked throughout and is marked as moved before the commit, so the two stores are never both
//! valid, even after a crash.

use std::path::Path;
use std::sync::Arc;

use pitlane_model::ids::ClusterName;
use pitlane_ports::NoLease;
use serde::Serialize;

use super::cluster::ClusterDatabase;
use super::fleet::PostgresFleet;
use crate::store::error::StoreError;
use crate::store::inspect::{self, InspectionReport};
use crate::store::meta::MetaTable;
use crate::store::sql::{SqlDatabase, SqlQuery, SqlTransaction, TransactionMode, query};
use crate::store::sqlite::StateExport;

/// The result of importing a cluster into PostgreSQL.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ImportedCluster {
    pub cluster: ClusterName,
    /// The contents as they were read back from PostgreSQL before the commit.
    pub holds: InspectionReport,
}

/// Builds a table's SELECT for SQLite and its INSERT for PostgreSQL. Nullable columns that are not text need a cast in
/// `$values`.
macro_rules! table {
    ($name:literal, $columns:literal, $values:literal) => {
        (
            concat!("SELECT ", $columns, " FROM ", $name),
            concat!("INSERT INTO ", $name, " (cluster, ", $columns, ") VALUES (?1, ", $values, ")"),
        )
    };
}

/// Each table's SELECT for SQLite and INSERT for PostgreSQL, ordered so that referenced rows are inserted first.
const TABLES: [(&str, &str); 12] = [
    table!(
        "cases",
        "id, node, phase, revision, drained_at, closed_at, doc, seal",
        "?2, ?3, ?4, ?5, ?6, ?7, ?8, CAST(?9 AS BYTEA)"
    ),
    table!("journal", "seq, case_id, at, doc, hash", "?2, CAST(?3 AS BIGINT), ?4, ?5, ?6"),
    table!("steps", "id, case_id, tries, at, outcome, seal", "?2, ?3, ?4, ?5, ?6, CAST(?7 AS BYTEA)"),
    table!("requests", "id, at, doc, reply, replied_at, seal", "?2, ?3, ?4, ?5, ?6, CAST(?7 AS BYTEA)"),
    table!(
        "episodes",
        "fingerprint, starts_at, ends_at, received_at, labels, seal",
        "?2, ?3, ?4, ?5, ?6, CAST(?7 AS BYTEA)"
    ),
    table!("poison", "id, at, why, size, body", "?2, ?3, ?4, ?5, ?6"),
    table!("work_orders", "number, key, case_id, at, status, closed_at, doc", "?2, ?3, ?4, ?5, ?6, ?7, ?8"),
    table!("comments", "key, number, place, at, kind, text", "?2, ?3, ?4, ?5, ?6, ?7"),
    table!("notices", "id, seq, case_id, at, doc", "?2, ?3, CAST(?4 AS BIGINT), ?5, ?6"),
    table!("deliveries", "notice, channel, tries, at, outcome, done", "?2, ?3, ?4, ?5, ?6, ?7 <> 0"),
    table!("measured", "task, ended, doc", "?2, ?3, ?4"),
    table!("records", "kind, key, case_id, pending, doc, seal", "?2, ?3, CAST(?4 AS BIGINT), ?5, ?6, ?7"),
];

/// Selects the `meta` entries to import, omitting those that apply only to the SQLite file, such as its commit count
/// and checksum.
const SELECT_META: &str = "SELECT key, value FROM meta WHERE key NOT IN ('seal', 'commits') AND key NOT LIKE 'tried%'";

/// How many inserts are sent together. The number is limited because a row that holds an unreadable alert delivery may
/// be as large as 64 KiB.
const INSERTS_PER_BATCH: usize = 200;

impl PostgresFleet {
    /// Imports a cluster from its state directory. `destination` describes the new database for an operator who finds
    /// the directory later.
    ///
    /// # Errors
    /// Nothing was moved if the directory is corrupt or locked, or the cluster already exists in the database. After
    /// [`StoreError::CommitUnknown`] or [`StoreError::Timeout`], the import may have succeeded. The directory then
    /// stays marked as moved, and opening it says what to do.
    pub async fn import_cluster(
        &self,
        dir: &Path,
        cluster: &ClusterName,
        destination: &str,
    ) -> Result<ImportedCluster, StoreError> {
        let dir = dir.to_owned();
        let destination = destination.to_owned();
        let read = move || {
            StateExport::lock_store_and_run_queries(
                &dir,
                TABLES.map(|(from, _)| query!(from)).into_iter().chain([query!(SELECT_META)]).collect(),
            )
        };
        let export = Arc::new(tokio::task::spawn_blocking(read).await.map_err(|_| StoreError::ThreadEnded)??);
        let here: &dyn SqlDatabase =
            &ClusterDatabase { pool: Arc::clone(&self.pool), name: cluster.clone(), lease: Arc::new(NoLease) };
        let from = Arc::clone(&export);
        let name = cluster.clone();
        let work = move |tx: &mut dyn SqlTransaction| import_rows(tx, &from, &name, &destination);
        match here.run_transaction(TransactionMode::Import, "importing a cluster", work).await {
            Ok(holds) => Ok(ImportedCluster { cluster: cluster.clone(), holds }),
            // The commit may have succeeded, so keep the directory marked as moved.
            Err(error @ (StoreError::CommitUnknown { .. } | StoreError::Timeout { .. })) => Err(error),
            Err(error) => {
                export.remove_moved_marker();
                Err(error)
            }
        }
    }
}

fn import_rows(
    tx: &mut dyn SqlTransaction,
    export: &StateExport,
    cluster: &ClusterName,
    destination: &str,
) -> Result<InspectionReport, StoreError> {
    reserve_new_cluster(tx, cluster)?;
    for ((_, into), rows) in TABLES.iter().zip(&export.results) {
        for rows in rows.chunks(INSERTS_PER_BATCH) {
            tx.query_batch(rows.iter().map(|row| SqlQuery { values: row.0.clone(), ..query!(into) }).collect())?;
        }
    }
    let mut meta = MetaTable::default();
    for row in export.results.last().into_iter().flatten() {
        meta.set(row.get_text(0)?, row.get_optional_text(1)?.map(str::to_owned));
    }
    meta.save_changes(tx)?;
    // Read every row back and verify the journal's hash chain before committing and marking the old store as moved.
    let holds = inspect::inspect_store(tx)?;
    if holds != (InspectionReport { commits: None, ..export.contents.clone() }) {
        let why = "what was read back is not what was written; nothing was moved";
        return Err(StoreError::invalid_document(format!("cluster {cluster}"), why));
    }
    export.mark_store_as_moved(destination)?;
    Ok(holds)
}

/// Fails if the cluster already has a lease or data. The expired lease that this inserts keeps instances from taking
/// the cluster until the import ends.
fn reserve_new_cluster(tx: &mut dyn SqlTransaction, cluster: &ClusterName) -> Result<(), StoreError> {
    let answers = tx.query_batch(vec![
        query!(
            "INSERT INTO leases (cluster, holder, term, until) VALUES (?1, 'moved in', 1, now())
             ON CONFLICT (cluster) DO NOTHING RETURNING term"
        ),
        query!(
            "SELECT (SELECT count(*) FROM cases WHERE cluster = ?1) + (SELECT count(*) FROM journal WHERE cluster = ?1)
             + (SELECT count(*) FROM requests WHERE cluster = ?1) + (SELECT count(*) FROM episodes WHERE cluster = ?1)
             + (SELECT count(*) FROM meta WHERE cluster = ?1) + (SELECT count(*) FROM poison WHERE cluster = ?1)"
        ),
    ])?;
    let there = |why: &str| StoreError::ClusterExists { cluster: cluster.clone(), why: why.to_owned() };
    if answers[0].is_empty() {
        return Err(there("an instance has served it"));
    }
    match answers[1].first().map_or(Ok(0), |row| row.get_i64(0))? {
        0 => Ok(()),
        rows => Err(there(&format!("{rows} rows carry its name"))),
    }
}
