//! What "keep together" rules mean for a guest's return. HA prefers the node of a guest's partners to the node that it
//! left for maintenance, so partners hold each other where they are until the migration of one is requested.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{AffinityKind, HaNodeState, HaRules, HaView};

use super::{candidates_among, nodes_where_ha_counts_guest};
use crate::view::Reading;

/// Whether HA's rules let it move the guest back to `node` by itself, once that node is online.
pub(crate) fn would_ha_return_guest_to(guest: GuestId, node: &NodeName, ha: &HaView, rules: &HaRules) -> bool {
    candidates_once_online(guest, node, ha, rules).contains(node)
        && find_partners_holding_guest(guest, node, ha, rules).is_empty()
}

/// The partners that HA keeps the guest with, although its other rules let it return to `home`.
pub(crate) fn find_partners_holding_guest(
    guest: GuestId,
    home: &NodeName,
    ha: &HaView,
    rules: &HaRules,
) -> Vec<GuestId> {
    let candidates = candidates_once_online(guest, home, ha, rules);
    let partners = rules.guests_related_to(guest, AffinityKind::Together).into_iter();
    let mut places: BTreeMap<GuestId, &NodeName> =
        partners.filter_map(|partner| Some((partner, nodes_where_ha_counts_guest(partner, ha).last()?))).collect();
    places.retain(|_, node| candidates.contains(node));

    let chosen = node_with_most_partners(places.values().copied());
    if !candidates.contains(home) || chosen == Some(home) {
        return Vec::new();
    }
    places.into_iter().filter(|(_, node)| *node != home).map(|(partner, _)| partner).collect()
}

/// Ties are broken by name.
pub(super) fn node_with_most_partners<'a>(places: impl Iterator<Item = &'a NodeName>) -> Option<&'a NodeName> {
    let mut counts: BTreeMap<&NodeName, usize> = BTreeMap::new();
    for node in places {
        *counts.entry(node).or_default() += 1;
    }
    counts.into_iter().min_by_key(|(node, count)| (Reverse(*count), *node)).map(|(node, _)| node)
}

/// HA shows a node as online only half a minute after its maintenance has ended.
fn candidates_once_online<'a>(
    guest: GuestId,
    returning: &'a NodeName,
    ha: &'a HaView,
    rules: &HaRules,
) -> BTreeSet<&'a NodeName> {
    let online = ha.nodes.iter().filter(|(_, node)| node.state == HaNodeState::Online).map(|(name, _)| name);
    let usable = online.chain([returning]).collect();
    candidates_among(guest, &usable, ha, rules).if_known("HA has no node for the guest").unwrap_or_default()
}
