//! A counter per cluster that wakes its loop when new input arrives. It is incremented in the transaction that stores
//! the input, so an instance that sees the new count also sees the input.

use std::collections::BTreeMap;

use pitlane_model::ids::ClusterName;

use super::conn::{BEGIN_READ, PostgresConnection, TransactionError};
use crate::store::sql::{SqlQuery, SqlRow, query};

pub(super) fn increment_wake_counter(cluster: &ClusterName) -> SqlQuery {
    query!(
        "INSERT INTO bells (cluster, rung) VALUES (?1, 1) ON CONFLICT (cluster) DO UPDATE SET rung = bells.rung + 1",
        &cluster.0,
    )
}

/// Reads the counters of all clusters; the table has only one row for each.
pub(super) async fn read_wake_counters(
    conn: &PostgresConnection,
) -> Result<BTreeMap<ClusterName, u64>, TransactionError> {
    let answers = conn.run_transaction(BEGIN_READ, vec![query!("SELECT cluster, rung FROM bells")]).await?;
    let one = |row: &SqlRow| Ok((ClusterName(row.get_text(0)?.to_owned()), row.get_u64(1)?));
    answers[0].iter().map(one).collect()
}
