//! Script commands about what the cluster needs from a node. Those that change the simulated cluster may also be
//! events.
//!
//! - `shared tank kind nfs server 10.99.0.11 by node pve1`: `server` is the configured address; `by node` or `by guest
//!   100` says who really serves it.
//! - `shared lun kind lvm base san by node pve1`; also `kind drbd` and `kind rbd pool cold`.
//! - `drbd vm-101-disk-1 on pve1 pve2 tiebreaker pve3`: a resource; `drbd resyncs for 240`: the seconds that a member needs
//!   after an absence; `drbd disconnects pve2`, `drbd connects pve2`; `drbd helper-too-old`.
//! - `lies 101 on tank`: puts the guest's disk there; also `cd-image 101 on tank` and `cd-image 101 ejected`.
//! - `address pve1 10.50.0.1`: adds an address to a node; `address 100 10.50.0.9` to a guest.
//! - `named 100 truenas`
//! - `more-pool pair size 2 min 2`: adds a replicated pool.
//! - `votes pve1 2`
//! - `expected-votes 1`: root runs `pvecm expected 1`.
//! - `spare pve5 pve6`: sets `budgets.spare_nodes`; `off pve5` shuts a node down cleanly.
//! - `served tank by node pve1`: sets `recovery.served_by_node`; also `by guest 100` and `served tank outside`.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PoolKind;
use pitlane_model::rules::Rules;
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimClusterBuilder;
use pitlane_sim::world::build::new_pool;
use pitlane_sim::world::drbd::{SimDrbd, SimDrbdResource};
use pitlane_sim::world::served_storage::{SimServedStorage, SimStorageProvider};

use crate::recovery::parse_guest_id;
use crate::setup::parse_number;

/// Applies a command that changes the configuration. The returned flag is `false` if the line is not such a command.
pub(crate) fn apply_cluster_needs_setting(
    words: &[&str],
    builder: SimClusterBuilder,
    rules: &mut Rules,
) -> Result<(SimClusterBuilder, bool), String> {
    match words {
        ["spare", nodes @ ..] => {
            rules.budgets.spare_nodes.extend(nodes.iter().map(|node| NodeName::from(*node)));
            let spares = rules.budgets.spare_nodes.clone();
            return Ok((builder.with_change(|world| world.safety.spare_nodes = spares), true));
        }
        ["served", storage, "by", "node", node] => {
            rules.recovery.served_by_node.insert((*storage).into(), (*node).into());
        }
        ["served", storage, "by", "guest", guest] => {
            _ = rules.recovery.served_by.insert((*storage).into(), parse_guest_id(guest)?)
        }
        ["served", storage, "outside"] => {
            rules.recovery.served_outside.insert((*storage).into());
        }
        _ => return Ok((builder, false)),
    }
    Ok((builder, true))
}

/// Applies a command that changes the simulated cluster. Returns `None` if the line is not such a command.
pub(crate) fn apply_cluster_needs_command(world: &mut SimCluster, words: &[&str]) -> Option<Result<(), String>> {
    let known =
        ["shared", "drbd", "lies", "cd-image", "address", "named", "more-pool", "votes", "expected-votes", "off"];
    known.contains(words.first()?).then(|| change_cluster(world, words))
}

fn change_cluster(world: &mut SimCluster, words: &[&str]) -> Result<(), String> {
    match words {
        ["shared", name, "kind", kind, details @ ..] => {
            world.add_served_storage(name, parse_served_storage(kind, details)?)
        }
        ["drbd", rest @ ..] => change_drbd(&mut world.served.drbd, rest)?,
        ["lies", guest, "on", storage] => {
            let nodes = world.nodes.keys().cloned().collect();
            world.guests.get_mut(&parse_guest_id(guest)?).ok_or("no such guest")?.storage_on =
                Some(((*storage).into(), nodes));
        }
        ["cd-image", guest, "on", storage] => {
            world.served.cd_images.insert(parse_guest_id(guest)?, format!("{storage}:iso/tools.iso"));
        }
        ["cd-image", guest, "ejected"] => drop(world.served.cd_images.remove(&parse_guest_id(guest)?)),
        ["address", of, address] => match of.parse() {
            Ok(guest) => drop(world.served.guest_addresses.insert(GuestId(guest), (*address).into())),
            Err(_) => drop(world.served.node_addresses.insert((*of).into(), (*address).into())),
        },
        ["named", guest, name] => {
            world.guests.get_mut(&parse_guest_id(guest)?).ok_or("no such guest")?.name = (*name).into()
        }
        ["more-pool", name, "size", size, "min", min] => {
            let added =
                new_pool(name, PoolKind::Replicated, parse_number(size)? as u32, parse_number(min)? as u32, "host");
            world.ceph.as_mut().ok_or("no Ceph")?.pools.push(added);
        }
        ["votes", node, votes] => world.nodes.get_mut(*node).ok_or("no such node")?.votes = parse_number(votes)? as u32,
        ["expected-votes", votes] => world.human_sets_expected_votes(parse_number(votes)? as u32),
        ["off", node] => world.human_switches_node_off(&(*node).into()),
        _ => return Err("the words do not fit".to_owned()),
    }
    Ok(())
}

fn change_drbd(drbd: &mut SimDrbd, words: &[&str]) -> Result<(), String> {
    let mut add_resource = |name: &str, disks: &[&str], tiebreaker: Option<&str>| {
        let disks = disks.iter().map(|node| NodeName::from(*node)).collect();
        drbd.resources.insert(name.to_owned(), SimDrbdResource { disks, tiebreaker: tiebreaker.map(NodeName::from) });
    };
    match words {
        [name, "on", disks @ .., "tiebreaker", node] => add_resource(name, disks, Some(node)),
        [name, "on", disks @ ..] => add_resource(name, disks, None),
        ["resyncs", "for", secs] => drbd.resync_secs = parse_number(secs)?,
        ["disconnects", node] => drop(drbd.disconnected.insert((*node).into())),
        ["connects", node] => drop(drbd.disconnected.remove(*node)),
        ["helper-too-old"] => drbd.is_helper_too_old = true,
        _ => return Err("the words do not fit".to_owned()),
    }
    Ok(())
}

fn parse_served_storage(kind: &str, mut details: &[&str]) -> Result<SimServedStorage, String> {
    let mut storage = SimServedStorage { kind: kind.to_owned(), ..SimServedStorage::default() };
    while !details.is_empty() {
        match details {
            ["server", server, ..] => storage.server = Some((*server).into()),
            ["base", base, ..] => storage.base = Some((*base).into()),
            ["pool", pool, ..] => storage.pool = Some((*pool).into()),
            ["by", "node", node] => {
                return Ok(SimServedStorage { provider: SimStorageProvider::Node((*node).into()), ..storage });
            }
            ["by", "guest", guest] => {
                return Ok(SimServedStorage { provider: SimStorageProvider::Guest(parse_guest_id(guest)?), ..storage });
            }
            _ => return Err("server, base, pool, and last: by node NAME or by guest ID".to_owned()),
        }
        details = &details[2..];
    }
    Ok(storage)
}
