//! What a member says of the cluster: its list of members and its list of everything, read in one round. Pure.
//!
//! Where an answer does not say something that decisions rest on (who has quorum, where a guest is), the whole opinion fails:
//! nothing here fills a gap with a guess.

use std::collections::BTreeMap;

use pitlane_model::address;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Capacity, Guest, GuestKind, NodeRow, Opinion, Storage};
use pitlane_model::seen::Trouble;

use super::views::{guest_id, is, power, seconds, small, whole};
use super::wire::{self, Resource};

fn nonsense(what: String) -> Trouble {
    Trouble::Nonsense(what)
}

/// What `member` says of the cluster. `resources`: its `/cluster/resources`.
///
/// # Errors
/// What it does not say.
pub fn opinion(
    member: &NodeName,
    status: &wire::ClusterStatus,
    resources: &[Resource],
) -> Result<Opinion, Trouble> {
    let (quorate, mut nodes) = (quorate(member, status)?, members(member, status)?);
    let mut guests = Vec::with_capacity(resources.len());
    for row in resources {
        match &*row.kind {
            "qemu" | "lxc" => {
                let lost = || nonsense(format!("{member} lists {} without a place", &*row.id));
                guests.push(guest(row).ok_or_else(lost)?);
            }
            "node" => {
                if let Some(node) = row.node.as_deref().and_then(|name| nodes.get_mut(name)) {
                    node.capacity = capacity(row);
                }
            }
            "storage" => {
                let node = row.node.as_deref().and_then(|name| nodes.get_mut(name));
                if let (Some(node), Some(name)) = (node, &row.storage) {
                    node.storages.insert(name.0.clone(), storage(row));
                }
            }
            _ => {}
        }
    }
    let nodes = nodes.into_iter().map(|(name, row)| (NodeName::from(name), row)).collect();
    let cluster = status.cluster().and_then(|row| row.name.as_ref()).map(|name| name.0.clone());
    Ok(Opinion { member: member.clone(), cluster, quorate, nodes, guests: guests.into_iter().collect() })
}

fn quorate(member: &NodeName, status: &wire::ClusterStatus) -> Result<bool, Trouble> {
    match status.cluster() {
        Some(_) => {
            status.quorate().ok_or_else(|| nonsense(format!("{member} does not say if it is quorate")))
        }
        // A node that stands alone has no cluster row, and nobody to lose.
        None => Ok(true),
    }
}

fn members<'a>(
    member: &NodeName,
    status: &'a wire::ClusterStatus,
) -> Result<BTreeMap<&'a str, NodeRow>, Trouble> {
    let mut nodes = BTreeMap::new();
    for row in status.members() {
        let name =
            row.name.as_ref().ok_or_else(|| nonsense(format!("{member} lists a node without a name")))?;
        let online = row.online.is_some_and(|flag| flag.0);
        let address = row.ip.as_ref().map(|ip| address::spelt(&ip.0).into_owned());
        let row = NodeRow { online, address, capacity: None, storages: BTreeMap::new() };
        nodes.insert(&**name, row);
    }
    Ok(nodes)
}

fn guest(row: &Resource) -> Option<(GuestId, Guest)> {
    // `qemu/100` says it too, and is there in every version.
    let id = match row.vmid {
        Some(vmid) => guest_id(vmid)?,
        None => GuestId(row.id.split_once('/')?.1.parse().ok()?),
    };
    let memory = whole(row.maxmem);
    let guest = Guest {
        name: row.name.as_ref().unwrap_or(&row.id).0.clone(),
        kind: if &*row.kind == "lxc" { GuestKind::Lxc } else { GuestKind::Qemu },
        node: NodeName::from(row.node.as_deref()?),
        power: power(row.status.as_deref()),
        template: is(row.template),
        memory,
        memory_used: whole(row.mem).max(whole(row.memhost)).min(memory),
        cpus: small(row.maxcpu),
        lock: row.lock.as_ref().map(|lock| lock.0.clone()),
        // pitlane moves and starts a guest that HA ignores.
        ha: row.hastate.as_ref().is_some_and(|state| state.0 != "ignored"),
        pool: row.pool.as_ref().map(|pool| pool.0.clone()),
        uptime: seconds(row.uptime),
    };
    Some((id, guest))
}

fn capacity(row: &Resource) -> Option<Capacity> {
    // An offline node keeps no figures, and without rights there are none; zero would read as a full node.
    row.maxmem?.0?;
    Some(Capacity {
        cores: small(row.maxcpu),
        memory: whole(row.maxmem),
        memory_used: whole(row.mem),
        uptime: seconds(row.uptime),
    })
}

fn storage(row: &Resource) -> Storage {
    let figures = row.maxdisk.and_then(|max| max.0).zip(row.disk.and_then(|used| used.0));
    Storage {
        inactive: row.status.as_deref() == Some("unknown"),
        shared: is(row.shared),
        free: figures.map(|(max, used)| (max - used).max(0.0) as u64),
    }
}

#[cfg(test)]
mod tests;
