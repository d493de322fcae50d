//! Script commands that break or fix what a node offers, usable in the setup or as events. `all` names every node.
//!
//! - `interface all vmbr1 bonded`: a bridge for all VLANs on `bond0`, which has the ports `ens1f0` and `ens1f1`.
//! - `interface pve2 vmbr8 bridge`: a bridge that is not VLAN-aware.
//! - `interface all vmbr9 inner`: a bridge without ports.
//! - `interface pve2 bond0.210 vlan`: takes that VLAN away from the bridge on `bond0`.
//! - `interfaces pve2 unlisted`: the API does not list them; also `listed`.
//! - `interface pve2 bond0 down`; also `up`, and for a port `unplugged`, `miswired`, `plugged` and `speed 1000`, which the
//!   API does not show.
//! - `interface pve2 vmbr1 vlans 100-199,310`; with `vlans none` the bridge is not VLAN-aware.
//! - `interface pve2 vmbr1 mtu 9000`
//! - `virtualization pve2 off`; also `on`.
//! - `root-space pve2 full`; also `free`.
//! - `backup-jobs pve2 fail`; also `work`.
//! - `at-boot interface pve1 bond0 down`: any of the above, or `service pve1 chrony stops`, at the node's next boot.
//! - `staged interface pve1 vmbr1 vlans 2-99`: the API shows it at once, and the next boot applies it.
//! - `revert-staged pve1`
//! - `ha-never-ran pve2`: HA's daemons are stopped there, and have never written a status.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{HA_SERVICES, VlanSet};
use pitlane_sim::SimCluster;
use pitlane_sim::world::SimNode;
use pitlane_sim::world::node_changes::{SimInterfaceChange, SimNodeChange};

use crate::setup::parse_number;

/// Returns `None` if the line is not one of this module's commands.
pub(crate) fn apply_node_change_command(world: &mut SimCluster, words: &[&str]) -> Option<Result<(), String>> {
    let now = world.now;
    Some(match words {
        [
            subject @ ("interface" | "interfaces" | "virtualization" | "root-space" | "backup-jobs"),
            nodes,
            rest @ ..,
        ] => parse_node_change(subject, rest)
            .and_then(|change| change_nodes(world, nodes, |node| node.apply_change(&change, now))),
        ["at-boot", subject, nodes, rest @ ..] => parse_node_change(subject, rest)
            .and_then(|change| change_nodes(world, nodes, |node| node.changes_at_boot.push(change.clone()))),
        ["staged", "interface", nodes, name, rest @ ..] => parse_interface_change(rest).and_then(|change| {
            change_nodes(world, nodes, |node| node.network.staged.push(((*name).to_owned(), change.clone())))
        }),
        ["revert-staged", nodes] => change_nodes(world, nodes, |node| node.network.staged.clear()),
        ["ha-never-ran", name] => {
            let name = NodeName::from(*name);
            for service in HA_SERVICES {
                world.set_service_running(&name, service, false);
            }
            world.ha.nodes.entry(name).and_modify(|member| member.has_never_reported = true);
            Ok(())
        }
        _ => return None,
    })
}

fn change_nodes(world: &mut SimCluster, name: &str, change: impl Fn(&mut SimNode)) -> Result<(), String> {
    if name == "all" {
        world.nodes.values_mut().for_each(change);
    } else {
        change(world.nodes.get_mut(&NodeName::from(name)).ok_or("no such node")?);
    }
    Ok(())
}

fn parse_node_change(subject: &str, words: &[&str]) -> Result<SimNodeChange, String> {
    Ok(match (subject, words) {
        ("interface", [name, rest @ ..]) => SimNodeChange::Interface((*name).to_owned(), parse_interface_change(rest)?),
        ("interfaces", [state @ ("listed" | "unlisted")]) => SimNodeChange::ListsInterfaces(*state == "listed"),
        ("service", [name, "stops"]) => SimNodeChange::StopService((*name).to_owned()),
        ("virtualization", [state @ ("on" | "off")]) => SimNodeChange::Virtualization(*state == "on"),
        ("root-space", [state @ ("full" | "free")]) => SimNodeChange::RootFull(*state == "full"),
        ("backup-jobs", [state @ ("fail" | "work")]) => SimNodeChange::BackupsFail(*state == "fail"),
        _ => return Err("no such change of a node".to_owned()),
    })
}

fn parse_interface_change(words: &[&str]) -> Result<SimInterfaceChange, String> {
    Ok(match words {
        ["bridge"] => SimInterfaceChange::CreatePlainBridge,
        ["inner"] => SimInterfaceChange::CreateInnerBridge,
        ["vlan"] => SimInterfaceChange::CreateVlan,
        ["bonded"] => SimInterfaceChange::CreateBondedBridge,
        [state @ ("up" | "down")] => SimInterfaceChange::Active(*state == "up"),
        ["unplugged"] => SimInterfaceChange::Unplug,
        ["miswired"] => SimInterfaceChange::Miswire,
        ["speed", mbit] => SimInterfaceChange::SpeedMbit(parse_number(mbit)? as u32),
        ["plugged"] => SimInterfaceChange::PlugIn,
        ["vlans", "none"] => SimInterfaceChange::Vlans(None),
        ["vlans", list] => SimInterfaceChange::Vlans(Some(VlanSet::parse(list).ok_or("no list of VLANs")?)),
        ["mtu", mtu] => SimInterfaceChange::Mtu(parse_number(mtu)? as u32),
        _ => return Err("no such change of an interface".to_owned()),
    })
}
