//! Lines of a script about what a node offers and what a guest needs: in a setting, or as an event. Sizes are GiB.
//!
//! ```text
//! node pve2 uses 44                      the system and its OSDs; without the line, 2
//! node pve2 caches 16                    ZFS: shown as used, and gives way
//! node pve3 threads 8                    without the line, 16
//! node pve3 level 2                      x86-64-v2 with AES, 3 (the usual) or 4; another model for each level
//! node pve1 flags +hle +rtm -fma         the model keeps its name
//! node pve1 runs 8.4.14                  with version 8: machines up to 9.2, and HA groups instead of rules
//! shared-storage nas on pve1 pve2
//! storage nas fails on pve3              unlike `dies`, the cluster's list calls it available for five more minutes
//! storage nas dies at-boot on pve3       once, at the node's next boot
//! mapping gpu [live] on pve1 pve2        a resource mapping; `live`: a PCI device that can move live
//! give 101 use 40                        what it really uses; `gib N` alone makes that half of N
//! give 101 sockets 2 cores 8 [vcpus 4]
//! give 101 storage nas                   its disk lies there
//! give 101 volume-of 9999                a local volume that this ID owns, beside a local disk of its own
//! give 101 hostpci0 mapping gpu          or usb0, virtiofs0
//! give 101 vnc-clipboard                 holds a machine older than 10.1
//! give 101 cicustom on pve1 pve2         a cloud-init drive, and a local snippet that these nodes have
//! give 101 hookscript on pve1 pve2
//! ```

use std::collections::BTreeSet;

use pitlane::model::ids::{GuestId, NodeName};
use pitlane::model::observed::Storage;
use pitlane::sim::World;
use pitlane::sim::world::hardware::{Mapping, flags_of_level};
use pitlane::sim::world::{GIB, Node};

use crate::stories::setting::number;

/// `None`: these words are about something else.
pub fn in_world(world: &mut World, words: &[&str]) -> Option<Result<(), String>> {
    Some(match words {
        ["node", name, rest @ ..] => node(world, name).and_then(|node| change_node(node, rest)),
        ["give", id, rest @ ..] => number(id).and_then(|id| change_guest(world, GuestId(id as u32), rest)),
        ["shared-storage", storage, "on", nodes @ ..] => nodes.iter().try_for_each(|name| {
            let has = Storage { shared: true, free: Some(4000 * GIB), inactive: false };
            node(world, name)?.storages.insert((*storage).to_owned(), has);
            Ok(())
        }),
        ["storage", storage, "fails", "on", nodes @ ..] => nodes.iter().try_for_each(|name| {
            let now = world.now;
            let node = node(world, name)?;
            node.storages.get_mut(*storage).ok_or("no such storage")?.inactive = true;
            node.storages_failed_at.insert((*storage).to_owned(), now);
            Ok(())
        }),
        ["storage", storage, "dies", "at-boot", "on", nodes @ ..] => nodes.iter().try_for_each(|name| {
            node(world, name)?.storages_lost_at_boot.insert((*storage).to_owned());
            Ok(())
        }),
        ["mapping", name, "on", nodes @ ..] | ["mapping", name, "live", "on", nodes @ ..] => {
            world
                .mappings
                .insert((*name).to_owned(), Mapping { nodes: names(nodes), live: words[2] == "live" });
            Ok(())
        }
        _ => return None,
    })
}

fn node<'a>(world: &'a mut World, name: &str) -> Result<&'a mut Node, String> {
    world.nodes.get_mut(&NodeName::from(name)).ok_or_else(|| format!("{name} is no node"))
}

fn names(nodes: &[&str]) -> BTreeSet<NodeName> {
    nodes.iter().map(|name| NodeName::from(*name)).collect()
}

fn change_node(node: &mut Node, words: &[&str]) -> Result<(), String> {
    match words {
        ["uses", gib] => node.host_memory.system = number(gib)? * GIB,
        ["caches", gib] => node.host_memory.cache = number(gib)? * GIB,
        ["threads", threads] => node.cores = number(threads)? as u32,
        ["level", level] => {
            node.machine.flags = flags_of_level(number(level)? as usize);
            if *level != "3" {
                node.machine.model = format!("AMD EPYC of level {level}");
            }
        }
        ["flags", changes @ ..] => {
            for change in changes {
                match change.split_at_checked(1) {
                    Some(("+", flag)) => node.machine.flags.insert(flag.to_owned()),
                    Some(("-", flag)) => node.machine.flags.remove(flag),
                    _ => return Err("+flag or -flag".to_owned()),
                };
            }
        }
        ["runs", version] => {
            node.version = (*version).to_owned();
            if node.is_version_8() {
                node.machine.revisions = ["pc-i440fx-9.2", "pc-q35-9.2"].map(str::to_owned).into();
            }
        }
        _ => return Err("no such property of a node".to_owned()),
    }
    Ok(())
}

fn change_guest(world: &mut World, id: GuestId, words: &[&str]) -> Result<(), String> {
    let guest = world.guests.get_mut(&id).ok_or("no such guest")?;
    match words {
        ["use", gib] => guest.memory_used = number(gib)? * GIB,
        ["sockets", sockets, "cores", cores, rest @ ..] => {
            let (sockets, cores) = (number(sockets)? as u32, number(cores)? as u32);
            guest.hardware.topology = Some((sockets, cores));
            guest.cpus = match rest {
                [] => sockets * cores,
                ["vcpus", plugged] => number(plugged)? as u32,
                _ => return Err("vcpus N, or nothing".to_owned()),
            };
        }
        ["storage", storage] => {
            let having = world.nodes.iter().filter(|(_, node)| node.storages.contains_key(*storage));
            guest.storage_on = Some(((*storage).to_owned(), having.map(|(name, _)| name.clone()).collect()));
        }
        ["volume-of", owner] => {
            guest.local_disks.entry(format!("local-lvm:vm-{id}-disk-0")).or_insert(8 * GIB);
            guest.local_disks.insert(format!("local-lvm:vm-{owner}-pvc-0a1b2c3d"), 10 * GIB);
        }
        [key, "mapping", name] => drop(guest.hardware.mapped.insert((*key).to_owned(), (*name).to_owned())),
        ["vnc-clipboard"] => guest.hardware.vnc_clipboard = true,
        ["cicustom", "on", nodes @ ..] => {
            guest.cloudinit.get_or_insert_with(|| format!("local-lvm:vm-{id}-cloudinit"));
            guest.hardware.cicustom = Some(("local:snippets/user.yaml".to_owned(), names(nodes)));
        }
        ["hookscript", "on", nodes @ ..] => {
            guest.hookscript = Some(("local:snippets/hook.pl".to_owned(), names(nodes)));
        }
        _ => return Err("no such property of a guest".to_owned()),
    }
    Ok(())
}
