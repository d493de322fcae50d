//! Stops the demo's clock while the service reads the cluster for a user.
//!
//! At high speed, a reading would otherwise be minutes old by the time a busy machine has finished the next one.

use std::collections::BTreeSet;
use std::sync::Arc;

use async_trait::async_trait;
use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::api::views::VerdictWithPlan;
use pitlane_model::cluster_stop::StopOptions;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::rounds::Round;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::seen::PortError;
use pitlane_ports::LiveQueries;
use pitlane_reconcile::Reconciler;
use tokio::sync::RwLock;

pub(super) struct QueriesWithClockHeld {
    pub reconciler: Arc<Reconciler>,
    /// Queries share this lock, and the loop takes it exclusively to advance the clock.
    pub clock_lock: Arc<RwLock<()>>,
}

#[async_trait]
impl LiveQueries for QueriesWithClockHeld {
    async fn query_recovery_view(&self, query: &RecoveryQuery) -> Result<RecoveryView, PortError> {
        let _held = self.clock_lock.read().await;
        self.reconciler.query_recovery_view(query).await
    }

    async fn plan_round_or_explain_mistake(&self, file: &RoundFile) -> Result<Result<Round, String>, PortError> {
        let _held = self.clock_lock.read().await;
        self.reconciler.plan_round_or_explain_mistake(file).await
    }

    async fn preview_cluster_stop(&self, options: StopOptions) -> Result<StopPreview, PortError> {
        let _held = self.clock_lock.read().await;
        self.reconciler.preview_cluster_stop(options).await
    }

    async fn assess_nodes(&self, nodes: &[NodeName]) -> Result<Vec<VerdictWithPlan>, PortError> {
        let _held = self.clock_lock.read().await;
        self.reconciler.assess_nodes(nodes).await
    }

    async fn assess_drain(&self, node: &NodeName, shut_down: &BTreeSet<GuestId>) -> Result<VerdictWithPlan, PortError> {
        let _held = self.clock_lock.read().await;
        LiveQueries::assess_drain(&*self.reconciler, node, shut_down).await
    }
}
