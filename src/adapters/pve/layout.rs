//! Reads the configuration of storages and of corosync, and the addresses of a node.

use std::collections::BTreeSet;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Addresses, CephStorage, ClusterLayout};
use pitlane_model::seen::Trouble;

use super::{calls, client::Route, proxmox::Proxmox, survey, views, wire};

pub(super) async fn layout(pve: &Proxmox, avoid: &BTreeSet<NodeName>) -> Result<ClusterLayout, Trouble> {
    let route = Route::avoiding(avoid.iter().map(NodeName::as_str));
    // One after the other, so that the look beside it keeps a connection to the member.
    let storages = pve.client.run(&calls::storages(), &route).await?.value;
    let members = pve.client.run(&calls::cluster_members(), &route).await?.value;
    let qdevice = pve.client.run(&calls::qdevice(), &route).await?.value;
    let enabled = storages.iter().filter(|row| !views::is(row.disable));
    let links = members.iter().map(|member| {
        (NodeName(member.node.0.clone()), addresses([&member.ring0_addr, &member.ring1_addr]).collect())
    });
    Ok(ClusterLayout {
        stores: enabled.map(|row| (row.storage.0.clone(), survey::store(row))).collect(),
        votes: views::votes(&members, &qdevice),
        links: links.collect(),
    })
}

pub(super) async fn interface_addresses(
    pve: &Proxmox,
    node: &NodeName,
    avoid: &BTreeSet<NodeName>,
) -> Result<Addresses, Trouble> {
    let route = Route::avoiding(avoid.iter().map(NodeName::as_str));
    let rows = pve.client.run(&calls::node_network(node.as_str()), &route).await?.value;
    Ok(rows.iter().flat_map(|row| addresses([&row.address, &row.address6])).collect())
}

fn addresses(fields: [&Option<wire::Text>; 2]) -> impl Iterator<Item = String> {
    fields.into_iter().flatten().map(|address| address.0.clone())
}

/// The pools of a filesystem are not in the storage's configuration; these are the names that `pveceph fs create` gives them.
pub(super) fn ceph_storage(row: &wire::StorageConfig) -> Option<CephStorage> {
    let pools = match row.kind.0.as_str() {
        "rbd" => {
            let pools = [row.pool.as_deref().or(Some("rbd")), row.data_pool.as_deref()];
            pools.into_iter().flatten().map(str::to_owned).collect()
        }
        "cephfs" => {
            let name = row.fs_name.as_deref().unwrap_or("cephfs");
            [format!("{name}_data"), format!("{name}_metadata")].into()
        }
        _ => return None,
    };
    let monitors = row.monhost.iter().flat_map(|list| list.split([' ', ',', ';']));
    Some(CephStorage { pools, monitors: monitors.filter(|one| !one.is_empty()).map(str::to_owned).collect() })
}
