//! Members that are meant to be off (`budgets.spare_nodes`). The cluster does not count on them, except for their votes and OSDs.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{Opinion, Power};

use crate::view::View;

/// It is a spare and offline, and no guest went down with it. A spare that is on, or died at work, is a node like any other.
pub fn is_off_on_purpose(node: &NodeName, cluster: &Opinion, view: &View) -> bool {
    if !view.rules.budgets.spare_nodes.contains(node) || cluster.online(node) {
        return false;
    }
    let listed_as_running = cluster.guests_on(node).any(|(_, guest)| guest.power == Power::Running);
    let mut outages = view.state.outages.iter().filter(|outage| &outage.node == node && !outage.closed);
    let mut services = view.seen.pve.ha.any_age().into_iter().flat_map(|ha| ha.services.values());
    !listed_as_running
        && !outages.any(|outage| outage.down().next().is_some())
        && !services
            .any(|service| &service.node == node && !matches!(service.state.as_str(), "stopped" | "ignored"))
}
