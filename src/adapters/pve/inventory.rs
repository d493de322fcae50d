//! Reads a node's parts as its running system lists them.
//!
//! The disks, the network interfaces and the node's status must all be read, or the whole read fails. A missing list
//! would look as if parts had vanished. The disks' health comes from [`super::disk_health`], and the list is as old as
//! that.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::NodeName;
use pitlane_model::monitor::reading::{PartCounter, PartHealth};
use pitlane_model::observed::{HardwarePart, PartInventory, PartKey, PartKind};
use pitlane_model::seen::{PortError, Seen};
use pitlane_model::time::Time;
use tokio::time::Instant;

use super::monitor::disk_list::{
    check_disk_count, identify_disk, is_own_hardware, known_text, name_disks, osds_on_disk,
};
use super::monitor::smart::SmartReport;
use super::storage_paths::{add_storage_paths, has_san_status};
use super::{calls, client::MemberRoute, proxmox::ProxmoxAdapter, views::is_flag_set, wire};

pub(super) async fn read_inventory(
    pve: &ProxmoxAdapter,
    node: &NodeName,
    avoided_nodes: &BTreeSet<NodeName>,
) -> Seen<PartInventory> {
    match tokio::time::timeout(pve.observation_timeout, fetch_part_lists(pve, node, avoided_nodes)).await {
        Ok(Ok((inventory, at))) => Seen::known(inventory, at),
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
) -> Result<(PartInventory, Time), PortError> {
    pve.disk_health.check_no_slow_scan_runs(node)?;
    let now = pve.clock.now();
    let scan_until = Instant::now() + pve.observation_timeout / 4;
    let route = MemberRoute::excluding_nodes(avoided_nodes);
    let name = node.as_str();
    let disks = calls::node_disks(name);
    let network = calls::node_network(name);
    let status = calls::node_status(name);
    let lists = async {
        let (disks, network, status) = tokio::try_join!(
            pve.client.send_call(&disks, &route),
            pve.client.send_call(&network, &route),
            pve.client.send_call(&status, &route)
        )?;
        check_disk_count(node, &disks.value)?;
        let rows = name_disks(&disks.value).map(|(name, row)| (name, row.clone())).collect();
        let scan = pve.disk_health.scan_disks(node, &rows, &route, now, scan_until).await?;
        let mut inventory = inventory_from_rows(&disks.value, &scan.reports, &network.value, &status.value);
        if status.value.version().is_some_and(has_san_status) {
            add_storage_paths(&mut inventory, pve, node, &route).await;
        }
        Ok::<_, PortError>((inventory, scan.started_at))
    };
    // A hanging storage must not prevent the parts from being read.
    let storages = calls::node_storages(name);
    let storages = tokio::time::timeout(pve.observation_timeout / 2, pve.client.send_call(&storages, &route));
    let (lists, storages) = tokio::join!(lists, storages);
    let (inventory, at) = lists?;
    let storages = storages.into_iter().flatten().flat_map(|answer| answer.value);
    let storages_down = wire::StorageStatusRow::inactive_storage_names(storages);
    Ok((PartInventory { storages_down, ..inventory }, at))
}

fn inventory_from_rows(
    disks: &[wire::DiskRow],
    smart_reports: &BTreeMap<String, Option<SmartReport>>,
    network: &[wire::NetworkRow],
    status: &wire::NodeStatusResponse,
) -> PartInventory {
    let mut parts = BTreeMap::new();
    for (name, row) in name_disks(disks) {
        let part = disk_part(row, disks, smart_reports.get(&name).and_then(Option::as_ref));
        parts.insert(PartKey::new(PartKind::Disk, name), part);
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

fn disk_part(row: &wire::DiskRow, rows: &[wire::DiskRow], smart: Option<&SmartReport>) -> HardwarePart {
    let assessed = smart.filter(|smart| smart.health != PartHealth::Unknown);
    let life_left = smart.and_then(|smart| smart.counters.get(&PartCounter::LifeLeftPercent));
    let wear = life_left.map(|left| format!(", {left} % of its life left")).unwrap_or_default();
    let volume_counts = [row.db, row.wal, row.journals].into_iter().flatten().filter_map(positive_number);
    HardwarePart {
        model: known_text(row.model.as_ref()).unwrap_or_default(),
        serial: known_text(row.serial.as_ref()),
        identity: identify_disk(row, rows),
        good: assessed.map(|smart| smart.health == PartHealth::Good),
        text: assessed.map_or("health not told", |smart| &smart.assessment).to_owned() + &wear,
        size: row.size.and_then(|size| size.0).filter(|size| *size > 0.0).map(|size| size as u64),
        osds: osds_on_disk(row),
        osd_databases_and_logs: volume_counts.reduce(u64::saturating_add),
        path: Some(row.devpath.0.clone()),
        id_link: known_text(row.by_id_link.as_ref()),
        is_foreign: !is_own_hardware(row),
    }
}

fn positive_number(n: wire::PerlInt) -> Option<u64> {
    u64::try_from(n.0).ok().filter(|n| *n > 0)
}

#[cfg(test)]
mod tests {
    use pitlane_model::ids::OsdId;

    use super::*;

    fn inventory_from_json(disks: &str, network: &str) -> PartInventory {
        let read = |json| serde_json::from_str(json);
        let passed = serde_json::from_str(r#"{"health":"PASSED"}"#).expect("SMART data");
        let status = r#"{"memory":{"total":"270553174016"},"cpuinfo":{"cpus":64,"model":"EPYC"}}"#;
        inventory_from_rows(
            &serde_json::from_str::<Vec<wire::DiskRow>>(disks).expect("rows of disks"),
            &[("S1".to_owned(), Some(SmartReport::from_response(&passed, None)))].into(),
            &serde_json::from_str::<Vec<wire::NetworkRow>>(network).expect("rows of interfaces"),
            &read(status).expect("a status"),
        )
    }

    #[test]
    fn a_disk_has_its_serial_as_key_and_lists_its_osds() {
        let two = r#"[{"devpath":"/dev/sdb","serial":"S1","model":"MZ7","osdid":"3","db":2,"wal":1,
            "osdid-list":["3","4"],"size":960197124096},{"devpath":"/dev/vda","serial":"unknown","osdid":-1,
            "osdid-list":null,"health":"UNKNOWN","wearout":"N/A","model":"unknown"}]"#;
        let seen = inventory_from_json(two, "[]");
        let (key, sdb) = seen.find_disk("sdb").expect("it is listed");
        assert_eq!((key.slot.as_str(), sdb.good), ("S1", Some(true)));
        assert_eq!(sdb.osds, [OsdId(3), OsdId(4)].into());
        let (key, vda) = seen.find_disk("/dev/vda").expect("it is listed");
        assert_eq!((key.slot.as_str(), vda.good, vda.serial.as_ref()), ("vda", None, None));
        assert!(vda.osds.is_empty());
        assert_eq!((sdb.osd_databases_and_logs, vda.osd_databases_and_logs), (Some(3), None));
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
