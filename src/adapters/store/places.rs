//! Places in the budgets that clusters share, the same for every database. Here `?1` is the cluster whose place it is.

use pitlane_model::ids::{BudgetName, CaseId, ClusterName, NodeName};
use pitlane_model::shared::Place;
use pitlane_ports::Claimed;

use super::documents::{instant, stamp};
use super::error::StoreError;
use super::sql::{Query, Row, Transaction, query};

pub fn all() -> Query {
    query!("SELECT budget, cluster, node, case_id, since FROM places ORDER BY budget, cluster, node")
}

pub fn read(rows: &[Row]) -> Result<Vec<Place>, StoreError> {
    let one = |row: &Row| {
        Ok(Place {
            budget: BudgetName(row.text(0)?.to_owned()),
            cluster: ClusterName(row.text(1)?.to_owned()),
            node: NodeName(row.text(2)?.to_owned()),
            case: row.maybe_count(3)?.map(CaseId),
            since: instant("a place in a shared budget", row.text(4)?)?,
        })
    };
    rows.iter().map(one).collect()
}

/// The transaction keeps other claims on this budget out until it ends.
pub fn claim(tx: &mut dyn Transaction, place: &Place, max: u32) -> Result<Claimed, StoreError> {
    let (budget, node) = (&place.budget.0, &place.node.0);
    let others = tx.row(query!(
        "SELECT count(*) FROM places WHERE budget = ?2 AND NOT (cluster = ?1 AND node = ?3)",
        budget,
        node,
    ))?;
    if others.map_or(Ok(0), |row| row.count(0))? >= u64::from(max) {
        return Ok(Claimed::Full);
    }
    tx.write(query!(
        "INSERT INTO places (cluster, budget, node, case_id, since) VALUES (?1, ?2, ?3, ?4, ?5)
         ON CONFLICT (budget, cluster, node) DO UPDATE SET case_id = excluded.case_id",
        budget,
        node,
        place.case.map(|case| case.0),
        stamp(place.since),
    ))?;
    Ok(Claimed::Granted)
}

pub fn release(tx: &mut dyn Transaction, place: &Place) -> Result<(), StoreError> {
    let give = "DELETE FROM places WHERE cluster = ?1 AND budget = ?2 AND node = ?3";
    tx.write(query!(give, &place.budget.0, &place.node.0))
}
