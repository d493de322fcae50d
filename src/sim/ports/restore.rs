//! The simulated port to the script `pitlane-restore`.

use async_trait::async_trait;
use pitlane_model::ids::NodeName;
use pitlane_model::recovery::{NodeRestoreJobs, RestoreJob};
use pitlane_model::seen::PortError;
use pitlane_ports::RestorePort;

use super::SimulatedPorts;
use crate::world::PortCall;

#[async_trait]
impl RestorePort for SimulatedPorts {
    async fn read_restore_jobs(&self, node: &NodeName) -> Result<NodeRestoreJobs, PortError> {
        self.run_query(PortCall::RestoreLook, |world| world.read_restore_jobs(node))
    }

    async fn begin_restore_job(&self, job: &RestoreJob) -> Result<(), PortError> {
        self.run_action(PortCall::RestoreCall, |world| world.begin_restore_job(job))
    }

    async fn cancel_restore_job(&self, node: &NodeName, id: &str) -> Result<(), PortError> {
        self.run_action(PortCall::RestoreCall, |world| world.cancel_restore_job(node, id))
    }
}
