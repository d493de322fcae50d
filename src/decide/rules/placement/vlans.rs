//! Checks that the node's bridges carry the guest's VLANs. Proxmox starts a guest whose VLAN the bridge drops.

use pitlane_model::observed::{InterfaceKind, NetworkCard, NodeNetwork, StagedSetting, VlanSet};
use pitlane_model::wait::{TargetRisk, staged_network_remedy};

use super::needs::{GuestNeeds, NodeOffer};
use super::{UnmetRequirement, most_certain};

pub(super) fn find_missing_vlan(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let network = node.machine?.network.as_ref()?;
    let cards = guest.network_cards().filter(|card| card.has_vlans());
    most_certain(cards.filter_map(|card| check_card(card, guest, node, network)))
}

/// A card without `tag` and `trunks` gets every VLAN of a VLAN-aware bridge. Only the guest knows whether it uses any.
pub(super) fn find_narrower_trunk(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    if guest.is_going_home {
        return None;
    }
    let source = guest.source_network()?;
    let target = node.machine?.network.as_ref()?;

    for &name in &guest.bridges {
        if !may_use_every_vlan(name, guest, source) || guest.is_declared_on_every_node(name) {
            continue;
        }

        let card = NetworkCard { bridge: name.to_owned(), trunks: VlanSet::parse("2-4094")?, ..NetworkCard::default() };
        if let Some(vlan) = find_lost_vlan(&card, Some(source), target) {
            return Some(UnmetRequirement::new_risk(
                TargetRisk::Network,
                format!("lacks VLANs on {name}, such as {vlan}, which a card without a tag can use"),
                format!(
                    "add them on {}; if no guest sets tags itself, add {name} to packing.every_node_offers",
                    node.name
                ),
            ));
        }
    }
    None
}

fn may_use_every_vlan(bridge: &str, guest: &GuestNeeds, source: &NodeNetwork) -> bool {
    let is_vlan_aware = source.interfaces.get(bridge).is_some_and(|interface| interface.is_vlan_aware);
    if !is_vlan_aware || guest.requirements.disconnected_bridges.contains(bridge) {
        return false;
    }
    !guest.network_cards().any(|card| card.bridge == bridge && card.has_vlans())
}

pub(super) fn check_card(
    card: &NetworkCard,
    guest: &GuestNeeds,
    node: &NodeOffer,
    network: &NodeNetwork,
) -> Option<UnmetRequirement> {
    let name = &card.bridge;
    let bridge = network.interfaces.get(name)?;
    // A defect that the guest's own node shows too is no loss, unless it is only staged there.
    let source = guest.source_network().filter(|source| source.staged_changes.is_none());
    if needs_vlan_awareness(card, network) && !source.is_some_and(|source| needs_vlan_awareness(card, source)) {
        let reason = format!("cannot carry the guest's VLANs, because {name} is not VLAN-aware");
        let remedy = format!("make {name} on {} VLAN-aware", node.name);
        return Some(UnmetRequirement::new_certain(reason, remedy).unless_declared(name, guest));
    }

    if let Some(vlan) = find_lost_vlan(card, source, network) {
        let remedy = format!("add {vlan} to the VLAN IDs of {name} on {}", node.name);
        let reason = format!("does not carry VLAN {vlan} on {name}");
        return Some(UnmetRequirement::new_certain(reason, remedy).unless_declared(name, guest));
    }

    let may_lack_trunks = !card.trunks.is_empty() && network.is_staged(StagedSetting::VlanAwareness);
    if may_lack_trunks || network.is_staged(StagedSetting::Vlans) {
        let reason = format!("has staged changes to its VLANs, so those of {name} are unknown");
        return Some(UnmetRequirement::new_certain(reason, staged_network_remedy(node.name)));
    }

    // The VLANs may also be configured on the bridge's ports.
    if bridge.is_vlan_aware && bridge.vlans.is_none() && source?.interfaces.get(name)?.vlans.is_some() {
        let remedy = format!("see whether bridge vlan show on {} has the guest's VLANs", node.name);
        return Some(UnmetRequirement::new_risk(TargetRisk::Network, format!("lists no VLAN IDs for {name}"), remedy));
    }
    None
}

/// For a plain tag on a bridge that is not VLAN-aware, Proxmox creates a VLAN on the bridge's port.
fn needs_vlan_awareness(card: &NetworkCard, network: &NodeNetwork) -> bool {
    network.interfaces.get(&card.bridge).is_some_and(|bridge| {
        let is_plain = bridge.kind == InterfaceKind::Bridge && !bridge.is_vlan_aware;
        is_plain && (!card.trunks.is_empty() || bridge.uplinks.is_empty())
    })
}

/// The lowest VLAN of the card that the target drops.
fn find_lost_vlan(card: &NetworkCard, source: Option<&NodeNetwork>, target: &NodeNetwork) -> Option<u16> {
    let is_lost = |vlan: &u16| is_vlan_lost(*vlan, &card.bridge, source, target);
    if card.trunks.is_empty() {
        return card.tag.filter(is_lost);
    }

    // A trunk may have thousands of VLANs. The answer changes only at the edge of a range, and after the untagged VLAN 1.
    let networks = [source, Some(target)].into_iter().flatten();
    let edges = networks.flat_map(vlan_range_edges).chain(card.trunks.range_edges()).chain([2]);
    let candidates = edges.filter(|vlan| card.trunks.contains(*vlan)).chain(card.tag);
    candidates.filter(is_lost).min()
}

/// A VLAN that the guest's own node is known to drop too is no loss.
fn is_vlan_lost(vlan: u16, bridge: &str, source: Option<&NodeNetwork>, target: &NodeNetwork) -> bool {
    !target.is_vlan_carried(bridge, vlan) && source.is_none_or(|source| source.is_vlan_carried(bridge, vlan))
}

fn vlan_range_edges(network: &NodeNetwork) -> impl Iterator<Item = u16> {
    let lists = network.interfaces.values().filter_map(|interface| interface.vlans.as_ref());
    lists.flat_map(|vlans| vlans.range_edges())
}
