//! One row a cluster, which counts how often something came in for it. Counted in the transaction that takes it in, so that an
//! instance that sees the count finds what it was counted for.

use std::collections::BTreeMap;

use pitlane_model::ids::ClusterName;

use super::conn::{Conn, Failure, READ};
use crate::store::sql::{Query, Row, query};

pub(super) fn wake(cluster: &ClusterName) -> Query {
    query!(
        "INSERT INTO bells (cluster, rung) VALUES (?1, 1) ON CONFLICT (cluster) DO UPDATE SET rung = bells.rung + 1",
        &cluster.0,
    )
}

/// Of all clusters: the table is as short as the list of them.
pub(super) async fn counts(conn: &Conn) -> Result<BTreeMap<ClusterName, u64>, Failure> {
    let answers = conn.whole(READ, vec![query!("SELECT cluster, rung FROM bells")]).await?;
    let one = |row: &Row| Ok((ClusterName(row.text(0)?.to_owned()), row.count(1)?));
    answers[0].iter().map(one).collect()
}
