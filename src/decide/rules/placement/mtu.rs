//! Checks that the node's bridges pass the guest's largest packets. Proxmox does not start a guest whose network card
//! has a larger MTU than its bridge.

use pitlane_model::observed::{DEFAULT_MTU, InterfaceKind, NodeNetwork, StagedSetting};
use pitlane_model::wait::{TargetRisk, staged_network_remedy};

use super::needs::{ArrivalMethod, GuestNeeds, NodeOffer};
use super::{UnmetRequirement, most_certain};

pub(super) fn find_too_small_mtu(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let network = node.machine?.network.as_ref()?;
    most_certain(guest.bridges.iter().filter_map(|bridge| check_bridge(bridge, guest, node, network)))
}

fn check_bridge(bridge: &str, guest: &GuestNeeds, node: &NodeOffer, network: &NodeNetwork) -> Option<UnmetRequirement> {
    if network.interfaces.get(bridge)?.kind == InterfaceKind::VirtualNetwork {
        return None;
    }

    let source = guest.source_network().filter(|source| !source.is_staged(StagedSetting::Mtu));
    let on_source = source.map(|source| source.effective_mtu(bridge));
    let configured = guest.network_cards().filter(|card| card.bridge == bridge).filter_map(|card| card.mtu).max();
    // A card's `mtu=1` means that it inherits the MTU of its bridge.
    let (needed, is_certain) = match configured {
        // If the guest's own node shows too small an MTU as well, it is set in a way that Proxmox does not list.
        Some(mtu @ 2..) => (on_source.map_or(mtu, |on_source| on_source.min(mtu)), true),
        // The card has inherited the MTU of its home's bridge.
        _ if guest.is_going_home => return None,
        // Proxmox 9 lets a card inherit the MTU by default, and a live migration keeps it.
        _ => {
            let inherits = configured.is_some() || !guest.source_machine?.version.starts_with("8.");
            (on_source?, inherits && guest.arrival == ArrivalMethod::LiveMigration)
        }
    };

    let offered = network.effective_mtu(bridge);
    if offered < needed {
        let unmet = UnmetRequirement {
            reason: format!("has MTU {offered} on {bridge}, less than the guest's {needed}"),
            remedy: format!("set MTU {needed} on {bridge} and its uplinks on {}", node.name),
            is_certain,
            risk: Some(TargetRisk::Network),
        };
        return Some(unmet.unless_declared(bridge, guest));
    }

    (needed > DEFAULT_MTU && network.is_staged(StagedSetting::Mtu)).then(|| UnmetRequirement {
        reason: format!("has a staged change of an MTU, so that of {bridge} is unknown"),
        remedy: staged_network_remedy(node.name),
        is_certain,
        risk: (!guest.is_declared_on_every_node(bridge)).then_some(TargetRisk::Network),
    })
}
