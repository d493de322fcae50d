//! The simulated port to the script `pitlane-restore`.

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{BackupDescription, NodeRestoreJobs, RestoreJob};
use pitlane_model::seen::PortError;
use pitlane_ports::RestorePort;

use super::SimulatedPorts;
use crate::world::PortCall;

#[async_trait]
impl RestorePort for SimulatedPorts {
    async fn read_restore_jobs(&self, node: &NodeName) -> Result<NodeRestoreJobs, PortError> {
        self.run_query(PortCall::RestoreLook, |world| world.read_restore_jobs(node))
    }

    async fn describe_backup(
        &self,
        node: &NodeName,
        _kind: GuestKind,
        volume: &str,
    ) -> Result<BackupDescription, PortError> {
        self.run_query(PortCall::BackupDescription, |world| {
            world.require_restore_script_on(node)?;
            world.read_backup_description(node, volume)
        })
    }

    async fn begin_restore_job(&self, job: &RestoreJob) -> Result<(), PortError> {
        self.run_action(PortCall::RestoreCall, |world| world.begin_restore_job(job))
    }

    async fn cancel_restore_job(&self, node: &NodeName, id: &str) -> Result<(), PortError> {
        self.run_action(PortCall::RestoreCall, |world| world.cancel_restore_job(node, id))
    }
}
