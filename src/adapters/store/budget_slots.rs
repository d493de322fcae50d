//! Stores the slots that nodes hold in budgets that several clusters share. The SQL here serves every supported
//! database. In these statements `?1` is the cluster that holds the slot.

use pitlane_model::ids::{BudgetName, CaseId, ClusterName, NodeName};
use pitlane_model::rules::shared_budget::BudgetSlot;
use pitlane_ports::SlotClaimResult;

use super::documents::{format_timestamp, parse_timestamp};
use super::error::StoreError;
use super::sql::{SqlQuery, SqlRow, SqlTransaction, query};

pub(crate) fn all_slots_query() -> SqlQuery {
    query!("SELECT budget, cluster, node, case_id, since FROM places ORDER BY budget, cluster, node")
}

pub(crate) fn parse_slots(rows: &[SqlRow]) -> Result<Vec<BudgetSlot>, StoreError> {
    let one = |row: &SqlRow| {
        Ok(BudgetSlot {
            budget: BudgetName(row.get_text(0)?.to_owned()),
            cluster: ClusterName(row.get_text(1)?.to_owned()),
            node: NodeName::from(row.get_text(2)?),
            case: row.get_optional_u64(3)?.map(CaseId),
            since: parse_timestamp("a slot in a shared budget", row.get_text(4)?)?,
        })
    };
    rows.iter().map(one).collect()
}

/// Takes a slot in a shared budget, unless other nodes already hold `max_slots`. The caller's transaction must lock out
/// other claims on this budget.
pub(super) fn claim_slot(
    tx: &mut dyn SqlTransaction,
    slot: &BudgetSlot,
    max_slots: u32,
) -> Result<SlotClaimResult, StoreError> {
    let budget = &slot.budget.0;
    let node = slot.node.as_str();
    let others = tx.query_first_row(query!(
        "SELECT count(*) FROM places WHERE budget = ?2 AND NOT (cluster = ?1 AND node = ?3)",
        budget,
        node,
    ))?;
    if others.map_or(Ok(0), |row| row.get_u64(0))? >= u64::from(max_slots) {
        return Ok(SlotClaimResult::Full);
    }
    tx.execute(query!(
        "INSERT INTO places (cluster, budget, node, case_id, since) VALUES (?1, ?2, ?3, ?4, ?5)
         ON CONFLICT (budget, cluster, node) DO UPDATE SET case_id = excluded.case_id",
        budget,
        node,
        slot.case.map(|case| case.0),
        format_timestamp(slot.since),
    ))?;
    Ok(SlotClaimResult::Granted)
}

pub(super) fn release_slot(tx: &mut dyn SqlTransaction, slot: &BudgetSlot) -> Result<(), StoreError> {
    let give = "DELETE FROM places WHERE cluster = ?1 AND budget = ?2 AND node = ?3";
    tx.execute(query!(give, &slot.budget.0, slot.node.as_str()))
}
