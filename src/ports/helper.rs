//! The port to the root helper on the members.

use std::collections::BTreeSet;
use std::time::Duration;

use async_trait::async_trait;
use pitlane_model::helper_job::HelperJob;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::description::NodeLinks;
use pitlane_model::observed::drbd::DrbdVolume;
use pitlane_model::observed::software::NodeSoftware;
use pitlane_model::observed::{GuestBackup, HelperView};
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::{PortError, Seen};

/// The root helper on the members, which does what Proxmox's API cannot.
///
/// A helper that is missing, or does not know a request, yields [`PortError::NotConfigured`].
#[async_trait]
pub trait HelperPort: Send + Sync {
    /// Reads the helper's status from a member that is not in `avoid`.
    async fn read_helper_status(&self, avoided_nodes: &BTreeSet<NodeName>) -> Seen<HelperView>;
    /// Calls the node's own helper, with a new login. Returns `None` if it answers, or is not configured.
    async fn find_helper_failure(&self, node: &NodeName) -> Option<PortError>;
    /// Asks the node's SSH server for a sign of life, and returns the address that answered. The caller limits the time.
    async fn probe_node_ssh(&self, node: &NodeName) -> Option<String>;
    async fn set_maintenance(&self, node: &NodeName, state: OnOff) -> Result<(), PortError>;
    /// Arms HA, or disarms it in the mode `ignore`. Success only means that the request is queued.
    async fn set_ha_armed(&self, state: OnOff) -> Result<(), PortError>;
    /// Disarms HA in the same way, and has the nodes arm it when they have booted, if they are set up for that. Any
    /// further request before the boot takes that back.
    async fn disarm_ha_until_boot(&self) -> Result<(), PortError>;
    /// Ends the backup job that runs on the node, through the node's own helper. It works without quorum, and succeeds
    /// if none runs. A job that was waiting for this one begins next.
    async fn end_backup(&self, node: &NodeName) -> Result<(), PortError>;
    /// Lists all backups on a storage, on the first of `nodes` that answers. This is slow, so call it rarely.
    async fn list_backups(
        &self,
        storage: &str,
        nodes: &[NodeName],
        timeout: Duration,
    ) -> Result<Vec<GuestBackup>, PortError>;
    /// Reads the node's links from the node itself.
    async fn read_links(&self, node: &NodeName) -> Result<NodeLinks, PortError>;
    /// Reads DRBD's volumes from the node itself.
    async fn read_drbd_volumes(&self, node: &NodeName) -> Result<Vec<DrbdVolume>, PortError>;
    /// Reads the node's software state from the node itself, with the separate key for rounds.
    async fn read_software(&self, node: &NodeName) -> Result<NodeSoftware, PortError>;
    /// Starts a job. Success only means that it was accepted. The node runs each ID only once.
    async fn begin_job(&self, node: &NodeName, job_id: &str, job: &HelperJob) -> Result<(), PortError>;
}
