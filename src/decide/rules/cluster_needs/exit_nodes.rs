//! The guests of an EVPN zone reach other networks only through the zone's exit nodes, whichever node they run on.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::ZoneExits;
use pitlane_model::wait::{ExitNodeWait, Wait};

use super::served_storage::running_guests;
use crate::view::{DecisionView, LastReading, Reading};

/// What the zones that running guests may use lose while the node is off.
///
/// # Errors
/// The cluster or its networks are not observed.
pub(crate) fn find_lost_exits(node: &NodeName, view: &DecisionView) -> Result<Vec<ExitNodeWait>, Wait> {
    let cluster = view.cluster()?;
    let off = view.nodes_off_for_other_cases(node);
    let mut lost = Vec::new();
    for (exits, vnets) in zones_with_exit_on(node, view)?.into_values() {
        let Some(guests) = find_users_of_vnets(&vnets, view)? else { continue };
        let zone = exits.zone.clone();
        let others: Vec<NodeName> = exits.nodes.iter().filter(|other| *other != node).cloned().collect();

        if others.iter().all(|other| !cluster.is_online(other) || off.contains(other)) {
            lost.push(ExitNodeWait::LastExitNode { node: node.clone(), zone, guests, others_out: others });
        } else if exits.primary.as_ref() == Some(node) {
            lost.push(ExitNodeWait::PrimaryExitNode { node: node.clone(), zone });
        }
    }
    Ok(lost)
}

/// Each zone's exits and VNets, by the zone's name.
type ZonesWithVnets<'a> = BTreeMap<&'a str, (&'a ZoneExits, BTreeSet<&'a str>)>;

/// Every node lists the zone, so one that cannot be read hides nothing.
fn zones_with_exit_on<'a>(node: &NodeName, view: &DecisionView<'a>) -> Result<ZonesWithVnets<'a>, Wait> {
    let machines = view.node_survey(node)?.machines.values();
    let networks = machines.filter_map(|seen| seen.last_known("the other nodes list the same zones")?.network.as_ref());

    let mut zones = ZonesWithVnets::new();
    for (vnet, interface) in networks.flat_map(|network| &network.interfaces) {
        let Some(exits) = interface.vnet.as_ref().and_then(|detail| detail.exits.as_ref()) else { continue };
        if exits.nodes.contains(node) {
            zones.entry(&exits.zone).or_insert_with(|| (exits, BTreeSet::new())).1.insert(vnet);
        }
    }
    Ok(zones)
}

/// The running guests that are known to use the VNets; `None` if it is known that none does.
fn find_users_of_vnets(vnets: &BTreeSet<&str>, view: &DecisionView) -> Result<Option<Vec<GuestId>>, Wait> {
    let mut users = Vec::new();
    let mut is_any_unread = false;
    for (id, _) in running_guests(view.cluster()?) {
        match bridges_of_guest(id, view) {
            Some(bridges) if bridges.is_disjoint(vnets) => {}
            Some(_) => users.push(id),
            None => is_any_unread = true,
        }
    }
    Ok((is_any_unread || !users.is_empty()).then_some(users))
}

/// Only the guests of the leaving node are read afresh. The recovery catalog has the others.
fn bridges_of_guest<'a>(id: GuestId, view: &DecisionView<'a>) -> Option<BTreeSet<&'a str>> {
    if let Some(detail) = view.guest_detail(id).if_known("the catalog has the guest's cards too") {
        return Some(detail.bridges.iter().map(String::as_str).collect());
    }
    let catalog = view.seen.recovery_catalog.last_known("an unread guest may use the zone")?;
    Some(catalog.guests.get(&id)?.setup.network_option_values("bridge").collect())
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::{GuestDetail, NetworkInterface, NodeCapabilities, NodeNetwork, VnetDetail};
    use pitlane_model::seen::Seen;
    use pitlane_model::state::StoredState;

    use super::*;
    use crate::fixture::{
        add_surveys, change_snapshots, observed_cluster, running_vm_on, set_nodes_offline, test_rules,
    };

    /// What `pve1` takes with it. Guest 7 runs on `pve3` with a card on `bridge`, or is unread; `pve4` is offline.
    fn lost_exits(exit_nodes: &[&str], primary: Option<&str>, bridge: Option<&str>) -> Vec<String> {
        let mut seen = observed_cluster();
        set_nodes_offline(&mut seen, &["pve4"]);
        change_snapshots(&mut seen, |cluster| drop(cluster.guests.insert(GuestId(7), running_vm_on("pve3"))));
        if let Some(bridge) = bridge {
            let detail = GuestDetail { bridges: [bridge.to_owned()].into(), ..GuestDetail::default() };
            seen.pve.guests.insert(GuestId(7), Seen::known(detail, seen.at));
        }

        let nodes = exit_nodes.iter().map(|node| NodeName::from(*node)).collect();
        let exits = Some(ZoneExits { zone: "tenants".to_owned(), nodes, primary: primary.map(NodeName::from) });
        let web = NetworkInterface { vnet: Some(VnetDetail { exits, ..VnetDetail::default() }), ..Default::default() };
        let network = Some(NodeNetwork { interfaces: [("web".to_owned(), web)].into(), staged_changes: None });
        let machine = Seen::known(NodeCapabilities { network, ..NodeCapabilities::default() }, seen.at);
        add_surveys(&mut seen);
        seen.surveys.get_mut("pve1").expect("a survey").machines.insert("pve3".into(), machine);

        let state = StoredState::default();
        let rules = test_rules();
        let lost = find_lost_exits(&"pve1".into(), &DecisionView::new(&state, &seen, &rules)).expect("all is seen");
        lost.iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_zone_that_may_be_in_use_needs_another_exit_node_that_stays_on() {
        for (exit_nodes, primary, bridge, expected) in [
            (
                &["pve1"][..],
                None,
                Some("web"),
                Some("only exit node of the SDN zone tenants: while it is off, guest 7"),
            ),
            (&["pve1"], Some("pve1"), None, Some("the zone's guests cannot")),
            (&["pve1"], None, Some("vmbr0"), None),
            (&["pve2"], None, Some("web"), None),
            (&["pve1", "pve2"], Some("pve2"), Some("web"), None),
            (&["pve1", "pve2"], Some("pve1"), Some("web"), Some("primary exit node")),
            (&["pve1", "pve4"], None, Some("web"), Some("last working exit node")),
        ] {
            let lost = lost_exits(exit_nodes, primary, bridge);
            assert_eq!(lost.len(), usize::from(expected.is_some()), "{exit_nodes:?} {bridge:?}");
            assert!(lost.iter().zip(expected).all(|(text, part)| text.contains(part)), "{lost:?}");
        }
    }
}
