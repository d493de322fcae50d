//! Compares how a bridge and its uplinks tag the guest's packets on the two nodes.

use std::collections::BTreeSet;

use pitlane_model::observed::NodeNetwork;
use pitlane_model::text::words::format_list;
use pitlane_model::wait::TargetRisk;

use super::needs::{GuestNeeds, NodeOffer};
use super::{UnmetRequirement, most_certain};

/// The depth to which two bridges are compared: bridge, VLAN, bond and port.
const USUAL_LAYERS: u8 = 4;

pub(super) fn find_other_tagging(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let source = guest.source_network().filter(|_| !guest.is_going_home)?;
    let target = node.machine?.network.as_ref()?;
    let differing = guest.bridges.iter().filter(|name| !is_path_identical(name, source, target, USUAL_LAYERS));
    most_certain(differing.filter_map(|name| {
        let expected = tags_on_path(name, source)?;
        let offered = tags_on_path(name, target)?;
        if expected == offered || guest.is_declared_on_every_node(name) {
            return None;
        }
        Some(UnmetRequirement {
            reason: format!("connects {name} to {} instead of {}", describe_tags(&offered), describe_tags(&expected)),
            remedy: format!("configure {name} alike on both nodes, or add it to packing.every_node_offers"),
            // A switch may add the tag that one node leaves out.
            is_certain: !expected.is_subset(&offered) && !offered.is_subset(&expected),
            risk: Some(TargetRisk::Network),
        })
    }))
}

/// A shortcut for nodes that are configured alike, because every guest is compared with every node.
fn is_path_identical(name: &str, source: &NodeNetwork, target: &NodeNetwork, layers_left: u8) -> bool {
    let (Some(own), Some(other)) = (source.interface_or_parent(name), target.interface_or_parent(name)) else {
        return false;
    };
    layers_left > 0
        && own.uplinks == other.uplinks
        && own.settings == other.settings
        && own.uplinks.iter().all(|uplink| is_path_identical(uplink, source, target, layers_left - 1))
}

fn tags_on_path(bridge: &str, network: &NodeNetwork) -> Option<BTreeSet<String>> {
    network.interfaces.get(bridge)?;
    let mut tags = BTreeSet::new();
    for name in network.names_on_path(bridge) {
        let setting = |keyword: &str| network.interfaces.get(name)?.settings.get(keyword).map(String::as_str);
        let in_name = vlan_id_in_name(name);
        let ids =
            [setting("vlan-id").or(in_name), setting("bridge-access"), setting("bridge-pvid"), setting("ovs-tag")];
        // If unknown, the text is no number and names no VLAN.
        let ids = ids.into_iter().flatten().filter(|id| matches!(id.parse::<u16>(), Ok(2..)));
        tags.extend(ids.map(|id| format!("VLAN {id}")));
        let protocol = setting("bridge-vlan-protocol").or_else(|| setting("vlan-protocol"));
        tags.extend(protocol.filter(|protocol| !protocol.eq_ignore_ascii_case("802.1q")).map(str::to_owned));
    }
    Some(tags)
}

pub(super) fn vlan_id_in_name(name: &str) -> Option<&str> {
    name.rsplit_once('.').map(|(_, id)| id).or_else(|| name.strip_prefix("vlan"))
}

fn describe_tags(tags: &BTreeSet<String>) -> String {
    if tags.is_empty() { "a plain uplink".to_owned() } else { format_list(tags) }
}
