//! Reads the paths to a node's LUNs from the SAN status of Proxmox 9.3.
//!
//! The disk list has a row for each path over Fibre Channel or SAS, but none for iSCSI, and one for all paths of an
//! NVMe namespace. Those paths are added to the parts in the same form, so that one comparison serves all.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{HardwarePart, PartInventory, PartKey, PartKind};
use pitlane_model::part_identity::PartIdentity;
use pitlane_model::text::sanitize::sanitize_name;

use super::monitor::disk_list::number_name;
use super::wire::SanStatusResponse;
use super::{calls, client::MemberRoute, error::PveError, proxmox::ProxmoxAdapter};

const FIRST_VERSION_WITH_SAN_STATUS: [u32; 2] = [9, 3];
/// Arrays offer at most 32 paths to a LUN.
const PATHS_MAX: usize = 64;

pub(super) fn has_san_status(version: &str) -> bool {
    version.split('.').map_while(|number| number.parse::<u32>().ok()).ge(FIRST_VERSION_WITH_SAN_STATUS)
}

/// If the status cannot be read, the disks count as incompletely read. The other parts stay usable.
pub(super) async fn add_storage_paths(
    inventory: &mut PartInventory,
    pve: &ProxmoxAdapter,
    node: &NodeName,
    route: &MemberRoute,
) {
    let why = match tokio::time::timeout(pve.observation_timeout / 4, fetch_san_status(pve, route)).await {
        Ok(Ok(status)) => return add_active_paths(inventory, node, &status),
        // The member that answered is older than the node.
        Ok(Err(PveError::NotImplemented { .. })) => return,
        Ok(Err(error)) => error.to_string(),
        Err(_) => "the storage paths were not listed in time".to_owned(),
    };
    inventory.unseen.insert(PartKind::Disk, why);
}

async fn fetch_san_status(pve: &ProxmoxAdapter, route: &MemberRoute) -> Result<SanStatusResponse, PveError> {
    let response = match pve.client.send_call(&calls::san_status(), route).await {
        Err(PveError::NotImplemented { .. }) => pve.client.send_call(&calls::multipath_status(), route).await,
        response => response,
    };
    Ok(response?.value)
}

fn add_active_paths(inventory: &mut PartInventory, node: &NodeName, status: &SanStatusResponse) {
    for lun in &status.luns {
        let Some(on_node) = lun.nodes.0.get(node.as_str()) else { continue };
        let wwid = sanitize_name(&lun.wwid);
        // The disk list has the WWID as the serial number, without the digit for its type.
        let is_listed = |serial: &str| inventory.parts.contains_key(&PartKey::new(PartKind::Disk, serial));
        if wwid.get(1..).is_some_and(is_listed) {
            continue;
        }
        if on_node.state.as_deref() == Some("unknown") {
            inventory.unseen.insert(PartKind::Disk, format!("{node} does not report its paths to LUN {wwid}"));
            continue;
        }

        let path = HardwarePart {
            serial: Some(wwid.clone()),
            identity: PartIdentity { wwn: Some(wwid.clone()), ..PartIdentity::default() },
            text: "active storage path".to_owned(),
            is_foreign: true,
            ..HardwarePart::default()
        };
        let count = on_node.paths_active.and_then(|count| usize::try_from(count.0).ok()).unwrap_or(0);
        for number in 1..=count.min(PATHS_MAX) {
            inventory.parts.insert(PartKey::new(PartKind::Disk, number_name(wwid.clone(), number)), path.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The disk list has the LUN `3600f` already.
    fn inventory_of(node: &str) -> PartInventory {
        let json = r#"{"luns":[
            {"wwid":"3600a","nodes":{"pve1":{"paths-active":2,"paths-total":4},"pve2":{"state":"unknown"}}},
            {"wwid":"3600f","nodes":{"pve1":{"paths-active":4}}}]}"#;
        let status: SanStatusResponse = serde_json::from_str(json).expect("a status");
        let mut inventory = PartInventory::default();
        inventory.parts.insert(PartKey::new(PartKind::Disk, "600f"), HardwarePart::default());
        add_active_paths(&mut inventory, &node.into(), &status);
        inventory
    }

    #[test]
    fn each_active_path_is_listed_once() {
        let inventory = inventory_of("pve1");
        let names: Vec<&str> = inventory.parts.keys().map(|key| key.slot.as_str()).collect();
        assert_eq!(names, ["3600a", "3600a#2", "600f"]);
        assert!(inventory.unseen.is_empty());
    }

    #[test]
    fn paths_are_unknown_only_on_a_node_that_should_report_them() {
        assert!(inventory_of("pve2").unseen.contains_key(&PartKind::Disk));
        assert!(inventory_of("pve3").unseen.is_empty());
    }

    #[test]
    fn older_releases_are_not_asked() {
        assert_eq!(["9.2.11", "9.3.0", "10.0.1", ""].map(has_san_status), [false, true, true, false]);
    }
}
