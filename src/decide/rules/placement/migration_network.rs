//! Checks that the node has exactly one address in the datacenter's migration network, as Proxmox requires of a target.

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};

pub(super) fn find_unusable_migration_network(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    if guest.is_recovery_after_node_failure() {
        return None;
    }

    let machine = node.machine?;
    let network = machine.migration_network.as_ref().filter(|network| network.address_count != 1)?;
    let cidr = &network.cidr;
    let remedy = format!("give {} one active address in {cidr}, or change migration in datacenter.cfg", node.name);
    if network.address_count > 1 {
        return Some(UnmetRequirement::new_certain(
            format!("has several addresses in the migration network {cidr}"),
            remedy,
        ));
    }

    // The API does not list every address, for example that of a routed mesh. The source shows whether it lists these.
    if guest.source_machine?.migration_network.as_ref()?.address_count == 0 {
        return None;
    }

    // Without `SDN.Audit` bridges are hidden, and the address may be on one.
    Some(if machine.bridges.is_empty() {
        UnmetRequirement::new_possible(format!("shows no address in the migration network {cidr}"), remedy)
    } else {
        UnmetRequirement::new_certain(format!("has no address in the migration network {cidr}"), remedy)
    })
}
