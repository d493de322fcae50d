//! Changes to what a simulated node offers, made at once or by its next boot.

use pitlane_model::observed::{InterfaceKind, StagedSetting, VlanSet};
use pitlane_model::time::Time;
use serde::{Deserialize, Serialize};

use super::SimNode;
use super::network::SimNetwork;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum SimNodeChange {
    Interface(String, SimInterfaceChange),
    StopService(String),
    Virtualization(bool),
    RootFull(bool),
    BackupsFail(bool),
    /// Whether the API answers when it is asked for the node's interfaces.
    ListsInterfaces(bool),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum SimInterfaceChange {
    /// Creates a VLAN-aware bridge for all VLANs on `bond0`, which has the ports `ens1f0` and `ens1f1`.
    CreateBondedBridge,
    CreatePlainBridge,
    /// Creates a bridge without ports, which connects only the guests of its own node.
    CreateInnerBridge,
    /// Creates a VLAN interface such as `bond0.210`, which takes that VLAN away from a VLAN-aware bridge on its parent.
    CreateVlan,
    Active(bool),
    Unplug,
    PlugIn,
    SpeedMbit(u32),
    Miswire,
    /// With `None` the bridge is not VLAN-aware.
    Vlans(Option<VlanSet>),
    Mtu(u32),
}

impl SimInterfaceChange {
    pub(super) fn staged_setting(&self) -> Option<StagedSetting> {
        match self {
            Self::Vlans(_) => Some(StagedSetting::Vlans),
            Self::Mtu(_) => Some(StagedSetting::Mtu),
            Self::CreateBondedBridge => Some(StagedSetting::VlanAwareness),
            Self::CreatePlainBridge
            | Self::CreateInnerBridge
            | Self::CreateVlan
            | Self::Active(_)
            | Self::Unplug
            | Self::PlugIn
            | Self::SpeedMbit(_)
            | Self::Miswire => None,
        }
    }
}

impl SimNetwork {
    pub fn apply_change(&mut self, name: &str, change: &SimInterfaceChange) {
        let interface = self.interfaces.entry(name.to_owned()).or_default();
        match change {
            SimInterfaceChange::CreateBondedBridge => self.add_bonded_bridge(name),
            SimInterfaceChange::CreatePlainBridge => self.add_plain_bridge(name),
            SimInterfaceChange::CreateInnerBridge => self.add_interface(name, InterfaceKind::Bridge, &[]),
            SimInterfaceChange::CreateVlan => {
                let parent = name.rsplit_once('.').map(|(parent, _)| parent);
                self.add_interface(name, InterfaceKind::Vlan, parent.as_slice());
            }
            SimInterfaceChange::Active(is_active) => interface.is_active = *is_active,
            SimInterfaceChange::Unplug => self.unplugged.extend([name.to_owned()]),
            SimInterfaceChange::PlugIn => {
                self.unplugged.remove(name);
                self.miswired.remove(name);
            }
            SimInterfaceChange::SpeedMbit(speed) => self.speeds_mbit.extend([(name.to_owned(), *speed)]),
            SimInterfaceChange::Miswire => self.miswired.extend([name.to_owned()]),
            SimInterfaceChange::Vlans(vlans) => {
                interface.is_vlan_aware = vlans.is_some();
                interface.vlans.clone_from(vlans);
            }
            SimInterfaceChange::Mtu(mtu) => interface.mtu = Some(*mtu),
        }
    }

    fn add_bonded_bridge(&mut self, name: &str) {
        let ports = ["ens1f0", "ens1f1"];
        for port in ports {
            self.add_interface(port, InterfaceKind::Port, &[]);
        }
        self.add_interface("bond0", InterfaceKind::Bond, &ports);
        self.add_interface(name, InterfaceKind::Bridge, &["bond0"]);
        self.apply_change(name, &SimInterfaceChange::Vlans(VlanSet::parse("2-4094")));
    }
}

impl SimNode {
    pub fn apply_change(&mut self, change: &SimNodeChange, now: Time) {
        match change {
            SimNodeChange::Interface(name, change) => {
                self.network.apply_change(name, change);
                self.network.changed_at = Some(now);
                let bridges = self.network.interfaces.iter().filter(|(_, interface)| interface.kind.is_bridge());
                let linked = bridges.map(|(name, _)| name).filter(|name| self.network.has_link(name));
                self.system.software.bridges = linked.cloned().collect();
                let ports =
                    self.network.interfaces.iter().filter(|(_, interface)| interface.kind == InterfaceKind::Port);
                let linked = ports.map(|(name, _)| name).filter(|name| self.network.has_link(name));
                self.system.linked_ports = Some(linked.cloned().collect());
            }
            SimNodeChange::StopService(service) => {
                self.services.insert(service.clone(), false);
            }
            SimNodeChange::Virtualization(is_on) => self.machine.has_virtualization = Some(*is_on),
            SimNodeChange::RootFull(is_full) => self.machine.is_root_full = *is_full,
            SimNodeChange::BackupsFail(do_fail) => self.do_backups_fail = *do_fail,
            SimNodeChange::ListsInterfaces(is_listed) => self.network.is_unlisted = !is_listed,
        }
    }

    pub(super) fn apply_changes_at_boot(&mut self, now: Time) {
        for (name, change) in std::mem::take(&mut self.network.staged) {
            self.apply_change(&SimNodeChange::Interface(name, change), now);
        }
        for change in std::mem::take(&mut self.changes_at_boot) {
            self.apply_change(&change, now);
        }
    }
}
