//! Builds the parts of wait messages that need more logic than a format string.

use super::Wait;
use crate::ids::{GuestId, NodeName};
use crate::text::words::{format_count, format_guest_ids, format_list};

/// How many reasons a summary spells out. The rest are only counted, because most of them follow from the first.
const REASONS_SHOWN: usize = 3;

pub(super) fn summarize_reasons(reasons: &[Wait]) -> String {
    let listed: Vec<String> = reasons.iter().take(REASONS_SHOWN).map(Wait::to_string).collect();
    match reasons.len().saturating_sub(REASONS_SHOWN) {
        0 => listed.join("; "),
        more => format!("{}; and {more} more", listed.join("; ")),
    }
}

pub(super) fn describe_affected_customers(customer_count: usize, unowned_guests: &[GuestId]) -> String {
    let unowned_guests =
        (!unowned_guests.is_empty()).then(|| format!("{} without a known owner", format_guest_ids(unowned_guests)));
    format_list(
        (customer_count > 0).then(|| format_count(customer_count, "customer")).into_iter().chain(unowned_guests),
    )
}

pub(super) fn describe_customer_requests(objection_count: usize, call_request_count: usize) -> String {
    let requests =
        [(objection_count, "another time"), (call_request_count, "a call")].into_iter().filter(|(n, _)| *n > 0);
    format_list(requests.map(|(n, what)| format!("{} asked for {what}", format_count(n, "customer"))))
}

/// Lists why each node cannot take a guest, like `pve1: vCPUs; pve3: memory: 12 MiB short`.
pub(super) fn describe_refusal_per_node(nodes_with_reasons: &[(NodeName, String)]) -> String {
    nodes_with_reasons.iter().map(|(node, why)| format!("{node}: {why}")).collect::<Vec<_>>().join("; ")
}

pub(super) fn format_votes_with_is_or_are(votes: u32) -> String {
    if votes == 1 { "1 vote is".to_owned() } else { format!("{votes} votes are") }
}

pub(super) fn describe_risk_of_draining_own_node(node: &NodeName, is_pitlane_a_guest: bool) -> String {
    if is_pitlane_a_guest {
        format!("pitlane itself is a guest on {node} and would be moved in the middle of its work")
    } else {
        format!("pitlane itself runs on {node} and would be switched off with it")
    }
}

pub(super) fn describe_storage_contents(guests_with_disks: &[GuestId], guests_with_cd_images: &[GuestId]) -> String {
    let parts = [("disks", guests_with_disks), ("CD images", guests_with_cd_images)]
        .into_iter()
        .filter(|(_, ids)| !ids.is_empty());
    let parts: Vec<_> = parts.map(|(what, ids)| format!("{what} of running {}", format_guest_ids(ids))).collect();
    parts.join(", and ")
}
