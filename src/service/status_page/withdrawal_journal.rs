//! Writes withdrawals into the journal. Any instance stores a withdrawal at once, but only the leader may write the
//! journal, so the entry follows from here.

use std::sync::Arc;
use std::time::Duration;

use pitlane_model::record::{Record as _, RecordFilter};
use pitlane_model::seen::PortError;
use pitlane_model::state::TurnDecision;
use pitlane_model::status_page::StatusWithdrawal;
use pitlane_ports::StorePort;

use super::StatusPagePublisher;

/// The longest delay after a failure or a change of the leader. Otherwise the changed page wakes the loop.
const RETRY_EVERY: Duration = Duration::from_secs(30);

impl StatusPagePublisher {
    /// `leader_store` returns the store while this instance holds the lease. Never returns.
    pub(crate) async fn run_withdrawal_journal_loop(&self, leader_store: impl Fn() -> Option<Arc<dyn StorePort>>) {
        let mut editions = self.page.rendered.subscribe();
        loop {
            if let Some(store) = leader_store()
                && let Err(why) = self.write_withdrawals_to_journal(&*store).await
            {
                // The turns themselves report a store that fails.
                tracing::debug!("a withdrawal is not in the journal yet: {why}");
            }
            let _ = tokio::time::timeout(RETRY_EVERY, editions.changed()).await;
        }
    }

    /// Stores each entry together with the mark that it was written, so that none is lost or doubled.
    ///
    /// # Errors
    /// The store cannot be read or written.
    pub async fn write_withdrawals_to_journal(&self, store: &dyn StorePort) -> Result<(), PortError> {
        let pending: Vec<StatusWithdrawal> = self.records.read_records(RecordFilter::Pending).await?;
        if pending.is_empty() {
            return Ok(());
        }
        let mut decision = TurnDecision::default();
        let now = self.clock.now();
        for withdrawal in pending {
            decision.notes.push(withdrawal.to_journal_entry(now));
            decision.records.push(StatusWithdrawal { in_journal: true, ..withdrawal }.to_write());
        }
        store.commit_decision(&decision, now).await.map_err(|why| PortError::Refused(why.to_string()))
    }
}
