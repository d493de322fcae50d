//! Checks that the node has an entry in every resource mapping that the guest uses.

use super::UnmetRequirement;
use super::needs::{GuestNeeds, NodeOffer};

pub(super) fn find_missing_resource_mapping(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    let mappings = || guest.requirements.mappings.iter();
    let remedy = |mapping: &str| format!("add {} to {mapping} in Datacenter, Resource Mappings", node.name);
    let missing =
        mappings().find(|(_, mapping)| mapping.missing_on.as_ref().is_some_and(|nodes| nodes.contains(node.name)));
    if let Some((key, mapping)) = missing {
        return Some(UnmetRequirement::new_certain(
            format!("is not in the mapping {} of {key}", mapping.name),
            remedy(&mapping.name),
        ));
    }

    // The nodes of a mapping may be unknown. Warn about that only for a start after a failure. Before a migration,
    // Proxmox checks the mapping itself.
    let (key, mapping) =
        mappings().find(|(_, mapping)| mapping.missing_on.is_none() && guest.is_recovery_after_node_failure())?;
    Some(UnmetRequirement::new_possible(
        format!("may not be in the mapping {} of {key}", mapping.name),
        remedy(&mapping.name),
    ))
}
