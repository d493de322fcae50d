//! A cluster's state moves in from a state directory: in one transaction, once, and never over something that is there.
//!
//! The directory is held meanwhile, and marked as moved before the transaction is asked to stay: whatever happens then, there
//! is never a moment at which both count.

use std::path::Path;
use std::sync::Arc;

use pitlane_model::ids::ClusterName;
use pitlane_ports::NoLease;
use serde::Serialize;

use super::cluster::Cluster;
use super::fleet::PostgresFleet;
use crate::store::error::StoreError;
use crate::store::inspect::{self, Inspected};
use crate::store::meta::Meta;
use crate::store::sql::{Access, Database as _, Query, Transaction, query};
use crate::store::sqlite::Leaving;

/// What was moved.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Moved {
    pub cluster: ClusterName,
    /// As it was read back from the database before it was kept.
    pub holds: Inspected,
}

/// One table: how it is read there, and how a row is written here. What may be missing says its type.
macro_rules! table {
    ($name:literal, $columns:literal, $values:literal) => {
        (
            concat!("SELECT ", $columns, " FROM ", $name),
            concat!("INSERT INTO ", $name, " (cluster, ", $columns, ") VALUES (?1, ", $values, ")"),
        )
    };
}

/// In an order in which no row names one that is not there yet.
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

/// What a file keeps of itself alone: the count of its commits, its own seal.
const META: &str =
    "SELECT key, value FROM meta WHERE key NOT IN ('seal', 'commits') AND key NOT LIKE 'tried%'";

/// Statements that are sent together: an unreadable delivery may have 64 KiB.
const AT_ONCE: usize = 200;

impl PostgresFleet {
    /// Moves a cluster in from its state directory. `to`: where that is, in words for the person who finds the directory later.
    ///
    /// # Errors
    /// The directory is not whole or another process holds it, or the cluster is in the database already: then nothing was moved.
    /// [`StoreError::Unknown`]: it may have been; the directory is marked, and its mark says what to do.
    pub async fn take_over(&self, dir: &Path, cluster: &ClusterName, to: &str) -> Result<Moved, StoreError> {
        let (dir, to) = (dir.to_owned(), to.to_owned());
        let read = move || {
            Leaving::of(
                &dir,
                TABLES.map(|(from, _)| query!(from)).into_iter().chain([query!(META)]).collect(),
            )
        };
        let leaving = Arc::new(tokio::task::spawn_blocking(read).await.map_err(|_| StoreError::Gone)??);
        let here = Cluster { pool: Arc::clone(&self.pool), name: cluster.clone(), lease: Arc::new(NoLease) };
        let (from, name) = (Arc::clone(&leaving), cluster.clone());
        let work = move |tx: &mut dyn Transaction| take_over(tx, &from, &name, &to);
        match here.run(Access::TakeAllIn, "moving a cluster in", work).await {
            Ok(holds) => Ok(Moved { cluster: cluster.clone(), holds }),
            // Nobody knows whether it stays.
            Err(error @ (StoreError::Unknown { .. } | StoreError::Late { .. })) => Err(error),
            Err(error) => {
                leaving.unmark();
                Err(error)
            }
        }
    }
}

fn take_over(
    tx: &mut dyn Transaction,
    leaving: &Leaving,
    cluster: &ClusterName,
    to: &str,
) -> Result<Inspected, StoreError> {
    nobody_there(tx, cluster)?;
    for ((_, into), rows) in TABLES.iter().zip(&leaving.found) {
        for rows in rows.chunks(AT_ONCE) {
            tx.ask(rows.iter().map(|row| Query { values: row.0.clone(), ..query!(into) }).collect())?;
        }
    }
    let mut meta = Meta::default();
    for row in leaving.found.last().into_iter().flatten() {
        meta.set(row.text(0)?, row.maybe_text(1)?.map(str::to_owned));
    }
    meta.write(tx)?;
    // Every row read back, the chain walked: before it stays, and before the old one is given up.
    let holds = inspect::inspect(tx)?;
    if holds != (Inspected { commits: None, ..leaving.holds.clone() }) {
        let why = "what was read back is not what was written; nothing was moved";
        return Err(StoreError::document(format!("cluster {cluster}"), why));
    }
    leaving.mark(to)?;
    Ok(holds)
}

/// Begins with a lease that ran out at once: nobody can take the cluster before the end.
fn nobody_there(tx: &mut dyn Transaction, cluster: &ClusterName) -> Result<(), StoreError> {
    let answers = tx.ask(vec![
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
    let there = |why: &str| StoreError::There { cluster: cluster.clone(), why: why.to_owned() };
    if answers[0].is_empty() {
        return Err(there("an instance has served it"));
    }
    match answers[1].first().map_or(Ok(0), |row| row.number(0))? {
        0 => Ok(()),
        rows => Err(there(&format!("{rows} rows carry its name"))),
    }
}
