//! Script commands about what a node offers and what a guest needs, usable in the setup or as events. Sizes are in GiB.
//!
//! - `node pve2 uses 44`: memory used by the system and its OSDs (default 2).
//! - `node pve2 caches 16`: ZFS cache, which shows as used but is reclaimable.
//! - `node pve3 threads 8` (default 16).
//! - `node pve3 architecture aarch64`
//! - `node pve3 level 2`: x86-64-v2 with AES, 3 (the default) or 4. Each level has its own model name.
//! - `node pve1 flags +hle +rtm -fma`: changes processor flags, but not the model name.
//! - `node pve1 runs 8.4.14`: version 8 has machine versions up to 9.2, and HA groups instead of rules.
//! - `node pve1 directory nas size 2000 used 700`: the storage is a directory. The root file system has 256 and 32.
//! - `node pve2 package pve-container 6.1.4`
//! - `bulk-task stopall on pve2 secs 600`; also `migrateall` and `suspendall`.
//! - `migration-network on pve1 pve3`: only these nodes have an address in it.
//! - `shared-storage nas on pve1 pve2`: if its name sorts before `ceph-vm`, it holds the disks of those nodes' guests.
//! - `storage nas fails on pve3`: unlike with `dies`, the cluster lists it as available for five more minutes.
//! - `storage nas dies at-boot on pve3`: it fails once, at the node's next boot.
//! - `mapping gpu [live] on pve1 pve2`: a resource mapping; `live` is for a PCI device that supports live migration.
//! - `zone tenants vnet web exits pve1 pve2 [primary pve1]`: an EVPN zone. The HTTP API does not show it.
//! - `give 101 use 40`: the memory that the guest really uses (default: half its size).
//! - `give 101 load 90`: how busy its vCPUs are, in percent.
//! - `give 101 tag 210`; also `trunks 210,310` and `mtu 9000`: options of its network card.
//! - `give 101 sockets 2 cores 8 [vcpus 4]`
//! - `give 101 storage nas`: puts its disk on that storage.
//! - `give 101 volume-of 9999`: a local disk of its own, and a local volume owned by that ID.
//! - `give 101 hostpci0 mapping gpu`; also `usb0` and `virtiofs0`.
//! - `give 101 vnc-clipboard`: blocks live migration on machine versions before 10.1.
//! - `give 101 cicustom on pve1 pve2`: a cloud-init drive, and a local snippet that these nodes have.
//! - `give 101 hookscript on pve1 pve2`
//! - `give 101 setting args -kernel /srv/k [only-on pve1]`: a configuration line, and the nodes where it works.
//!   With `pending` for `setting`, it takes effect at the next start.
//! - `give 101 needs everywhere`: every node gets the files and devices that those lines need.
//! - `node pve1 sockets 2`, `node pve1 hugepages 96`

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{
    FileSystemUsage, InterfaceKind, MigrationNetwork, NetworkInterface, StorageDirectory, StorageStatus, VlanSet,
    VnetDetail, ZoneExits,
};
use pitlane_sim::SimCluster;
use pitlane_sim::world::guest_settings::SimGuestSetting;
use pitlane_sim::world::hardware::{SimResourceMapping, cpu_flags_of_x86_64_level};
use pitlane_sim::world::{GIB, SimNode};

use crate::setup::parse_number;

/// Returns `None` if the line is not one of this module's commands.
pub(crate) fn apply_placement_command(world: &mut SimCluster, words: &[&str]) -> Option<Result<(), String>> {
    Some(match words {
        ["node", name, rest @ ..] => find_node(world, name).and_then(|node| change_node(node, rest)),
        ["give", id, rest @ ..] => parse_number(id).and_then(|id| change_guest(world, GuestId(id as u32), rest)),
        ["bulk-task", kind, "on", name, "secs", secs] => parse_number(secs).and_then(|secs| {
            let kind = ["stopall", "migrateall", "suspendall"].into_iter().find(|known| known == kind);
            world.start_bulk_task(&NodeName::from(*name), kind.ok_or("no such bulk task")?, secs);
            Ok(())
        }),
        ["migration-network", "on", nodes @ ..] => {
            for (name, node) in &mut world.nodes {
                let address_count = usize::from(nodes.contains(&name.as_str()));
                node.machine.migration_network =
                    Some(MigrationNetwork { cidr: "198.51.100.0/24".to_owned(), address_count });
            }
            Ok(())
        }
        ["shared-storage", storage, "on", nodes @ ..] => nodes.iter().try_for_each(|name| {
            let has = StorageStatus { shared: true, free: Some(4000 * GIB), inactive: false };
            find_node(world, name)?.storages.insert((*storage).to_owned(), has);
            Ok(())
        }),
        ["storage", storage, "fails", "on", nodes @ ..] => nodes.iter().try_for_each(|name| {
            let now = world.now;
            let node = find_node(world, name)?;
            node.storages.get_mut(*storage).ok_or("no such storage")?.inactive = true;
            node.storages_failed_at.insert((*storage).to_owned(), now);
            Ok(())
        }),
        ["storage", storage, "dies", "at-boot", "on", nodes @ ..] => nodes.iter().try_for_each(|name| {
            find_node(world, name)?.storages_lost_at_boot.insert((*storage).to_owned());
            Ok(())
        }),
        ["mapping", name, "on", nodes @ ..] | ["mapping", name, "live", "on", nodes @ ..] => {
            world.mappings.insert(
                (*name).to_owned(),
                SimResourceMapping { nodes: node_name_set(nodes), live: words[2] == "live" },
            );
            Ok(())
        }
        ["zone", zone, "vnet", vnet, "exits", rest @ ..] => {
            add_evpn_zone(world, zone, vnet, rest);
            Ok(())
        }
        _ => return crate::node_change_commands::apply_node_change_command(world, words),
    })
}

fn add_evpn_zone(world: &mut SimCluster, zone: &str, vnet: &str, words: &[&str]) {
    let (nodes, primary) = match words {
        [nodes @ .., "primary", primary] => (nodes, Some(NodeName::from(*primary))),
        nodes => (nodes, None),
    };
    let exits = ZoneExits { zone: zone.to_owned(), nodes: node_name_set(nodes), primary };
    let interface = NetworkInterface {
        kind: InterfaceKind::VirtualNetwork,
        is_active: true,
        vnet: Some(VnetDetail { exits: Some(exits), ..VnetDetail::default() }),
        ..NetworkInterface::default()
    };
    for node in world.nodes.values_mut() {
        node.network.interfaces.insert(vnet.to_owned(), interface.clone());
    }
}

fn find_node<'a>(world: &'a mut SimCluster, name: &str) -> Result<&'a mut SimNode, String> {
    world.nodes.get_mut(&NodeName::from(name)).ok_or_else(|| format!("{name} is no node"))
}

fn node_name_set(nodes: &[&str]) -> BTreeSet<NodeName> {
    nodes.iter().map(|name| NodeName::from(*name)).collect()
}

fn change_node(node: &mut SimNode, words: &[&str]) -> Result<(), String> {
    match words {
        ["uses", gib] => node.host_memory.system = parse_number(gib)? * GIB,
        ["caches", gib] => node.host_memory.cache = parse_number(gib)? * GIB,
        ["hugepages", gib] => node.host_memory.huge_pages = parse_number(gib)? * GIB,
        ["sockets", sockets] => node.machine.sockets = Some(parse_number(sockets)? as u32),
        ["threads", threads] => node.cores = parse_number(threads)? as u32,
        ["architecture", name] => node.other_architecture = Some((*name).to_owned()),
        ["level", level] => {
            node.machine.flags = cpu_flags_of_x86_64_level(parse_number(level)? as usize);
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
        ["directory", storage, "size", total, "used", used] => {
            let usage =
                FileSystemUsage { total_bytes: parse_number(total)? * GIB, used_bytes: parse_number(used)? * GIB };
            let root = FileSystemUsage { total_bytes: 256 * GIB, used_bytes: 32 * GIB };
            node.machine.directories.insert((*storage).to_owned(), StorageDirectory::new(usage, Some(root)));
        }
        ["package", name, version] => {
            node.system.software.packages.insert((*name).to_owned(), (*version).to_owned());
        }
        ["runs", version] => {
            node.version = (*version).to_owned();
            if node.runs_proxmox_version_8() {
                node.machine.revisions = ["pc-i440fx-9.2", "pc-q35-9.2"].map(str::to_owned).into();
            }
        }
        _ => return Err("no such property of a node".to_owned()),
    }
    Ok(())
}

fn change_guest(world: &mut SimCluster, id: GuestId, words: &[&str]) -> Result<(), String> {
    let guest = world.guests.get_mut(&id).ok_or("no such guest")?;
    match words {
        ["use", gib] => guest.memory_used = parse_number(gib)? * GIB,
        ["load", percent] => guest.hardware.load_percent = Some(parse_number(percent)? as u32),
        ["tag", tag] => guest.hardware.card.tag = Some(parse_number(tag)? as u16),
        ["trunks", list] => guest.hardware.card.trunks = VlanSet::parse(list).ok_or("no list of VLANs")?,
        ["mtu", mtu] => guest.hardware.card.mtu = Some(parse_number(mtu)? as u32),
        ["sockets", sockets, "cores", cores, rest @ ..] => {
            let sockets = parse_number(sockets)? as u32;
            let cores = parse_number(cores)? as u32;
            guest.hardware.topology = Some((sockets, cores));
            guest.cpus = match rest {
                [] => sockets * cores,
                ["vcpus", plugged] => parse_number(plugged)? as u32,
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
        [state @ ("setting" | "pending"), key, rest @ ..] => {
            let mut parts = rest.split(|word| *word == "only-on");
            guest.hardware.settings.push(SimGuestSetting {
                key: (*key).to_owned(),
                value: parts.next().unwrap_or_default().join(" "),
                is_pending: *state == "pending",
                only_on: parts.next().map(node_name_set),
            });
        }
        ["needs", "everywhere"] => guest.hardware.settings.iter_mut().for_each(|setting| setting.only_on = None),
        [key, "mapping", name] => drop(guest.hardware.mapped.insert((*key).to_owned(), (*name).to_owned())),
        ["vnc-clipboard"] => guest.hardware.vnc_clipboard = true,
        ["cicustom", "on", nodes @ ..] => {
            guest.cloudinit.get_or_insert_with(|| format!("local-lvm:vm-{id}-cloudinit"));
            guest.hardware.cicustom = Some(("local:snippets/user.yaml".to_owned(), node_name_set(nodes)));
        }
        ["hookscript", "on", nodes @ ..] => {
            guest.hookscript = Some(("local:snippets/hook.pl".to_owned(), node_name_set(nodes)));
        }
        _ => return Err("no such property of a guest".to_owned()),
    }
    Ok(())
}
