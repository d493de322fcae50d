//! The faults that a node still has when its case is cancelled.

use pitlane_model::api::views::ServiceStatus;
use pitlane_model::case::Case;

use crate::text;

/// Returns `None` if no fault fires on the case's node.
pub(super) fn describe_remaining_faults(status: &ServiceStatus, case: &Case) -> Option<String> {
    let mut text = text::format_firing_faults(status.faults.iter().filter(|fault| fault.key.node == case.node));
    if text.is_empty() {
        return None;
    }

    text.push_str("Cancelling only ends the case: a fault is listed and counts for as long as it fires.\n");
    if case.is_holding_node() && case.in_place.is_none() {
        text.push_str(&format!("The guests that were moved return to {} despite the fault.\n", case.node));
    }
    Some(text)
}
