//! Reads a node's parts as its running system lists them.
//!
//! The disks, the network interfaces and the node's status must all be read, or the whole read fails. A missing list
//! would look as if parts had vanished. The read runs smartctl once per disk and is slow, so it is done rarely and has
//! its own deadline.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{NodeName, OsdId};
use pitlane_model::observed::{HardwarePart, PartInventory, PartKey, PartKind};
use pitlane_model::seen::{PortError, Seen};

use super::{calls, client::MemberRoute, proxmox::ProxmoxAdapter, views::is_flag_set, wire};

/// The values in Proxmox's disk list that mean that smartctl reported nothing.
const UNKNOWN_VALUES: [&str; 3] = ["unknown", "n/a", ""];

pub(super) async fn read_inventory(
    pve: &ProxmoxAdapter,
    node: &NodeName,
    avoided_nodes: &BTreeSet<NodeName>,
) -> Seen<PartInventory> {
    let at = pve.clock.now();
    match tokio::time::timeout(pve.observation_timeout, fetch_part_lists(pve, node, avoided_nodes)).await {
        Ok(Ok(inventory)) => Seen::known(inventory, at),
        Ok(Err(why)) => why.into(),
        Err(_) => {
            PortError::TooSlow(format!("{node} did not list its parts within {:?}", pve.observation_timeout)).into()
        }
    }
}

async fn fetch_part_lists(
    pve: &ProxmoxAdapter,
    node: &NodeName,
    avoided_nodes: &BTreeSet<NodeName>,
) -> Result<PartInventory, PortError> {
    let route = MemberRoute::excluding_nodes(avoided_nodes);
    let name = node.as_str();
    let (disks, network, status) = (calls::node_disks(name), calls::node_network(name), calls::node_status(name));
    let lists = async {
        tokio::try_join!(
            pve.client.send_call(&disks, &route),
            pve.client.send_call(&network, &route),
            pve.client.send_call(&status, &route)
        )
    };
    // A hanging storage must not prevent the parts from being read.
    let storages = calls::node_storages(name);
    let storages = tokio::time::timeout(pve.observation_timeout / 2, pve.client.send_call(&storages, &route));
    let (lists, storages) = tokio::join!(lists, storages);
    let (disks, network, status) = lists?;
    let storages = storages.into_iter().flatten().flat_map(|answer| answer.value);
    let storages_down = wire::StorageStatusRow::inactive_storage_names(storages);
    Ok(PartInventory { storages_down, ..inventory_from_rows(&disks.value, &network.value, &status.value) })
}

fn inventory_from_rows(
    disks: &[wire::DiskRow],
    network: &[wire::NetworkRow],
    status: &wire::NodeStatusResponse,
) -> PartInventory {
    let mut parts = BTreeMap::new();
    for row in disks {
        let (key, part) = disk_part(row);
        // With multipath, two devices have the same serial, so the duplicates are numbered.
        let mut place = key.clone();
        for n in 2.. {
            if !parts.contains_key(&place) {
                break;
            }
            place.slot = format!("{}#{n}", key.slot);
        }
        parts.insert(place, part);
    }
    for row in network.iter().filter(|row| row.kind.as_deref() == Some("eth")) {
        // A removed card stays in the network configuration, so check that it exists.
        if is_flag_set(row.exists) || is_flag_set(row.active) {
            let text = if is_flag_set(row.active) { "up" } else { "down" }.to_owned();
            parts.insert(
                PartKey::new(PartKind::Nic, row.iface.0.clone()),
                HardwarePart { text, ..HardwarePart::default() },
            );
        }
    }
    if let Some(total) = status.memory.as_ref().and_then(|m| m.total).and_then(positive_number) {
        let part = HardwarePart { size: Some(total), text: format!("{} MiB", total >> 20), ..HardwarePart::default() };
        parts.insert(PartKey::new(PartKind::Memory, "total"), part);
    }
    if let Some(cpu) = &status.cpuinfo
        && let Some(count) = cpu.cpus.and_then(positive_number)
    {
        let model = cpu.model.as_ref().map_or_else(String::new, |model| model.0.clone());
        let part = HardwarePart { model, size: Some(count), text: format!("{count} cores"), ..HardwarePart::default() };
        parts.insert(PartKey::new(PartKind::Cpu, "total"), part);
    }
    PartInventory { parts, ..PartInventory::default() }
}

fn disk_part(row: &wire::DiskRow) -> (PartKey, HardwarePart) {
    let text = |text: &Option<wire::PerlString>| {
        let text = text.as_ref()?.trim();
        (!UNKNOWN_VALUES.contains(&text.to_ascii_lowercase().as_str())).then(|| text.to_owned())
    };
    let serial = text(&row.serial);
    // Identify a disk by its serial, because `/dev/sda` may be another disk after a reboot.
    let slot = serial.clone().unwrap_or_else(|| row.devpath.rsplit('/').next().unwrap_or_default().to_owned());
    let health = text(&row.health);
    let good = match health.as_deref() {
        Some("PASSED" | "OK") => Some(true),
        Some(_) => Some(false),
        None => None,
    };
    let osd = |id: wire::PerlInt| u32::try_from(id.0).ok().map(OsdId);
    let listed = row.osdids.iter().flatten().copied();
    let wear = text(&row.wearout).map(|left| format!(", {left} % of its life left"));
    let part = HardwarePart {
        model: text(&row.model).unwrap_or_default(),
        serial,
        good,
        text: health.unwrap_or_else(|| "health not told".to_owned()) + &wear.unwrap_or_default(),
        size: row.size.and_then(|size| size.0).filter(|size| *size > 0.0).map(|size| size as u64),
        osds: row.osdid.into_iter().chain(listed).filter_map(osd).collect(),
        path: Some(row.devpath.0.clone()),
    };
    (PartKey::new(PartKind::Disk, slot), part)
}

fn positive_number(n: wire::PerlInt) -> Option<u64> {
    u64::try_from(n.0).ok().filter(|n| *n > 0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inventory_from_json(disks: &str, network: &str) -> PartInventory {
        let read = |json| serde_json::from_str(json);
        let status = r#"{"memory":{"total":"270553174016"},"cpuinfo":{"cpus":64,"model":"EPYC"}}"#;
        inventory_from_rows(
            &serde_json::from_str::<Vec<wire::DiskRow>>(disks).expect("rows of disks"),
            &serde_json::from_str::<Vec<wire::NetworkRow>>(network).expect("rows of interfaces"),
            &read(status).expect("a status"),
        )
    }

    #[test]
    fn a_disk_has_its_serial_as_key_and_lists_its_osds() {
        let two = r#"[{"devpath":"/dev/sdb","serial":"S1","model":"MZ7","health":"PASSED","wearout":98,"osdid":"3",
            "osdid-list":["3","4"],"size":960197124096},{"devpath":"/dev/vda","serial":"unknown","osdid":-1,
            "osdid-list":null,"health":"UNKNOWN","wearout":"N/A","model":"unknown"}]"#;
        let seen = inventory_from_json(two, "[]");
        let (key, sdb) = seen.find_disk("sdb").expect("it is listed");
        assert_eq!((key.slot.as_str(), sdb.good), ("S1", Some(true)));
        assert_eq!(sdb.osds, [OsdId(3), OsdId(4)].into());
        let (key, vda) = seen.find_disk("/dev/vda").expect("it is listed");
        assert_eq!((key.slot.as_str(), vda.good, vda.serial.as_ref()), ("vda", None, None));
        assert!(vda.osds.is_empty());
    }

    #[test]
    fn a_removed_card_that_is_still_configured_is_not_listed() {
        let rows = r#"[{"iface":"eno1","type":"eth","active":1},{"iface":"eno2","type":"eth","exists":1},
            {"iface":"eno3","type":"eth"},{"iface":"vmbr0","type":"bridge","active":1}]"#;
        let seen = inventory_from_json("[]", rows);
        let cards: Vec<_> = seen.parts.keys().filter(|k| k.kind == PartKind::Nic).map(|k| k.slot.as_str()).collect();
        assert_eq!(cards, ["eno1", "eno2"]);
    }

    #[test]
    fn two_paths_to_one_disk_are_two_parts() {
        let rows = r#"[{"devpath":"/dev/sda","serial":"S1"},{"devpath":"/dev/sdb","serial":"S1"}]"#;
        let seen = inventory_from_json(rows, "[]");
        assert_eq!(seen.parts.keys().filter(|k| k.kind == PartKind::Disk).count(), 2);
    }
}
