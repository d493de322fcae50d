//! Reads the zone and the status of a node's VNets. The list of interfaces has neither, and calls every VNet active.

use std::time::Duration;

use futures::{StreamExt, stream};
use pitlane_model::ids::NodeName;
use pitlane_model::observed::{InterfaceKind, NodeNetwork, VnetDetail, ZoneExits};
use tokio::time::Instant;

use super::SurveyReader;
use crate::pve::calls;
use crate::pve::known_fields::ObjectList;
use crate::pve::wire::{SdnZoneRow, VnetRow, VnetStatusRow};

/// It is short, so that a slow answer does not cost the reading of the interfaces.
const SDN_TIMEOUT: Duration = Duration::from_secs(3);
/// For each zone's status, the node checks all its interfaces.
const ZONES_AT_ONCE: usize = 2;

impl SurveyReader<'_> {
    /// A node without VNets costs no call. What cannot be read stays unset.
    pub(super) async fn read_vnet_details(&self, node: &str, network: &mut NodeNetwork) {
        if !network.interfaces.values().any(|interface| interface.kind == InterfaceKind::VirtualNetwork) {
            return;
        }
        let until = self.listed_until.min(Instant::now() + SDN_TIMEOUT);
        let zones = calls::sdn_zones();
        let vnets = calls::sdn_vnets();
        let answers = tokio::join!(self.call_before_deadline(&zones, until), self.call_before_deadline(&vnets, until));
        let (Ok(zones), Ok(mut vnets)) = answers else { return };
        vnets.retain(|vnet| network.interfaces.contains_key(&vnet.vnet.0));
        let mut reads = Vec::new();
        for zone in &zones {
            if vnets.iter().any(|vnet| is_in_zone(vnet, zone)) {
                reads.push(self.read_zone_status(node, &zone.zone.0, until));
            }
        }
        let statuses: Vec<Vec<VnetStatusRow>> = stream::iter(reads).buffer_unordered(ZONES_AT_ONCE).collect().await;
        add_vnet_details(network, &zones, &vnets, &statuses.concat());
    }

    async fn read_zone_status(&self, node: &str, zone: &str, until: Instant) -> Vec<VnetStatusRow> {
        self.call_before_deadline(&calls::sdn_zone_status(node, zone), until).await.unwrap_or_default()
    }
}

fn is_in_zone(vnet: &VnetRow, zone: &SdnZoneRow) -> bool {
    vnet.zone.as_deref() == Some(zone.zone.0.as_str())
}

fn add_vnet_details(network: &mut NodeNetwork, zones: &[SdnZoneRow], vnets: &[VnetRow], statuses: &[VnetStatusRow]) {
    for vnet in vnets {
        let Some(interface) = network.interfaces.get_mut(&vnet.vnet.0) else { continue };
        let Some(zone) = zones.iter().find(|zone| is_in_zone(vnet, zone)) else { continue };
        let status = statuses.iter().find(|row| row.vnet.0 == vnet.vnet.0).and_then(|row| row.status.as_deref());
        let outer_tag = if zone.bridge.is_some() { zone.tag.or(vnet.tag) } else { None };
        interface.is_active &= status != Some("error");
        interface.vnet = Some(VnetDetail {
            bridge: zone.bridge.as_deref().map(str::to_owned),
            vlan: outer_tag.and_then(|tag| u16::try_from(tag.0).ok()),
            is_pending: status == Some("pending"),
            is_status_unread: status.is_none(),
            unknown_zone_type: zone
                .kind
                .as_deref()
                .filter(|kind| !ObjectList::SdnZones.is_known_type(kind))
                .map(str::to_owned),
            is_node_local: zone.kind.as_deref() == Some("simple"),
            exits: exits_of_zone(zone),
        });
    }
}

fn exits_of_zone(zone: &SdnZoneRow) -> Option<ZoneExits> {
    (!zone.exitnodes.0.is_empty()).then(|| ZoneExits {
        zone: zone.zone.0.clone(),
        nodes: zone.exitnodes.0.iter().map(|node| NodeName::from(node.as_str())).collect(),
        primary: zone.exitnodes_primary.as_deref().map(NodeName::from),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{from_value, json};

    use super::*;

    #[test]
    fn a_vnet_keeps_the_type_of_its_zone_only_if_that_is_unknown() {
        for (kind, expected) in [("evpn", None), ("geneve", Some("geneve"))] {
            let mut network: NodeNetwork = from_value(json!({"interfaces": {"web": {}}})).expect("a network");
            let zone = from_value(json!({"zone": "z", "type": kind})).expect("a zone");
            let vnet = from_value(json!({"vnet": "web", "zone": "z"})).expect("a VNet");
            add_vnet_details(&mut network, &[zone], &[vnet], &[]);
            let detail = network.interfaces["web"].vnet.as_ref().expect("details");
            assert_eq!(detail.unknown_zone_type.as_deref(), expected);
        }
    }

    #[test]
    fn a_vnet_gets_its_outer_vlan_and_its_status() {
        for (zone, status, expected) in [
            (json!({"zone": "z", "type": "vlan", "bridge": "vmbr1"}), "available", (Some(210), true, false)),
            (json!({"zone": "z", "type": "qinq", "bridge": "vmbr1", "tag": "20"}), "pending", (Some(20), true, true)),
            (json!({"zone": "z", "type": "vxlan"}), "error", (None, false, false)),
        ] {
            let mut network: NodeNetwork =
                from_value(json!({"interfaces": {"web": {"is_active": true}}})).expect("a network");
            let vnet = from_value(json!({"vnet": "web", "zone": "z", "tag": 210})).expect("a VNet");
            let status = from_value(json!({"vnet": "web", "status": status})).expect("a status");
            add_vnet_details(&mut network, &[from_value(zone).expect("a zone")], &[vnet], &[status]);
            let interface = &network.interfaces["web"];
            let detail = interface.vnet.as_ref().expect("details");
            assert_eq!((detail.vlan, interface.is_active, detail.is_pending), expected);
        }
    }

    #[test]
    fn a_vnet_gets_the_exit_nodes_of_its_zone() {
        for (zone, expected) in [
            (json!({"zone": "z", "type": "evpn"}), None),
            (json!({"zone": "z", "type": "evpn", "exitnodes": "pve1"}), Some((1, None))),
            (
                json!({"zone": "z", "exitnodes": "pve1,pve2", "exitnodes-primary": "pve2"}),
                Some((2, Some("pve2".into()))),
            ),
        ] {
            let mut network: NodeNetwork = from_value(json!({"interfaces": {"web": {}}})).expect("a network");
            let vnet = from_value(json!({"vnet": "web", "zone": "z"})).expect("a VNet");
            add_vnet_details(&mut network, &[from_value(zone).expect("a zone")], &[vnet], &[]);
            let exits = network.interfaces["web"].vnet.clone().expect("details").exits;
            assert_eq!(exits.map(|exits| (exits.nodes.len(), exits.primary)), expected);
        }
    }
}
