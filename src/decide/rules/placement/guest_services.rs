//! Checks the node's services that a guest relies on. Proxmox moves a guest to a node on which they are dead.

use pitlane_model::observed::GuestKind;
use pitlane_model::wait::{TargetRisk, start_services_remedy};

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};

/// It runs on every node, but applies rules only where nftables is switched on, which pitlane does not read.
const NFTABLES_FIREWALL: &str = "proxmox-firewall";

pub(super) fn find_stopped_service(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    // The health checks compare the services of a node that returns.
    if guest.is_going_home {
        return None;
    }

    let on_source = &guest.source_machine?.services;
    let on_target = &node.machine?.services;
    let is_unread = on_target.is_empty();
    let is_lost =
        |service: &str| (is_unread || on_target.get(service) == Some(&false)) && on_source.get(service) == Some(&true);

    let services = [
        ("lxcfs", guest.kind == GuestKind::Lxc),
        ("pve-firewall", guest.requirements.uses_firewall),
        (NFTABLES_FIREWALL, guest.requirements.uses_firewall),
    ];
    let (service, _) = services
        .into_iter()
        .find(|&(service, is_used)| is_used && is_lost(service) && !guest.is_declared_on_every_node(service))?;

    if is_unread {
        let reason = format!("does not list its services, so {service} is not checked");
        return Some(UnmetRequirement::new_risk(
            TargetRisk::Unread,
            reason,
            format!("check that {service} runs on {}", node.name),
        ));
    }

    let start = start_services_remedy(node.name, &[service.to_owned()]);
    Some(UnmetRequirement {
        reason: format!("does not run {service}"),
        remedy: format!("{start}; if no guest needs it, add {service} to packing.every_node_offers"),
        is_certain: service != NFTABLES_FIREWALL,
        risk: Some(TargetRisk::Network),
    })
}
