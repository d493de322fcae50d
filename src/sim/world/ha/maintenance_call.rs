//! Simulates `PUT /nodes/NODE/maintenance`, which a node has from pve-manager 9.2.33 on.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::HaNodeState;
use pitlane_model::observed::maintenance_api::MaintenanceRequests;
use pitlane_model::on_off::OnOff;

use super::CrmCommand;
use crate::world::{SimActor, SimCluster, SimRefusal};

const FIRST_VERSION: [u32; 3] = [9, 2, 33];

impl SimCluster {
    pub(crate) fn has_maintenance_call(&self, node: &NodeName) -> bool {
        let numbers = |version: &str| version.split('.').map(|part| part.parse().unwrap_or(0)).collect::<Vec<u32>>();
        self.nodes.get(node).is_some_and(|node| numbers(&node.version).as_slice() >= FIRST_VERSION.as_slice())
    }

    /// Refuses with 501 if the node is too old.
    pub(crate) fn require_maintenance_call_on(&self, member: &NodeName, node: &str) -> Result<(), SimRefusal> {
        if self.has_maintenance_call(member) {
            return Ok(());
        }
        let text = format!("Method 'PUT /nodes/{node}/maintenance' not implemented");
        Err(SimRefusal { status: 501, text, parameter: None })
    }

    /// Executes the call on `node`. Unlike the command, it refuses a request that HA would ignore.
    pub(crate) fn execute_maintenance_call(
        &mut self,
        actor: SimActor,
        node: &NodeName,
        to: OnOff,
    ) -> Result<(), SimRefusal> {
        let state = self.ha.nodes.get(node).map(|member| member.state);
        let reason = match state {
            _ if to == OnOff::Off => None,
            _ if !self.ha.armed => Some("HA is disarmed"),
            Some(HaNodeState::Online | HaNodeState::Maintenance) => None,
            Some(_) => Some("the node is not online"),
            None => Some("the node is not known to HA"),
        };
        match reason {
            Some(reason) => Err(SimRefusal::server_error(format!("cannot enable maintenance for '{node}': {reason}"))),
            None => self.set_maintenance(actor, node, node, to),
        }
    }

    /// The requests as `member` reports them in HA's current status.
    pub(crate) fn maintenance_requests_seen_by(&self, member: &NodeName) -> Option<MaintenanceRequests> {
        let queued: BTreeSet<NodeName> = (self.ha.commands.iter())
            .filter_map(|command| match command {
                CrmCommand::Maintenance { node, .. } => Some(node.clone()),
                CrmCommand::Move { .. } => None,
            })
            .collect();
        let requested = self.ha.nodes.iter().filter(|(_, node)| node.requested).map(|(name, _)| name.clone()).collect();
        self.has_maintenance_call(member).then_some(MaintenanceRequests { requested, queued })
    }
}
