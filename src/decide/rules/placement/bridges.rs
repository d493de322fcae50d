//! Checks that every bridge of the guest exists on the node and leads somewhere. Bridges are listed only with
//! `SDN.Audit`, so a node that shows none is not checked.

use pitlane_model::observed::{InterfaceKind, NodeNetwork, StagedSetting};
use pitlane_model::text::words::format_list;
use pitlane_model::wait::{TargetRisk, staged_network_remedy};

use super::links::find_missing_link;
use super::needs::{GuestNeeds, NodeOffer};
use super::vnets::find_vnet_defect;
use super::{UnmetRequirement, most_certain};

pub(super) fn find_missing_bridge(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let offered = &node.machine?.bridges;
    let missing = guest.bridges.iter().filter(|bridge| !offered.is_empty() && !offered.contains(**bridge));
    most_certain(missing.map(|bridge| {
        let remedy = format!("create {bridge} on {}, or connect guest {} to another bridge", node.name, guest.id);
        UnmetRequirement::new_certain(format!("has no bridge {bridge}"), remedy).unless_declared(bridge, guest)
    }))
}

pub(super) fn find_broken_bridge(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let Some(network) = &node.machine?.network else {
        let bridge = guest.bridges.first()?;
        let reason = format!("does not list its interfaces, so the uplink and VLANs of {bridge} are not checked");
        let remedy = format!("see whether pvesh get /nodes/{}/network answers", node.name);
        // Warn only if the guest's own node does list its interfaces.
        return guest.source_network().map(|_| UnmetRequirement::new_risk(TargetRisk::Unread, reason, remedy));
    };
    most_certain(guest.bridges.iter().filter_map(|name| match network.interfaces.get(*name)?.kind {
        InterfaceKind::VirtualNetwork => find_vnet_defect(name, guest, node, network),
        _ => find_defect(name, guest, node, network),
    }))
}

pub(super) fn find_defect(
    name: &str,
    guest: &GuestNeeds,
    node: &NodeOffer,
    network: &NodeNetwork,
) -> Option<UnmetRequirement> {
    let unmet = find_first_defect(name, guest, node, network)?;
    // The node itself has measured a missing link, so no declaration overrules it.
    if unmet.is_certain && find_missing_link(name, guest, node).is_some_and(|link| link.is_certain) {
        return Some(unmet);
    }
    Some(unmet.unless_declared(name, guest))
}

fn find_first_defect(
    name: &str,
    guest: &GuestNeeds,
    node: &NodeOffer,
    network: &NodeNetwork,
) -> Option<UnmetRequirement> {
    let bridge = network.interfaces.get(name)?;
    let on_source = || guest.source_network()?.interfaces.get(name);
    let remedy = || format!("repair {name} on {} (ip -br link shows its interfaces)", node.name);

    if !bridge.is_active {
        // The guest works on its own node, so there the flag says nothing about this bridge.
        if on_source().is_some_and(|bridge| !bridge.is_active) {
            return None;
        }
        let remedy = if network.staged_changes.is_some() { staged_network_remedy(node.name) } else { remedy() };
        return Some(UnmetRequirement::new_certain(format!("has no active bridge {name}"), remedy));
    }

    if network.is_staged(StagedSetting::Uplinks) {
        return find_defect_of_staged_uplinks(name, guest, node);
    }
    if !network.is_working(name) {
        return Some(UnmetRequirement {
            reason: format!("has no working uplink on {name} ({})", format_list(&bridge.uplinks)),
            remedy: remedy(),
            // A guest that is cut off already loses nothing.
            is_certain: guest.source_network().is_none_or(|source| source.is_working(name)),
            risk: None,
        });
    }

    let loses_ports = bridge.uplinks.is_empty() && on_source().is_some_and(|bridge| !bridge.uplinks.is_empty());
    if loses_ports && !guest.is_going_home {
        return Some(UnmetRequirement::new_certain(format!("has no port on {name}"), remedy()));
    }

    find_missing_link(name, guest, node)
}

/// The listed ports are those of the next boot, and may not exist yet. Only the node's script knows the link.
fn find_defect_of_staged_uplinks(name: &str, guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let has_link = node.machine?.links().is_some_and(|links| links.bridges.contains(name));
    if has_link {
        return None;
    }
    if let Some(missing) = find_missing_link(name, guest, node)
        && missing.is_certain
    {
        return Some(missing);
    }

    let reason = format!("has staged changes to its uplinks, so that of {name} is not checked");
    Some(UnmetRequirement::new_risk(TargetRisk::Network, reason, staged_network_remedy(node.name)))
}
