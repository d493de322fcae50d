//! The port to the script `pitlane-restore`, which runs restore tests and recoveries on the nodes.

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{BackupDescription, NodeRestoreJobs, RestoreJob};
use pitlane_model::seen::PortError;

/// A node without the script yields [`PortError::NotConfigured`].
#[async_trait]
pub trait RestorePort: Send + Sync {
    async fn read_restore_jobs(&self, node: &NodeName) -> Result<NodeRestoreJobs, PortError>;

    /// Reads the guest configuration in a backup. This takes seconds, so never call it within a turn.
    async fn describe_backup(
        &self,
        node: &NodeName,
        kind: GuestKind,
        volume: &str,
    ) -> Result<BackupDescription, PortError>;

    /// Starts the job on its node, and returns without waiting for it. Does nothing if the node knows the job's ID.
    async fn begin_restore_job(&self, job: &RestoreJob) -> Result<(), PortError>;

    /// See [`pitlane_model::recovery::RestoreCallAction::Cancel`].
    async fn cancel_restore_job(&self, node: &NodeName, id: &str) -> Result<(), PortError>;
}
