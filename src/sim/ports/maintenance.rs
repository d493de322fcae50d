//! The simulated Proxmox port's calls about HA maintenance.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::maintenance_api::{
    MAINTENANCE_PRIVILEGE, MaintenanceCallObstacle, MaintenanceCallSupport,
};
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::PortError;
use pitlane_ports::MaintenanceCallError;

use super::SimulatedPorts;
use crate::world::{PortCall, SimActor, SimCluster};

impl SimulatedPorts {
    pub(super) fn request_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), MaintenanceCallError> {
        let support = maintenance_call_support(&self.lock_cluster(), node);
        let result = match support {
            Ok(MaintenanceCallSupport::Offered) => self.run_action(PortCall::PveMaintenance, |world| {
                Ok(world.execute_maintenance_call(SimActor::Pitlane, node, to)?)
            }),
            Ok(MaintenanceCallSupport::Unavailable(obstacle)) => {
                return Err(MaintenanceCallError::NotExecuted(obstacle.describe(node)));
            }
            Err(error) => Err(error),
        };
        result.map_err(|error| match error {
            PortError::Unreachable(why) => MaintenanceCallError::NotExecuted(why),
            other => MaintenanceCallError::Failed(other),
        })
    }
}

/// Like the adapter, this asks the node itself.
pub(super) fn maintenance_call_support(
    world: &SimCluster,
    node: &NodeName,
) -> Result<MaintenanceCallSupport, PortError> {
    world.require_reachable_member(node)?;
    let (privilege, path) = MAINTENANCE_PRIVILEGE;
    Ok(match (world.has_maintenance_call(node), world.has_privilege(path, privilege)) {
        (false, _) => MaintenanceCallSupport::Unavailable(MaintenanceCallObstacle::TooOld),
        (true, false) => MaintenanceCallSupport::Unavailable(MaintenanceCallObstacle::NotPermitted),
        (true, true) => MaintenanceCallSupport::Offered,
    })
}
