//! A counter per cluster that wakes the cluster's loop when new input arrives.
//!
//! The counter is incremented in the transaction that stores the input, so an instance that sees the new count also
//! sees the input. The counter also numbers the entries of [`change_log`](super::change_log), so every change to an
//! episode increments it.

use std::collections::BTreeMap;

use pitlane_model::ids::ClusterName;

use super::conn::{BEGIN_READ, PostgresConnection, TransactionError};
use crate::store::error::StoreError;
use crate::store::sql::{SqlRow, SqlTransaction, query};

/// Increments the cluster's wake counter, and returns its new value.
pub(super) fn increment_wake_counter(tx: &mut dyn SqlTransaction) -> Result<u64, StoreError> {
    let row = tx.query_first_row(query!(
        "INSERT INTO bells (cluster, rung) VALUES (?1, 1) ON CONFLICT (cluster) DO UPDATE SET rung = bells.rung + 1
         RETURNING rung"
    ))?;
    row.unwrap_or_default().get_u64(0)
}

pub(super) fn read_wake_counter(tx: &mut dyn SqlTransaction) -> Result<u64, StoreError> {
    tx.query_first_row(query!("SELECT rung FROM bells WHERE cluster = ?1"))?.map_or(Ok(0), |row| row.get_u64(0))
}

/// Reads the counters of all clusters; the table has only one row for each.
pub(super) async fn read_wake_counters(
    conn: &PostgresConnection,
) -> Result<BTreeMap<ClusterName, u64>, TransactionError> {
    let answers = conn.run_transaction(BEGIN_READ, vec![query!("SELECT cluster, rung FROM bells")]).await?;
    let one = |row: &SqlRow| Ok((ClusterName(row.get_text(0)?.to_owned()), row.get_u64(1)?));
    answers[0].iter().map(one).collect()
}
