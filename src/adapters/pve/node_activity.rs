//! Asks one node what runs on it, for a stop or a start of the whole cluster. None of these calls needs quorum.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestActivity, GuestKind, NodeActivity, PveTask};
use pitlane_model::seen::PortError;

use super::calls::{self, TaskFilter};
use super::client::{MemberRoute, PveClient};
use super::detail::{live_state, task_from_row};
use super::views::{guest_id_from_vmid, is_flag_set};
use super::wire::GuestRow;

/// Proxmox lists the running tasks first. This leaves room for a task of every guest on a large node.
const TASKS_MAX: u32 = 500;

pub(super) async fn read_node_activity(client: &PveClient, node: &NodeName) -> Result<NodeActivity, PortError> {
    let name = node.as_str();
    let route = MemberRoute::preferring_node(node);

    // The tasks come before the guests, so that a task that has ended is never seen without its effect.
    let filter = TaskFilter { limit: Some(TASKS_MAX), ..TaskFilter::default() };
    let status_call = calls::node_status(name);
    let tasks_call = calls::node_tasks(name, &filter);
    let (status, task_rows) =
        tokio::try_join!(client.send_call(&status_call, &route), client.send_call(&tasks_call, &route))?;

    let lacking = |field: &str| PortError::BadResponse(format!("the status of {node} has no {field}"));
    let uptime_secs =
        status.value.uptime.and_then(|secs| u64::try_from(secs.0).ok()).ok_or_else(|| lacking("uptime"))?;
    let version = status.value.version().ok_or_else(|| lacking("version"))?.to_owned();

    let mut tasks: Vec<PveTask> = task_rows.value.iter().filter_map(|row| task_from_row(node, row)).collect();
    // Proxmox orders the finished tasks by their end.
    tasks.sort_by_key(|task| Reverse(task.started));

    // Stay with the member that has answered, so that a silent address is waited for only once.
    let route = MemberRoute::default().restricted_to_node(&status.via);
    let (mut guests, containers, boot_delay_secs) = tokio::try_join!(
        read_guests(client, node, GuestKind::Qemu, &route),
        read_guests(client, node, GuestKind::Lxc, &route),
        read_boot_delay(client, node, uptime_secs, &route),
    )?;
    guests.extend(containers);

    Ok(NodeActivity { has_answered_directly: status.via == name, uptime_secs, boot_delay_secs, version, guests, tasks })
}

async fn read_boot_delay(
    client: &PveClient,
    node: &NodeName,
    uptime_secs: u64,
    route: &MemberRoute,
) -> Result<u64, PortError> {
    if uptime_secs >= NodeActivity::BOOT_DELAY_READ_FOR_SECS {
        return Ok(0);
    }
    match client.send_call(&calls::node_config(node.as_str()), route).await.map_err(PortError::from) {
        Ok(config) => Ok(config.value.boot_delay_secs.map_or(0, |secs| secs.0.unsigned_abs())),
        // A refusal would last, and must keep neither a stop nor a start from the node.
        Err(PortError::Refused(_)) => Ok(0),
        Err(error) => Err(error),
    }
}

pub(super) async fn read_qemu_states(
    client: &PveClient,
    node: &NodeName,
) -> Result<BTreeMap<GuestId, String>, PortError> {
    let call = calls::node_guests(node.as_str(), GuestKind::Qemu);
    let rows = client.send_call(&call, &MemberRoute::preferring_node(node)).await?.value;

    let state_of = |row: &GuestRow| guest_id_from_vmid(row.vmid).zip(live_state(GuestKind::Qemu, row).qemu);
    Ok(rows.iter().filter_map(state_of).collect())
}

async fn read_guests(
    client: &PveClient,
    node: &NodeName,
    kind: GuestKind,
    route: &MemberRoute,
) -> Result<BTreeMap<GuestId, GuestActivity>, PortError> {
    let rows = client.send_call(&calls::node_guest_summaries(node.as_str(), kind), route).await?.value;
    Ok(rows.iter().filter_map(|row| guest_unless_template(kind, row)).collect())
}

fn guest_unless_template(kind: GuestKind, row: &GuestRow) -> Option<(GuestId, GuestActivity)> {
    if is_flag_set(row.template) {
        return None;
    }

    let live = live_state(kind, row);
    let uptime_secs = row.uptime.0.map_or(0, |secs| secs as u64);
    Some((guest_id_from_vmid(row.vmid)?, GuestActivity { kind, power: live.power, lock: live.lock, uptime_secs }))
}
