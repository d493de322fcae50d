//! Checks that HA's daemons run on a node where HA would restart the guest. For a drain, `preflight::ha` checks them.

use pitlane_model::text::words::format_list;
use pitlane_model::wait::start_services_remedy;

use super::UnmetRequirement;
use super::needs::{ArrivalMethod, GuestNeeds, NodeOffer};

pub(super) fn find_stopped_ha_services(guest: &GuestNeeds, node: &NodeOffer) -> Option<UnmetRequirement> {
    if guest.arrival != ArrivalMethod::StartByHa {
        return None;
    }
    let stopped: Vec<String> = node.machine?.stopped_ha_services().map(str::to_owned).collect();
    (!stopped.is_empty()).then(|| {
        let reason = format!("does not run {}", format_list(&stopped));
        UnmetRequirement::new_certain(reason, start_services_remedy(node.name, &stopped))
    })
}
