//! A port that nothing uses may go down or vanish, as the USB port of a BMC does.

use pitlane_model::case::comparison::NodeDescription;
use pitlane_model::observed::InterfaceKind;
use pitlane_model::wait::{DifferenceKind, NodeDifference};

/// Removes the differences about such ports. Without a baseline their earlier use is unknown, so all stay.
pub(super) fn drop_unused_ports(
    found: &mut Vec<NodeDifference>,
    baseline: Option<&NodeDescription>,
    current: &NodeDescription,
) {
    let Some(baseline) = baseline else { return };
    found.retain(|difference| {
        let name = difference.name.as_str();
        let interface = baseline.network().and_then(|network| network.interfaces.get(name));
        let is_about_port = matches!(difference.kind, DifferenceKind::Interface | DifferenceKind::Link)
            && interface.is_some_and(|interface| interface.kind == InterfaceKind::Port);
        !is_about_port || may_be_used(name, baseline) || may_be_used(name, current)
    });
}

fn may_be_used(name: &str, node: &NodeDescription) -> bool {
    let Some(network) = node.network() else { return true };
    // Proxmox hides the bridges from a token that lacks the privilege to see them.
    if node.has_hidden_settings() || !network.interfaces.values().any(|interface| interface.kind.is_bridge()) {
        return true;
    }
    // The ports of a routed mesh may have nothing but an MTU.
    let port = network.interfaces.get(name);
    port.is_some_and(|port| !port.addresses.is_empty() || port.mtu.is_some() || !port.settings.is_empty())
        || network.interfaces.values().any(|other| {
            other.kernel_names.contains(name)
                || other.uplinks.iter().any(|uplink| uplink.split('.').next() == Some(name))
        })
}
