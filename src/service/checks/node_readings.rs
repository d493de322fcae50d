//! For `doctor`: finds the checks of targets that are skipped because a node's lists cannot be read.

use std::collections::BTreeMap;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{InterfaceKind, NodeCapabilities, NodeNetwork};
use pitlane_model::seen::Seen;
use pitlane_model::text::words::format_list;

const UNREAD_INTERFACES: &str = "uplinks, VLANs and MTU are not checked, because the interfaces cannot be read; \
                                 see whether pvesh get /nodes/NODE/network answers";
const UNREAD_SDN: &str = "virtual networks are not fully checked, because their zones or their status cannot be read; \
                          see whether the token has SDN.Audit on /sdn";
const UNREAD_PACKAGES: &str = "container and hypervisor packages are not compared, because they cannot be read; \
                               see whether pvesh get /nodes/NODE/apt/versions answers";

pub(super) fn describe_skipped_checks(machines: &BTreeMap<NodeName, Seen<NodeCapabilities>>) -> Vec<String> {
    let mut nodes_by_gap: BTreeMap<&str, Vec<&NodeName>> = BTreeMap::new();
    for (node, seen) in machines {
        let machine = seen.last_value();
        let network_gap = find_network_gap(machine.and_then(|machine| machine.network.as_ref()));
        let package_gap = machine.is_none_or(|machine| machine.guest_packages.is_empty()).then_some(UNREAD_PACKAGES);
        for gap in network_gap.into_iter().chain(package_gap) {
            nodes_by_gap.entry(gap).or_default().push(node);
        }
    }
    nodes_by_gap.into_iter().map(|(gap, nodes)| format!("on {}, {gap}", format_list(nodes))).collect()
}

fn find_network_gap(network: Option<&NodeNetwork>) -> Option<&'static str> {
    let Some(network) = network else { return Some(UNREAD_INTERFACES) };
    let mut vnets = network.interfaces.values().filter(|interface| interface.kind == InterfaceKind::VirtualNetwork);
    vnets.any(|interface| interface.vnet.as_ref().is_none_or(|vnet| vnet.is_status_unread)).then_some(UNREAD_SDN)
}

#[cfg(test)]
mod tests {
    use pitlane_model::observed::{NetworkInterface, VnetDetail};

    use super::*;

    #[test]
    fn unread_interfaces_zones_and_statuses_are_named() {
        assert_eq!(find_network_gap(None), Some(UNREAD_INTERFACES));
        let without_status = VnetDetail { is_status_unread: true, ..VnetDetail::default() };
        for (kind, vnet, expected) in [
            (InterfaceKind::Bridge, None, None),
            (InterfaceKind::VirtualNetwork, Some(VnetDetail::default()), None),
            (InterfaceKind::VirtualNetwork, Some(without_status), Some(UNREAD_SDN)),
            (InterfaceKind::VirtualNetwork, None, Some(UNREAD_SDN)),
        ] {
            let interface = NetworkInterface { kind, vnet, ..NetworkInterface::default() };
            let network = NodeNetwork { interfaces: [("web".to_owned(), interface)].into(), staged_changes: None };
            assert_eq!(find_network_gap(Some(&network)), expected);
        }
    }
}
