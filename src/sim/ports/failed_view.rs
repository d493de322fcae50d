//! The observation of a simulated cluster in which no member answers.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PveView;
use pitlane_model::seen::PortError;

/// Returns the view that a poll gives if no member could be read. Every requested value is unknown, with `error` as the
/// reason.
pub(super) fn view_with_all_readings_failed(
    error: PortError,
    detailed: bool,
    nodes: &BTreeSet<NodeName>,
    guests: &BTreeSet<GuestId>,
) -> PveView {
    let mut view = PveView {
        first: error.clone().into(),
        ha: error.clone().into(),
        privileges: error.clone().into(),
        ..PveView::default()
    };
    if detailed {
        view.second = error.clone().into();
        view.ha_rules = error.clone().into();
        view.votes = error.clone().into();
        view.nodes = nodes.iter().map(|n| (n.clone(), error.clone().into())).collect();
        view.guests = guests.iter().map(|g| (*g, error.clone().into())).collect();
    }
    view
}
