//! Checks that the node's bridges carry the guest's VLANs. Proxmox starts a guest whose VLAN the bridge drops.

use pitlane_model::observed::{InterfaceKind, NetworkCard, NodeNetwork, StagedSetting, VlanSet};
use pitlane_model::wait::staged_network_remedy;

use super::needs::{GuestNeeds, NodeOffer};
use super::{UnmetRequirement, most_certain};

pub(super) fn find_missing_vlan(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let network = node.machine?.network.as_ref()?;
    let cards = guest.network_cards().filter(|card| card.has_vlans());
    most_certain(cards.filter_map(|card| check_card(card, guest, node, network)))
}

/// A card without `tag` and `trunks` gets every VLAN of a VLAN-aware bridge. Only the guest knows whether it uses any.
pub(super) fn find_narrower_trunk(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let source = guest.source_network().filter(|_| !guest.is_going_home)?;
    let target = node.machine?.network.as_ref()?;
    guest.bridges.iter().find_map(|&name| {
        let is_trunk = source.interfaces.get(name)?.is_vlan_aware
            && !guest.network_cards().any(|card| card.bridge == name && card.has_vlans())
            && !guest.requirements.disconnected_bridges.contains(name);
        if !is_trunk || guest.is_declared_on_every_node(name) {
            return None;
        }
        let card = NetworkCard { bridge: name.to_owned(), trunks: VlanSet::parse("2-4094")?, ..NetworkCard::default() };
        let vlan = find_lost_vlan(&card, Some(source), target)?;
        Some(UnmetRequirement::new_possible(
            format!("lacks VLANs on {name}, such as {vlan}, which a card without a tag can use"),
            format!("add them on {}; if no guest sets tags itself, add {name} to packing.every_node_offers", node.name),
        ))
    })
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
        return Some(UnmetRequirement::new_possible(format!("lists no VLAN IDs for {name}"), remedy));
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

fn find_lost_vlan(card: &NetworkCard, source: Option<&NodeNetwork>, target: &NodeNetwork) -> Option<u16> {
    let is_lost = |vlan: &u16| {
        !target.is_vlan_carried(&card.bridge, *vlan)
            && source.is_none_or(|source| source.is_vlan_carried(&card.bridge, *vlan))
    };
    if card.trunks.is_empty() {
        return card.tag.filter(is_lost);
    }
    // A trunk may have thousands of VLANs. The answer changes only at the edge of a range, and after the untagged VLAN 1.
    let interfaces = source.into_iter().chain([target]).flat_map(|network| network.interfaces.values());
    let lists = interfaces.filter_map(|interface| interface.vlans.as_ref()).chain([&card.trunks]);
    let edges = lists.flat_map(|vlans| vlans.range_edges()).chain([2]);
    edges.filter(|vlan| card.trunks.contains(*vlan)).chain(card.tag).filter(is_lost).min()
}
