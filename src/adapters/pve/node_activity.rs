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
    let status = client.send_call(&calls::node_status(name), &MemberRoute::preferring_node(node)).await?;
    let lacking = |field: &str| PortError::BadResponse(format!("the status of {node} has no {field}"));
    let uptime_secs =
        status.value.uptime.and_then(|secs| u64::try_from(secs.0).ok()).ok_or_else(|| lacking("uptime"))?;
    let version = status.value.version().ok_or_else(|| lacking("version"))?.to_owned();

    // Stay with the member that has answered, so that a silent address is waited for only once.
    let route = MemberRoute::default().restricted_to_node(&status.via);

    // The tasks come before the guests, so that a task that has ended is never seen without its effect.
    let filter = TaskFilter { limit: Some(TASKS_MAX), ..TaskFilter::default() };
    let rows = client.send_call(&calls::node_tasks(name, &filter), &route).await?.value;
    let mut tasks: Vec<PveTask> = rows.iter().filter_map(|row| task_from_row(node, row)).collect();
    // Proxmox orders the finished tasks by their end.
    tasks.sort_by_key(|task| Reverse(task.started));

    let mut guests = BTreeMap::new();
    for kind in [GuestKind::Qemu, GuestKind::Lxc] {
        let rows = client.send_call(&calls::node_guest_summaries(name, kind), &route).await?.value;
        guests.extend(rows.iter().filter_map(|row| guest_unless_template(kind, row)));
    }
    Ok(NodeActivity { has_answered_directly: status.via == name, uptime_secs, version, guests, tasks })
}

fn guest_unless_template(kind: GuestKind, row: &GuestRow) -> Option<(GuestId, GuestActivity)> {
    if is_flag_set(row.template) {
        return None;
    }

    let live = live_state(kind, row);
    let uptime_secs = row.uptime.0.map_or(0, |secs| secs as u64);
    Some((guest_id_from_vmid(row.vmid)?, GuestActivity { kind, power: live.power, lock: live.lock, uptime_secs }))
}
