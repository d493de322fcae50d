//! Switches HA maintenance through the API, and finds out beforehand whether a node takes that call.
//!
//! The contacted member looks a call up before it forwards it, so an old member answers 501 for a new node. The call
//! therefore goes to the node itself first, which executes it in any case, and then to the other members.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::maintenance_api::{MaintenanceCallObstacle, MaintenanceCallSupport, MaintenanceRequests};
use pitlane_model::on_off::OnOff;
use pitlane_model::seen::PortError;
use pitlane_ports::MaintenanceCallError;

use super::calls::{self, MAINTENANCE_MODE};
use super::client::MemberRoute;
use super::error::{ProxyFailure, PveError};
use super::proxmox::ProxmoxAdapter;
use super::request::PveCall;
use super::views::is_flag_set;
use super::wire::{HaStatusRow, IgnoredResponse};

impl ProxmoxAdapter {
    pub(super) async fn request_maintenance(&self, node: &NodeName, to: OnOff) -> Result<(), MaintenanceCallError> {
        let call = calls::set_node_maintenance(node.as_str(), to == OnOff::On);
        self.send_maintenance_call(node, &call).await.map_err(|error| {
            if was_never_executed(&error) {
                MaintenanceCallError::NotExecuted(without_unknown_outcome(error).to_string())
            } else {
                MaintenanceCallError::Failed(error.into())
            }
        })
    }

    /// Sends the call with a value that it does not accept. Proxmox checks the path, then the privilege, and then, on the
    /// node itself, the value.
    pub(super) async fn probe_maintenance_call(&self, node: &NodeName) -> Result<MaintenanceCallSupport, PortError> {
        let unavailable = |obstacle| Ok(MaintenanceCallSupport::Unavailable(obstacle));
        let call = calls::probe_node_maintenance(node.as_str());
        match self.send_maintenance_call(node, &call).await.map_err(without_unknown_outcome) {
            Err(PveError::BadParameters { errors, .. }) if errors.keys().eq([MAINTENANCE_MODE]) => {
                Ok(MaintenanceCallSupport::Offered)
            }
            Err(PveError::NotImplemented { .. }) => unavailable(MaintenanceCallObstacle::TooOld),
            Err(PveError::Forbidden { .. }) => unavailable(MaintenanceCallObstacle::NotPermitted),
            Err(error) => Err(error.into()),
            Ok(()) => Err(PortError::BadResponse(format!("{call}: an invalid mode was accepted"))),
        }
    }

    pub(super) async fn fetch_maintenance_requests(
        &self,
        avoided_nodes: &BTreeSet<NodeName>,
    ) -> Result<MaintenanceRequests, PortError> {
        let route = MemberRoute::excluding_nodes(avoided_nodes);
        let rows = self.client.send_call(&calls::ha_current_status(), &route).await?.value;
        let nodes_with = |flag: fn(&HaStatusRow) -> bool| {
            let flagged = rows.iter().filter(|row| &*row.kind == "lrm" && flag(row));
            flagged.filter_map(|row| row.node.as_deref().map(NodeName::from)).collect()
        };
        Ok(MaintenanceRequests {
            requested: nodes_with(|row| is_flag_set(row.maintenance_requested)),
            queued: nodes_with(|row| is_flag_set(row.maintenance_request_queued)),
        })
    }

    /// Goes on to another member only after an answer that rules out any effect.
    async fn send_maintenance_call(&self, node: &NodeName, call: &PveCall<IgnoredResponse>) -> Result<(), PveError> {
        let mut members = self.client.ordered_endpoints(&MemberRoute::default());
        members.sort_by_key(|member| member.node != node.as_str());
        let mut last_error = None;
        for member in members {
            let route = MemberRoute::default().restricted_to_node(&member.node);
            match self.client.send_call(call, &route).await {
                Ok(_) => return Ok(()),
                Err(error @ PveError::NotImplemented { .. }) if member.node != node.as_str() => {
                    last_error = Some(error);
                }
                Err(error @ PveError::Unreachable { .. }) => last_error = last_error.or(Some(error)),
                Err(error) => return Err(error),
            }
        }
        Err(last_error.unwrap_or_else(|| self.client.no_endpoint_error(call.to_string())))
    }
}

/// Whether the request certainly did not get as far as HA.
fn was_never_executed(error: &PveError) -> bool {
    match error {
        PveError::OutcomeUnknown { because, .. } => {
            matches!(**because, PveError::Proxy { failure: ProxyFailure::NotConnected, .. })
        }
        PveError::NotImplemented { .. }
        | PveError::Forbidden { .. }
        | PveError::Unreachable { .. }
        | PveError::NoEndpoint { .. } => true,
        _ => false,
    }
}

fn without_unknown_outcome(error: PveError) -> PveError {
    match error {
        PveError::OutcomeUnknown { because, .. } => *because,
        other => other,
    }
}
