//! The port to the budgets that several clusters share.

use async_trait::async_trait;
use pitlane_model::rules::shared_budget::BudgetSlot;
use pitlane_model::seen::PortError;

/// Stores which nodes occupy the budgets that several clusters share. Each such node holds one slot of a budget.
#[async_trait]
pub trait SharedBudgetPort: Send + Sync {
    /// Lists the occupied slots of all clusters.
    async fn list_slots(&self) -> Result<Vec<BudgetSlot>, PortError>;

    /// Durably claims a slot if fewer than `max_slots` other nodes hold one in its budget. Claiming a slot that the
    /// node already holds succeeds and keeps the time of the first claim. Concurrent claims never exceed `max_slots`.
    async fn claim_slot(&self, slot: &BudgetSlot, max_slots: u32) -> Result<SlotClaimResult, PortError>;

    /// Releases this node's slot. Releasing a slot that is not held succeeds.
    async fn release_slot(&self, slot: &BudgetSlot) -> Result<(), PortError>;
}

/// The result of claiming a slot in a shared budget.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SlotClaimResult {
    Granted,
    /// Other nodes hold all slots of the budget.
    Full,
}
