//! HA maintenance through Proxmox's API: reads which nodes take the call, and makes it with the helper as the fallback.

use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observation::ReadPlan;
use pitlane_model::observed::PveView;
use pitlane_model::observed::maintenance_api::MaintenanceApiView;
use pitlane_model::on_off::OnOff;
use pitlane_model::rules::Rules;
use pitlane_model::seen::PortError;
use pitlane_ports::MaintenanceCallError;
use tracing::info;

use super::Ports;
use super::reader::Reads;

/// A node's answer changes only with an upgrade or a new role, and each probe is a line in its access log.
const PROBE_AGAIN_AFTER: Duration = Duration::from_secs(60);

/// Makes no call unless the operator has opted in and a node is read in detail.
pub(super) async fn read_maintenance_api(
    ports: &Ports,
    rules: &Rules,
    read_plan: &ReadPlan,
    previous: &PveView,
) -> MaintenanceApiView {
    if !rules.maintenance_api || read_plan.nodes.is_empty() {
        return MaintenanceApiView::default();
    }
    // A call to an offline node would hold up every turn.
    let was_offline = |node: &NodeName| previous.first.last_value().is_some_and(|cluster| !cluster.is_online(node));
    let mut probes = Reads::all_at_once();
    for node in read_plan.nodes.iter().filter(|node| !was_offline(node)) {
        let earlier = previous.maintenance.calls.get(node);
        let call = ports.pve.read_maintenance_call_support(node);
        probes.add(node.clone(), ports.reader().reuse_or_read(earlier, PROBE_AGAIN_AFTER, "Proxmox", call));
    }
    let requests = ports.reader().read("Proxmox", ports.pve.read_maintenance_requests(&read_plan.avoided_members));
    let (calls, requests) = tokio::join!(probes.collect(), requests);
    MaintenanceApiView { calls, requests }
}

/// Falls back to the helper only if the API certainly did not execute the request. HA's refusal stands, a lost answer is
/// settled by the next observation, and the helper's refusal never leads to the API.
pub(super) async fn switch_maintenance(
    ports: &Ports,
    node: &NodeName,
    to: OnOff,
    via_api: bool,
) -> Result<(), PortError> {
    let mut no_way = "the root helper is not configured".to_owned();
    if via_api {
        match ports.pve.set_ha_maintenance(node, to).await {
            Ok(()) => return Ok(()),
            Err(MaintenanceCallError::Failed(error)) => return Err(error),
            Err(MaintenanceCallError::NotExecuted(why)) => {
                info!(node.name = %node, "the API cannot switch HA maintenance of {node}: {why}");
                no_way = format!("{why}, and {no_way}");
            }
        }
    }
    ports.helper.as_ref().ok_or(PortError::NotConfigured(no_way))?.set_maintenance(node, to).await
}
