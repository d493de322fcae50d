//! What one node says about itself, its guests and its tasks, as the simulated Proxmox port reports it.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::finished_nodes::NodeWorkload;
use pitlane_model::observed::{GuestActivity, GuestKind, NodeActivity, NodeDetail, PveTask, ShutdownState, TaskEnd};
use pitlane_model::seen::PortError;

use super::guest_detail::read_live_state;
use crate::world::{SimCluster, SimGuest, SimNodeState, SimTask, SimTaskState};

/// Tasks that ended longer ago than this are not listed.
const ENDED_TASK_AGE_MAX: SignedDuration = SignedDuration::from_hours(6);

pub(super) fn read_node_detail(
    world: &SimCluster,
    called_member: &NodeName,
    name: &NodeName,
) -> Result<NodeDetail, PortError> {
    let node = world.proxy_to_node(called_member, name)?;
    world.refuse_without_sys_audit_privilege(&format!("/nodes/{name}"))?;
    Ok(NodeDetail {
        live: visible_guests_on(world, name).map(|(id, guest)| (*id, guest.power_state())).collect(),
        tasks: read_recent_tasks(world, called_member, name)?,
        services: Some(node.services.keys().map(|s| (s.clone(), node.is_service_running(s))).collect()),
        clock_ahead: node.clock_ahead - world.our_clock,
        version: node.version.clone(),
        maintained: match node.state {
            SimNodeState::ShuttingDown { .. } => ShutdownState::ShuttingDown,
            _ => ShutdownState::No,
        },
    })
}

pub(super) fn read_node_workload(
    world: &SimCluster,
    called_member: &NodeName,
    name: &NodeName,
) -> Result<NodeWorkload, PortError> {
    let detail = NodeDetail { services: None, ..read_node_detail(world, called_member, name)? };
    let guests = visible_guests_on(world, name).map(|(id, guest)| (*id, read_live_state(world, guest))).collect();
    Ok(NodeWorkload { detail, guests })
}

/// Every member is one of pitlane's endpoints, so the node is asked at its own address.
pub(super) fn read_node_activity(world: &SimCluster, name: &NodeName) -> Result<NodeActivity, PortError> {
    let node = world.require_reachable_member(name)?;
    world.refuse_without_sys_audit_privilege(&format!("/nodes/{name}"))?;
    if world.injected_failures.slow_nodes.contains(name) {
        return Err(PortError::TooSlow(format!("{name} did not answer in time")));
    }

    let describe = |guest: &SimGuest| GuestActivity {
        kind: guest.kind,
        power: guest.power_state(),
        lock: guest.lock.clone(),
        uptime_secs: guest.uptime_secs(world.now),
    };
    let guests = visible_guests_on(world, name).filter(|(_, guest)| !guest.template);
    let uptime_secs = node.uptime_secs(world.now);
    Ok(NodeActivity {
        has_answered_directly: true,
        uptime_secs,
        boot_delay_secs: if uptime_secs < NodeActivity::BOOT_DELAY_READ_FOR_SECS { node.boot_delay_secs } else { 0 },
        version: node.version.clone(),
        guests: guests.map(|(id, guest)| (*id, describe(guest))).collect(),
        tasks: read_recent_tasks(world, name, name)?,
    })
}

pub(super) fn read_qemu_states(world: &SimCluster, name: &NodeName) -> Result<BTreeMap<GuestId, String>, PortError> {
    world.require_reachable_member(name)?;
    let vms = visible_guests_on(world, name).filter(|(_, guest)| guest.kind == GuestKind::Qemu);
    Ok(vms.map(|(id, guest)| (*id, guest.run.qemu_status().to_owned())).collect())
}

fn visible_guests_on<'a>(world: &'a SimCluster, name: &NodeName) -> impl Iterator<Item = (&'a GuestId, &'a SimGuest)> {
    let on_node = world.guests.iter().filter(move |(_, guest)| &guest.node == name);
    on_node.filter(move |(id, _)| world.has_privilege(&format!("/vms/{id}"), "VM.Audit"))
}

fn read_recent_tasks(world: &SimCluster, called_member: &NodeName, name: &NodeName) -> Result<Vec<PveTask>, PortError> {
    let is_recent = |task: &&SimTask| match &task.state {
        SimTaskState::Running => true,
        SimTaskState::Ended { at, .. } => *at >= world.now - ENDED_TASK_AGE_MAX,
    };
    let recent = world.list_tasks_on(called_member, name)?.into_iter().filter(is_recent);
    Ok(recent.map(|task| to_observed_task(world, task)).collect())
}

pub(super) fn to_observed_task(world: &SimCluster, task: &SimTask) -> PveTask {
    PveTask {
        upid: task.upid.clone(),
        node: task.node.clone(),
        kind: task.kind.to_owned(),
        guest: task.guest,
        started: world.to_pitlane_clock(task.started),
        ended: match &task.state {
            SimTaskState::Running => None,
            SimTaskState::Ended { at, status } => {
                Some(TaskEnd { at: world.to_pitlane_clock(*at), status: status.clone() })
            }
        },
    }
}
