//! Builds a `ClusterSnapshot` from one member's cluster status and resource list, without any I/O.
//!
//! If a response lacks something that decisions depend on, such as the quorum or a guest's node, the whole snapshot
//! fails; nothing is guessed.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{ClusterSnapshot, Guest, GuestKind, NodeCapacity, NodeStatus, StorageStatus};
use pitlane_model::seen::PortError;
use pitlane_model::text::address;

use super::views::{
    core_count_rounded_up, guest_id_from_vmid, int_as_secs, is_flag_set, parse_power, stat_as_u64_or_zero,
};
use super::wire::{self, ResourceRow};

fn bad_response_error(message: String) -> PortError {
    PortError::BadResponse(message)
}

/// Builds the cluster's snapshot as `member` sees it. `resources` is that member's response to `/cluster/resources`.
///
/// # Errors
/// A required field is missing.
pub fn build_snapshot(
    member: &NodeName,
    status: &wire::ClusterStatusResponse,
    resources: &[ResourceRow],
) -> Result<ClusterSnapshot, PortError> {
    let quorate = parse_has_quorum(member, status)?;
    let mut nodes = parse_members(member, status)?;
    let mut guests = Vec::with_capacity(resources.len());
    for row in resources {
        match &*row.kind {
            "qemu" | "lxc" => {
                let lost = || bad_response_error(format!("{member} lists {} without a node", &*row.id));
                guests.push(guest_from_row(row).ok_or_else(lost)?);
            }
            "node" => {
                if let Some(node) = row.node.as_deref().and_then(|name| nodes.get_mut(name)) {
                    node.capacity = capacity_from_row(row);
                    node.architecture = architecture_from_row(row);
                }
            }
            "storage" => {
                let node = row.node.as_deref().and_then(|name| nodes.get_mut(name));
                if let (Some(node), Some(name)) = (node, &row.storage) {
                    node.storages.insert(name.0.as_str().to_owned(), storage_from_row(row));
                }
            }
            _ => {}
        }
    }
    let nodes = nodes.into_iter().map(|(name, row)| (NodeName::from(name), row)).collect();
    let cluster = status.cluster_row().and_then(|row| row.name.as_ref()).map(|name| name.0.as_str().to_owned());
    Ok(ClusterSnapshot { member: member.clone(), cluster, quorate, nodes, guests: guests.into_iter().collect() })
}

fn parse_has_quorum(member: &NodeName, status: &wire::ClusterStatusResponse) -> Result<bool, PortError> {
    match status.cluster_row() {
        Some(_) => status
            .reported_quorum()
            .ok_or_else(|| bad_response_error(format!("{member} does not say if it is quorate"))),
        // A standalone node has no cluster row, and cannot lose quorum.
        None => Ok(true),
    }
}

fn parse_members<'a>(
    member: &NodeName,
    status: &'a wire::ClusterStatusResponse,
) -> Result<BTreeMap<&'a str, NodeStatus>, PortError> {
    let mut nodes = BTreeMap::new();
    for row in status.member_rows() {
        let name =
            row.name.as_ref().ok_or_else(|| bad_response_error(format!("{member} lists a node without a name")))?;
        let online = row.online.is_some_and(|flag| flag.0);
        let address = row.ip.as_ref().map(|ip| address::canonical_address(&ip.0).into_owned());
        let row = NodeStatus { online, address, capacity: None, architecture: None, storages: BTreeMap::new() };
        nodes.insert(&**name, row);
    }
    Ok(nodes)
}

fn guest_from_row(row: &ResourceRow) -> Option<(GuestId, Guest)> {
    // If `vmid` is missing, take the number from the row's ID, such as `qemu/100`, which every version has.
    let id = match row.vmid {
        Some(vmid) => guest_id_from_vmid(vmid)?,
        None => GuestId(row.id.split_once('/')?.1.parse().ok()?),
    };
    let memory = stat_as_u64_or_zero(row.maxmem);
    let guest = Guest {
        name: row.name.as_ref().unwrap_or(&row.id).0.as_str().to_owned(),
        kind: if &*row.kind == "lxc" { GuestKind::Lxc } else { GuestKind::Qemu },
        node: NodeName(row.node.as_ref()?.0.clone()),
        power: parse_power(row.status.as_deref()),
        template: is_flag_set(row.template),
        memory,
        memory_used: stat_as_u64_or_zero(row.mem).max(stat_as_u64_or_zero(row.memhost)).min(memory),
        cpus: core_count_rounded_up(row.maxcpu),
        cpu_used: cpu_used_from_row(row),
        lock: row.lock.as_ref().map(|lock| lock.0.as_str().to_owned()),
        // A guest that HA ignores counts as unmanaged, so pitlane moves and starts it.
        ha: row.hastate.as_ref().is_some_and(|state| state.0 != "ignored"),
        pool: row.pool.as_ref().map(|pool| pool.0.as_str().to_owned()),
        uptime: int_as_secs(row.uptime),
    };
    Some((id, guest))
}

fn capacity_from_row(row: &ResourceRow) -> Option<NodeCapacity> {
    // Proxmox omits the figures for an offline node, and if the token lacks the privilege. Return `None` then, because
    // zero would look like a full node.
    row.maxmem?.0?;
    Some(NodeCapacity {
        cores: core_count_rounded_up(row.maxcpu),
        memory: stat_as_u64_or_zero(row.maxmem),
        memory_used: stat_as_u64_or_zero(row.mem),
        cpu_used: cpu_used_from_row(row),
        uptime: int_as_secs(row.uptime),
    })
}

/// Proxmox leaves out the architecture `x86_64`, but also that of a node which has not reported.
fn architecture_from_row(row: &ResourceRow) -> Option<String> {
    let implied = capacity_from_row(row).map(|_| "x86_64");
    row.host_arch.as_deref().or(implied).map(str::to_owned)
}

fn cpu_used_from_row(row: &ResourceRow) -> u32 {
    let figures = row.cpu.and_then(|share| share.0).zip(row.maxcpu.and_then(|threads| threads.0));
    figures.map_or(0, |(share, threads)| (share * threads * 100.0).round() as u32)
}

fn storage_from_row(row: &ResourceRow) -> StorageStatus {
    let figures = row.maxdisk.and_then(|max| max.0).zip(row.disk.and_then(|used| used.0));
    StorageStatus {
        inactive: row.status.as_deref() == Some("unknown"),
        shared: is_flag_set(row.shared),
        free: figures.map(|(max, used)| (max - used).max(0.0) as u64),
    }
}

#[cfg(test)]
mod tests;
