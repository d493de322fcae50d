//! A bridge that the node's guests use needs a link, unless it had none on any node before the work.

use pitlane_model::case::Case;
use pitlane_model::case::comparison::NodeDescription;
use pitlane_model::observed::PowerState;
use pitlane_model::wait::{DifferenceKind, NodeDifference, Wait};

use super::network::find_lost_links;
use super::readings::describe_node;
use super::unused_ports::drop_unused_ports;
use super::{is_accepted, links_before_work};
use crate::features::case_context::CaseContext;
use crate::view::Reading;

/// Saves the bridges of the node's running guests, because no guest is read during the health checks.
pub(crate) fn record_guest_bridges(context: &mut CaseContext) -> Result<(), Wait> {
    let view = context.view;
    let case = &mut context.case;
    for (id, guest) in view.cluster()?.guests.iter().filter(|(_, guest)| guest.power != PowerState::Stopped) {
        if case.owed.guests.get(id).map_or(&guest.node, |debt| &debt.home) == &case.node
            && let Some(detail) = view.guest_detail(*id).if_known("no guest returns before it is read")
        {
            case.parts.comparison.guest_bridges.extend(detail.bridges.iter().cloned());
        }
    }
    Ok(())
}

/// Whether a link is missing that nobody has accepted.
pub(crate) fn is_link_missing(context: &CaseContext) -> bool {
    let case = &context.case;
    let current = describe_node(&case.node, context.view).if_known("the health checks have just passed");
    let Some(current) = current else { return false };
    let mut found = find_unlinked_bridges(case, &current);
    found.extend(links_before_work(case).iter().flat_map(|links| find_lost_links(links, &current)));
    drop_unused_ports(&mut found, case.parts.comparison.baseline.as_deref(), &current);
    found.iter().any(|difference| !is_accepted(case, &difference.name))
}

pub(super) fn find_unlinked_bridges(case: &Case, current: &NodeDescription) -> Vec<NodeDifference> {
    let (Some(links), Some(network)) = (&current.links, current.network()) else { return Vec::new() };
    // The links matter only for guests that have yet to return.
    if case.owed.guests_to_return().next().is_none() {
        return Vec::new();
    }
    let comparison = &case.parts.comparison;
    let used = comparison.guest_bridges.difference(&comparison.bridges_unlinked_everywhere);
    used.filter(|name| network.is_unlinked(name, links))
        .map(|name| NodeDifference::new(DifferenceKind::Link, name, format!("{name} has no link")))
        .collect()
}
