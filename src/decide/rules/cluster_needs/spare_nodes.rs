//! Members that are meant to be off (`budgets.spare_nodes`). The cluster does not count on them, except for their votes and OSDs.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{ClusterSnapshot, PowerState};

use crate::view::{DecisionView, LastReading};

/// Whether the node is an offline spare and no guest went down with it. A spare that is on, or failed while it ran
/// guests, is treated like any other node.
pub(crate) fn is_off_on_purpose(node: &NodeName, cluster: &ClusterSnapshot, view: &DecisionView) -> bool {
    if !view.rules.budgets.spare_nodes.contains(node) || cluster.is_online(node) {
        return false;
    }
    let listed_as_running = cluster.guests_on(node).any(|(_, guest)| guest.power == PowerState::Running);
    let mut outages = view.state.outages.iter().filter(|outage| &outage.node == node && !outage.response.is_closed());
    let mut services = view
        .seen
        .pve
        .ha
        .last_known("the guest list and the outages show the same guests")
        .into_iter()
        .flat_map(|ha| ha.services.values());
    !listed_as_running
        && !outages.any(|outage| outage.guests_still_down().next().is_some())
        && !services.any(|service| &service.node == node && !matches!(service.state.as_str(), "stopped" | "ignored"))
}
