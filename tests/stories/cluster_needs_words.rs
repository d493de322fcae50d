//! Lines of a script about what the cluster needs from a node. Those about the world may be events, too.
//!
//! ```text
//! shared tank kind nfs server 10.99.0.11 by node pve1    `server`: as configured; `by`: who serves it in truth (or: by guest 100)
//! shared lun kind lvm base san by node pve1              also: kind drbd; kind rbd pool cold
//! lies 101 on tank                                       its disk; `cd-image 101 on tank`, `cd-image 101 ejected`
//! address pve1 10.50.0.1                                 a second one; of a guest: address 100 10.50.0.9
//! named 100 truenas
//! more-pool pair size 2 min 2                            a replicated pool beside the others
//! votes pve1 2
//! expected-votes 1                                       root runs pvecm expected 1
//! spare pve5 pve6                                        budgets.spare_nodes; `off pve5` switches one off in good order
//! served tank by node pve1                               recovery.served_by_node; also: by guest 100; served tank outside
//! ```

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::PoolKind;
use pitlane::model::rules::Rules;
use pitlane::sim::World;
use pitlane::sim::world::Builder;
use pitlane::sim::world::build::pool;
use pitlane::sim::world::served_storage::{Provider, ServedStorage};

use crate::stories::recovery::id;
use crate::stories::setting::number;

/// The keys of the configuration. `false`: these words are about something else.
pub fn in_rules(words: &[&str], builder: Builder, rules: &mut Rules) -> Result<(Builder, bool), String> {
    match words {
        ["spare", nodes @ ..] => {
            rules.budgets.spare_nodes.extend(nodes.iter().map(|node| NodeName::from(*node)));
            let spares = rules.budgets.spare_nodes.clone();
            return Ok((builder.with(|world| world.safety.spare_nodes = spares), true));
        }
        ["served", storage, "by", "node", node] => {
            rules.recovery.served_by_node.insert((*storage).into(), (*node).into());
        }
        ["served", storage, "by", "guest", guest] => {
            _ = rules.recovery.served_by.insert((*storage).into(), id(guest)?)
        }
        ["served", storage, "outside"] => {
            rules.recovery.served_outside.insert((*storage).into());
        }
        _ => return Ok((builder, false)),
    }
    Ok((builder, true))
}

/// `None`: these words are about something else.
pub fn in_world(world: &mut World, words: &[&str]) -> Option<Result<(), String>> {
    let known =
        ["shared", "lies", "cd-image", "address", "named", "more-pool", "votes", "expected-votes", "off"];
    known.contains(words.first()?).then(|| change(world, words))
}

fn change(world: &mut World, words: &[&str]) -> Result<(), String> {
    match words {
        ["shared", name, "kind", kind, details @ ..] => {
            world.add_served_storage(name, storage(kind, details)?)
        }
        ["lies", guest, "on", storage] => {
            let nodes = world.nodes.keys().cloned().collect();
            world.guests.get_mut(&id(guest)?).ok_or("no such guest")?.storage_on =
                Some(((*storage).into(), nodes));
        }
        ["cd-image", guest, "on", storage] => {
            world.served.cd_images.insert(id(guest)?, format!("{storage}:iso/tools.iso"));
        }
        ["cd-image", guest, "ejected"] => drop(world.served.cd_images.remove(&id(guest)?)),
        ["address", of, address] => match of.parse() {
            Ok(guest) => drop(world.served.guest_addresses.insert(GuestId(guest), (*address).into())),
            Err(_) => drop(world.served.node_addresses.insert((*of).into(), (*address).into())),
        },
        ["named", guest, name] => {
            world.guests.get_mut(&id(guest)?).ok_or("no such guest")?.name = (*name).into()
        }
        ["more-pool", name, "size", size, "min", min] => {
            let added = pool(name, PoolKind::Replicated, number(size)? as u32, number(min)? as u32, "host");
            world.ceph.as_mut().ok_or("no Ceph")?.pools.push(added);
        }
        ["votes", node, votes] => {
            world.nodes.get_mut(*node).ok_or("no such node")?.votes = number(votes)? as u32
        }
        ["expected-votes", votes] => world.human_expects_votes(number(votes)? as u32),
        ["off", node] => world.human_switches_off(&(*node).into()),
        _ => return Err("the words do not fit".to_owned()),
    }
    Ok(())
}

fn storage(kind: &str, mut details: &[&str]) -> Result<ServedStorage, String> {
    let mut storage = ServedStorage { kind: kind.to_owned(), ..ServedStorage::default() };
    while !details.is_empty() {
        match details {
            ["server", server, ..] => storage.server = Some((*server).into()),
            ["base", base, ..] => storage.base = Some((*base).into()),
            ["pool", pool, ..] => storage.pool = Some((*pool).into()),
            ["by", "node", node] => {
                return Ok(ServedStorage { provider: Provider::Node((*node).into()), ..storage });
            }
            ["by", "guest", guest] => {
                return Ok(ServedStorage { provider: Provider::Guest(id(guest)?), ..storage });
            }
            _ => return Err("server, base, pool, and last: by node NAME or by guest ID".to_owned()),
        }
        details = &details[2..];
    }
    Ok(storage)
}
