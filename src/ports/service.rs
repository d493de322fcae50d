//! What the front ends may ask of the running service: a reload of its configuration, a check of its setup, and
//! live queries.

use std::collections::BTreeSet;
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::api::cluster_stop::StopPreview;
use pitlane_model::api::doctor::DoctorFindings;
use pitlane_model::api::drill::{DrillRequest, DrillResult};
use pitlane_model::api::recovery::{RecoveryQuery, RecoveryView};
use pitlane_model::api::views::{ActiveConfig, VerdictWithPlan};
use pitlane_model::cluster_stop::StopOptions;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::rounds::Round;
use pitlane_model::rules::rounds::RoundFile;
use pitlane_model::seen::PortError;

/// The configuration of a running service. Front ends can request a reload but never read the files themselves.
#[async_trait]
pub trait ConfigPort: Send + Sync {
    /// Reads all files again. An invalid configuration changes nothing; a valid one applies from the next turn.
    async fn reload_config(&self) -> ActiveConfig;
    fn active_config(&self) -> ActiveConfig;
}

/// The checks of `pitlane doctor`, for one cluster of a running service.
#[async_trait]
pub trait DoctorPort: Send + Sync {
    /// Asks every configured system whether it lets pitlane do its work. It changes nothing and sends no notice.
    async fn examine_setup(&self) -> DoctorFindings;

    /// Tests one link for a drill. A simulated setup has none.
    async fn test_drill_link(&self, _request: DrillRequest) -> DrillResult {
        DrillResult::Skipped("this link is simulated".to_owned())
    }
}

/// Verdicts are waited for as long as the cluster answers, because the work grows with the guests. Each reading has its
/// own deadline, so this limit only frees the connection of a query that hangs.
pub const VERDICTS_WITHIN: Duration = Duration::from_secs(900);

/// Queries that observe the cluster on request and never change it.
#[async_trait]
pub trait LiveQueries: Send + Sync {
    /// Computes a fresh verdict and plan. Failed reads appear in the verdict; an error means that there is
    /// no verdict. The guests in `shut_down` are shut down instead of moved.
    async fn assess_drain(&self, node: &NodeName, shut_down: &BTreeSet<GuestId>) -> Result<VerdictWithPlan, PortError>;

    /// Assesses a drain that names no guest.
    async fn assess_node(&self, node: &NodeName) -> Result<VerdictWithPlan, PortError> {
        self.assess_drain(node, &BTreeSet::new()).await
    }

    /// Assesses a drain of each node alone, and keeps their order.
    async fn assess_nodes(&self, nodes: &[NodeName]) -> Result<Vec<VerdictWithPlan>, PortError> {
        let mut verdicts = Vec::new();
        for node in nodes {
            verdicts.push(self.assess_node(node).await?);
        }
        Ok(verdicts)
    }

    /// Builds the recovery view from the stored recovery info. The cluster is read only if the query asks for a node's
    /// plan, and the plan is shown even if that read fails.
    async fn query_recovery_view(&self, query: &RecoveryQuery) -> Result<RecoveryView, PortError>;

    /// Plans the round that `file` describes. This takes several seconds, and longer with more nodes. The inner error
    /// says what is wrong with the file.
    async fn plan_round_or_explain_mistake(&self, file: &RoundFile) -> Result<Result<Round, String>, PortError>;

    /// Plans a stop of the whole cluster. This takes seconds, and longer with more guests.
    async fn preview_cluster_stop(&self, options: StopOptions) -> Result<StopPreview, PortError>;
}
