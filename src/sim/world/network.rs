//! A simulated node's interfaces, what Proxmox lists of them, and what they do to a guest's network card.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{InterfaceKind, NetworkCard, NetworkInterface, NodeNetwork, PartKind};
use pitlane_model::time::{Time, age_at};
use serde::{Deserialize, Serialize};

use super::build::DEFAULT_BRIDGE;
use super::node_changes::SimInterfaceChange;
use super::{SimCluster, SimGuest};

/// How long pitlane may take to notice a change: it reads the interfaces every 30 s, and acts on that for 15 s.
const NOTICED_WITHIN_SECS: u64 = 60;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SimNetwork {
    pub interfaces: BTreeMap<String, NetworkInterface>,
    /// The ports without a cable. The API shows them as active.
    pub unplugged: BTreeSet<String>,
    /// The ports that do not run at 10 Gbit/s.
    #[serde(default)]
    pub speeds_mbit: BTreeMap<String, u32>,
    /// The ports of a bond that have a link, but to the wrong socket of the switch.
    #[serde(default)]
    pub miswired: BTreeSet<String>,
    /// The changes that the API already shows and that the next boot applies.
    pub staged: Vec<(String, SimInterfaceChange)>,
    pub changed_at: Option<Time>,
    /// The API's list of the interfaces times out.
    #[serde(default)]
    pub is_unlisted: bool,
}

impl Default for SimNetwork {
    fn default() -> Self {
        let mut network = Self {
            interfaces: BTreeMap::new(),
            unplugged: BTreeSet::new(),
            speeds_mbit: BTreeMap::new(),
            miswired: BTreeSet::new(),
            staged: Vec::new(),
            changed_at: None,
            is_unlisted: false,
        };
        network.add_plain_bridge(DEFAULT_BRIDGE);
        network
    }
}

impl SimNetwork {
    /// Adds a bridge that is not VLAN-aware, on a port that never fails.
    pub fn add_plain_bridge(&mut self, name: &str) {
        self.add_interface(name, InterfaceKind::Bridge, &["eth0"]);
    }

    pub(super) fn add_interface(&mut self, name: &str, kind: InterfaceKind, uplinks: &[&str]) {
        let uplinks = uplinks.iter().map(|uplink| (*uplink).to_owned()).collect();
        let interface = NetworkInterface { kind, is_active: true, uplinks, ..NetworkInterface::default() };
        self.interfaces.insert(name.to_owned(), interface);
    }

    /// Whether packets really leave the node through the interface.
    pub(super) fn has_link(&self, name: &str) -> bool {
        let Some(interface) = self.interfaces.get(name) else { return true };
        let has_uplink = interface.uplinks.is_empty() || interface.uplinks.iter().any(|uplink| self.has_link(uplink));
        interface.is_active && !self.unplugged.contains(name) && has_uplink
    }

    /// Whether a VLAN interface on a port of the bridge gets the VLAN's packets before the bridge does.
    fn is_vlan_diverted(&self, bridge: &str, vlan: u16) -> bool {
        let bridge = self.interfaces.get(bridge).filter(|bridge| bridge.is_vlan_aware);
        let mut ports = bridge.into_iter().flat_map(|bridge| &bridge.uplinks);
        ports.any(|port| self.interfaces.contains_key(&format!("{port}.{vlan}")))
    }

    pub(super) fn card_refusal_message(&self, card: &NetworkCard) -> Option<String> {
        let Some(bridge) = self.interfaces.get(&card.bridge).filter(|bridge| bridge.is_active) else {
            return Some(format!("bridge '{}' does not exist", card.bridge));
        };
        if !card.trunks.is_empty() && !bridge.is_vlan_aware {
            return Some("vlan aware feature need to be enabled to use trunks".to_owned());
        }
        let bridge_mtu = bridge.mtu.unwrap_or(1500);
        let mtu = card.mtu.filter(|mtu| *mtu > bridge_mtu)?;
        Some(format!("MTU '{mtu}' is bigger than the bridge MTU '{bridge_mtu}'"))
    }
}

impl SimGuest {
    pub(crate) fn network_card(&self) -> NetworkCard {
        let bridge = self.bridge.as_deref().unwrap_or(DEFAULT_BRIDGE).to_owned();
        NetworkCard { bridge, ..self.hardware.card.clone() }
    }

    /// The card's options as the configuration has them: `bridge=vmbr1,tag=210`.
    pub(crate) fn network_card_options(&self) -> String {
        let card = self.network_card();
        let mut options = vec![format!("bridge={}", card.bridge)];
        options.extend(card.tag.map(|tag| format!("tag={tag}")));
        options.extend(card.mtu.map(|mtu| format!("mtu={mtu}")));
        if !card.trunks.is_empty() {
            options.push(format!("trunks={}", card.trunks).replace(' ', ";"));
        }
        options.join(",")
    }
}

impl SimCluster {
    /// Returns what Proxmox lists for a token that may see every bridge.
    pub(crate) fn listed_network(&self, name: &NodeName) -> NodeNetwork {
        let Some(node) = self.nodes.get(name) else { return NodeNetwork::default() };
        let applied = &node.network;
        let mut listed = applied.clone();
        for (interface, change) in &applied.staged {
            listed.apply_change(interface, change);
        }
        for (name, interface) in &mut listed.interfaces {
            interface.is_active = applied.interfaces.get(name).is_some_and(|present| present.is_active);
        }
        let parts = self.machines.get(name).into_iter().flat_map(|machine| machine.os_inventory.parts.keys());
        for card in parts.filter(|key| key.kind == PartKind::Nic) {
            listed.add_interface(card.slot.as_str(), InterfaceKind::Port, &[]);
        }
        if let Some(address) = self.served.node_addresses.get(name) {
            let addresses = [address.clone()].into();
            let vlan = NetworkInterface { kind: InterfaceKind::Vlan, is_active: true, addresses, ..Default::default() };
            listed.interfaces.insert("vlan50".to_owned(), vlan);
        }
        for interface in listed.interfaces.values_mut().filter(|interface| !interface.addresses.is_empty()) {
            interface.settings.insert("netmask".to_owned(), "24".to_owned());
        }
        let settings = applied.staged.iter().filter_map(|(_, change)| change.staged_setting()).collect();
        NodeNetwork { interfaces: listed.interfaces, staged_changes: (!applied.staged.is_empty()).then_some(settings) }
    }

    /// Whether the guest would run on the node without its network. Proxmox does not check this.
    pub fn is_guest_cut_off_on(&self, id: GuestId, name: &NodeName) -> bool {
        let Some(guest) = self.guests.get(&id).filter(|guest| guest.has_network()) else { return false };
        let Some(node) = self.nodes.get(name) else { return false };
        let card = guest.network_card();
        let vlans = node.network.interfaces.get(&card.bridge).and_then(|bridge| bridge.vlans.as_ref());
        let drops_vlan = vlans.is_some_and(|vlans| card.vlans().any(|vlan| !vlans.contains(vlan)));
        let is_diverted = card.tag.is_some_and(|tag| node.network.is_vlan_diverted(&card.bridge, tag));
        drops_vlan || is_diverted || !node.network.has_link(&card.bridge)
    }

    pub(super) fn assert_guest_keeps_its_network(&mut self, id: GuestId, to: &NodeName) {
        let Some(guest) = self.guests.get(&id).filter(|guest| guest.is_active()) else { return };
        let Some(target) = self.nodes.get(to) else { return };
        let is_visible = target.network.unplugged.is_empty()
            && target.network.changed_at.is_none_or(|at| age_at(self.now, at).as_secs() >= NOTICED_WITHIN_SECS)
            && self.may_see_bridge(&guest.network_card().bridge);
        let loses_network = self.is_guest_cut_off_on(id, to) && !self.is_guest_cut_off_on(id, &guest.node);
        self.panic_if_safety_violated(is_visible && loses_network, || {
            format!("guest {id} is sent to {to}, where it is cut off from its network")
        });
    }

    pub(super) fn may_see_bridge(&self, bridge: &str) -> bool {
        self.has_privilege(&format!("/sdn/zones/localnetwork/{bridge}"), "SDN.Audit")
    }
}
