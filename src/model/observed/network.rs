//! A node's network interfaces, as Proxmox lists them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use super::VlanSet;
use super::description::NodeLinks;
use crate::ids::NodeName;

/// The MTU of an interface for which none is configured.
pub const DEFAULT_MTU: u32 = 1500;
/// How many layers of uplinks are followed. The limit ends the search in a configuration with a loop.
const LAYERS_MAX: u8 = 6;
/// Assumed for an address that is listed without a prefix length.
const USUAL_PREFIX_LENGTH: u32 = 24;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeNetwork {
    /// Without the privilege `SDN.Audit`, bridges and virtual networks are missing.
    pub interfaces: BTreeMap<String, NetworkInterface>,
    /// Set if the node has changes that its next boot will apply. `interfaces` then shows the changed configuration,
    /// and only `is_active` describes the present.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub staged_changes: Option<BTreeSet<StagedSetting>>,
}

/// A kind of setting that guests depend on, and whose present value a staged change hides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StagedSetting {
    Uplinks,
    Vlans,
    VlanAwareness,
    Mtu,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct NetworkInterface {
    pub kind: InterfaceKind,
    /// Whether the interface is up. A port without a cable is up as well.
    pub is_active: bool,
    /// A bridge's ports, a bond's members, or a VLAN's parent.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub uplinks: BTreeSet<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_vlan_aware: bool,
    /// The VLANs that a VLAN-aware bridge or an Open vSwitch port passes on; `None` if it has no list.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vlans: Option<VlanSet>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mtu: Option<u32>,
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub addresses: BTreeSet<String>,
    /// The other settings that are not known to be harmless, by their keyword, such as `bond-mode`.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub settings: BTreeMap<String, String>,
    /// The names that the kernel may have for a port, if the configuration may use an alternative name.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub kernel_names: BTreeSet<String>,
    /// The port is either down or configured by an alternative name. It counts as active.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub may_be_down: bool,
    /// Set for a VNet whose zone could be read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vnet: Option<VnetDetail>,
}

/// What Proxmox's SDN says about a VNet on one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct VnetDetail {
    /// The bridge of a VLAN or QinQ zone. Other zones have none.
    pub bridge: Option<String>,
    /// The VLAN that this bridge has to carry.
    pub vlan: Option<u16>,
    /// The node has not applied the cluster's SDN configuration yet.
    pub is_pending: bool,
    pub is_status_unread: bool,
    /// The zone is of the type `simple`, which does not connect the nodes.
    pub is_node_local: bool,
    /// The zone's type, if pitlane does not know it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unknown_zone_type: Option<String>,
    /// Only an EVPN zone has them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exits: Option<ZoneExits>,
}

/// The nodes through which the guests of an EVPN zone reach other networks.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ZoneExits {
    pub zone: String,
    pub nodes: BTreeSet<NodeName>,
    /// The node that carries all of that traffic while it is on.
    pub primary: Option<NodeName>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum InterfaceKind {
    Port,
    Bond,
    Vlan,
    Bridge,
    OvsBridge,
    /// A VNet of Proxmox's SDN.
    VirtualNetwork,
    #[default]
    Other,
}

impl InterfaceKind {
    pub fn is_bridge(self) -> bool {
        matches!(self, Self::Bridge | Self::OvsBridge | Self::VirtualNetwork)
    }
}

impl NetworkInterface {
    /// Whether both have an IPv4 address, and neither address is in the subnet of the other.
    pub fn is_in_other_subnet_than(&self, other: &Self) -> bool {
        let both = self.ipv4_bits_and_prefix_length().zip(other.ipv4_bits_and_prefix_length());
        both.is_some_and(|((bits, length), (other_bits, other_length))| {
            (bits ^ other_bits).leading_zeros() < length.min(other_length)
        })
    }

    fn ipv4_bits_and_prefix_length(&self) -> Option<(u32, u32)> {
        let bits = self.addresses.iter().find_map(|address| match address.parse::<IpAddr>() {
            Ok(IpAddr::V4(address)) => Some(u32::from(address)),
            _ => None,
        })?;
        let length = self.settings.get("netmask").map_or(Some(USUAL_PREFIX_LENGTH), |mask| mask.parse().ok())?;
        Some((bits, length))
    }
}

impl NodeNetwork {
    /// Whether the interface is active and, if it has uplinks, one of them works. An interface that is not listed
    /// counts as working, because Proxmox does not read the files that its configuration includes.
    pub fn is_working(&self, name: &str) -> bool {
        self.has_path_through(name, LAYERS_MAX, &|interface| interface.is_active)
    }

    /// Like [`Self::is_working`], but without the ports that may be down.
    pub fn is_certainly_working(&self, name: &str) -> bool {
        self.has_path_through(name, LAYERS_MAX, &|interface| interface.is_active && !interface.may_be_down)
    }

    /// Whether the interface leads only to ports that are known to have no carrier.
    pub fn is_unlinked(&self, name: &str, links: &NodeLinks) -> bool {
        self.leads_only_to_dead_ports(name, links, LAYERS_MAX)
    }

    /// Whether the bridge and one of its uplinks are configured to pass the VLAN on. VLAN 1 is the untagged one.
    pub fn is_vlan_carried(&self, bridge: &str, vlan: u16) -> bool {
        let allows = |interface: &NetworkInterface| interface.vlans.as_ref().is_none_or(|vlans| vlans.contains(vlan));
        vlan == 1 || self.has_path_through(bridge, LAYERS_MAX, &allows)
    }

    /// The MTU of the interface, limited by that of its best uplink. An interface without one inherits it.
    pub fn effective_mtu(&self, name: &str) -> u32 {
        self.configured_mtu(name, LAYERS_MAX).unwrap_or(DEFAULT_MTU)
    }

    /// The name itself, and those of its uplinks in all layers.
    pub fn names_on_path<'a>(&'a self, name: &'a str) -> BTreeSet<&'a str> {
        let mut names = BTreeSet::from([name]);
        for _ in 0..LAYERS_MAX {
            let interfaces = names.iter().filter_map(|name| self.interface_or_parent(name));
            let uplinks: Vec<_> = interfaces.flat_map(|interface| &interface.uplinks).map(String::as_str).collect();
            if uplinks.iter().all(|uplink| names.contains(uplink)) {
                break;
            }
            names.extend(uplinks);
        }
        names
    }

    pub fn is_staged(&self, setting: StagedSetting) -> bool {
        self.staged_changes.as_ref().is_some_and(|settings| settings.contains(&setting))
    }

    fn has_path_through(&self, name: &str, layers_left: u8, passes: &dyn Fn(&NetworkInterface) -> bool) -> bool {
        let Some(interface) = self.interface_or_parent(name) else { return true };
        if layers_left == 0 || !passes(interface) {
            return false;
        }
        let uplinks = &interface.uplinks;
        uplinks.is_empty() || uplinks.iter().any(|uplink| self.has_path_through(uplink, layers_left - 1, passes))
    }

    fn leads_only_to_dead_ports(&self, name: &str, links: &NodeLinks, layers_left: u8) -> bool {
        if layers_left == 0 || links.bridges.contains(name) {
            return false;
        }
        let is_dead = |lower: &str| self.leads_only_to_dead_ports(lower, links, layers_left - 1);
        match self.interfaces.get(name) {
            None => name.rsplit_once('.').is_some_and(|(parent, _)| is_dead(parent)),
            Some(port) if port.kind == InterfaceKind::Port => {
                links.ports.as_ref().is_some_and(|ports| !ports.contains(name) && ports.is_disjoint(&port.kernel_names))
            }
            Some(upper) => !upper.uplinks.is_empty() && upper.uplinks.iter().all(|lower| is_dead(lower.as_str())),
        }
    }

    fn configured_mtu(&self, name: &str, layers_left: u8) -> Option<u32> {
        let interface = self.interface_or_parent(name)?;
        let layers_left = layers_left.checked_sub(1)?;
        let of_uplinks = interface.uplinks.iter().filter_map(|uplink| self.configured_mtu(uplink, layers_left)).max();
        interface.mtu.into_iter().chain(of_uplinks).min()
    }

    /// A bridge port such as `bond0.210` needs no entry of its own.
    pub fn interface_or_parent(&self, name: &str) -> Option<&NetworkInterface> {
        self.interfaces.get(name).or_else(|| self.interfaces.get(name.split_once('.')?.0))
    }
}
