//! Slots in the budgets that clusters share. A claim locks the budget's row while it counts, so concurrent claims
//! cannot exceed the limit. Like every decision, it also requires its cluster's lease.

use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::ids::ClusterName;
use pitlane_model::rules::shared_budget::BudgetSlot;
use pitlane_model::seen::PortError;
use pitlane_ports::{LeaseCheck, SharedBudgetPort, SlotClaimResult};

use super::cluster::ClusterDatabase;
use super::conn::{BEGIN_READ, PostgresConnection, TransactionError};
use super::pool::{ConnectionPool, TRANSACTION_DEADLINE, attempt};
use crate::store::budget_slots;
use crate::store::sql::{SqlDatabase, SqlTransaction, TransactionMode, query};

/// The shared budgets in PostgreSQL. Created by [`PostgresFleet`](super::PostgresFleet).
#[derive(Clone)]
pub struct PostgresBudgets {
    pub(super) pool: Arc<ConnectionPool>,
    pub(super) lease: Arc<dyn LeaseCheck>,
}

impl PostgresBudgets {
    fn cluster_database(&self, cluster: &ClusterName) -> Box<dyn SqlDatabase> {
        Box::new(ClusterDatabase {
            pool: Arc::clone(&self.pool),
            name: cluster.clone(),
            lease: Arc::clone(&self.lease),
        })
    }
}

/// Locks the budget's row by writing it even if it exists, so that slots are counted after all earlier claims have
/// committed.
const LOCK_BUDGET: &str =
    "INSERT INTO budgets (budget) VALUES (?2) ON CONFLICT (budget) DO UPDATE SET budget = excluded.budget";

#[async_trait]
impl SharedBudgetPort for PostgresBudgets {
    async fn list_slots(&self) -> Result<Vec<BudgetSlot>, PortError> {
        let pool = &self.pool;
        let doing = "reading the shared budgets";
        Ok(attempt!(pool, TRANSACTION_DEADLINE, doing, conn => load_slots(conn))?)
    }

    async fn claim_slot(&self, slot: &BudgetSlot, max: u32) -> Result<SlotClaimResult, PortError> {
        let cluster = self.cluster_database(&slot.cluster);
        let slot = slot.clone();
        let claim = move |tx: &mut dyn SqlTransaction| {
            tx.execute(query!(LOCK_BUDGET, &slot.budget.0))?;
            budget_slots::claim_slot(tx, &slot, max)
        };
        Ok(cluster.run_transaction(TransactionMode::Decide, "taking a slot in a shared budget", claim).await?)
    }

    async fn release_slot(&self, slot: &BudgetSlot) -> Result<(), PortError> {
        let cluster = self.cluster_database(&slot.cluster);
        let slot = slot.clone();
        let release = move |tx: &mut dyn SqlTransaction| budget_slots::release_slot(tx, &slot);
        Ok(cluster.run_transaction(TransactionMode::Decide, "releasing a slot in a shared budget", release).await?)
    }
}

async fn load_slots(conn: &PostgresConnection) -> Result<Vec<BudgetSlot>, TransactionError> {
    Ok(budget_slots::parse_slots(&conn.run_transaction(BEGIN_READ, vec![budget_slots::all_slots_query()]).await?[0])?)
}
