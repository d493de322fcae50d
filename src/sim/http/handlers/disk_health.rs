//! Handlers for a disk's SMART data and a node's ZFS pools, and the details of Ceph's device warnings.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

use crate::http::call::{CallResult, SimApiCall};
use crate::http::response::SimResponse;
use crate::world::disk_health::{SimSmartData, SimZfsPool};

/// How long Proxmox waits for smartctl.
const SMARTCTL_TIMEOUT: Duration = Duration::from_secs(10);
const ZFS_NOT_INSTALLED: &str = "zfsutils-linux not installed";
const POOL_SIZE: u64 = 888 << 30;

impl SimApiCall<'_> {
    pub(crate) fn get_disk_smart(&self) -> CallResult {
        let path = self.params.get_text("disk").unwrap_or_default();
        let Some(disk) = self.world.find_disk(self.executing_node, &path) else {
            return Ok(SimResponse::from_error(500, "not a valid block device"));
        };
        let smart = self.world.smart_data(self.executing_node, &path).unwrap_or_default();
        if smart.hangs {
            return Ok(SimResponse::from_data(json!({ "health": "UNKNOWN" })).with_delay(SMARTCTL_TIMEOUT));
        }
        let health = if disk.good == Some(false) { "FAILED!" } else { smart.health_word() };
        Ok(SimResponse::from_data(if self.params.is_true("healthonly") {
            json!({ "health": health })
        } else {
            json!({ "health": health, "type": "ata", "attributes": render_attributes(&smart) })
        }))
    }

    pub(crate) fn get_zfs_pools(&self) -> CallResult {
        let Some(pools) = self.installed_zfs_pools() else {
            return Ok(SimResponse::from_error(500, ZFS_NOT_INSTALLED));
        };
        let rows = pools.iter().map(|(name, pool)| {
            json!({
                "name": name, "health": pool.state_at(self.world.now).as_str(), "size": POOL_SIZE,
                "alloc": POOL_SIZE / 4, "free": POOL_SIZE / 4 * 3, "frag": 3, "dedup": 1,
            })
        });
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }

    pub(crate) fn get_zfs_pool_status(&self) -> CallResult {
        let Some(pools) = self.installed_zfs_pools() else {
            return Ok(SimResponse::from_error(500, ZFS_NOT_INSTALLED));
        };
        let name = self.params.get_text("name").unwrap_or_default();
        let Some(pool) = pools.get(&name) else {
            let text = format!("command '/sbin/zpool status -P {name}' failed: exit code 1");
            return Ok(SimResponse::from_error(500, text));
        };
        let state = pool.state_at(self.world.now).as_str();
        let members = pool.members.iter();
        let members =
            members.map(|disk| render_device(&disk.path, disk.state.as_str(), disk.checksum_errors, Vec::new()));
        let mirror = render_device("mirror-0", state, 0, members.collect());
        let mut status = json!({
            "name": name, "state": state, "errors": "No known data errors", "leaf": 0,
            "children": [render_device(&name, state, 0, vec![mirror])],
        });
        if pool.is_resilvering_at(self.world.now) {
            status["scan"] = json!("resilver in progress since Thu Jan  1 00:00:00 2026");
        }
        Ok(SimResponse::from_data(status))
    }

    fn installed_zfs_pools(&self) -> Option<&BTreeMap<String, SimZfsPool>> {
        Some(&self.world.machines.get(self.executing_node)?.disk_health.zfs_pools).filter(|pools| !pools.is_empty())
    }

    /// Renders the lines of the health check `DEVICE_HEALTH`.
    pub(super) fn render_device_health_details(&self) -> Value {
        let failure = format!("{}.000000+0000", self.world.secs_from_now(30 * 86_400).strftime("%Y-%m-%dT%H:%M:%S"));
        let lines = self.world.ceph_device_warnings().map(|(node, disk)| {
            let id = format!("{} {}", disk.model, disk.serial.as_deref().unwrap_or_default()).replace(' ', "_");
            let device = disk.path.as_deref().unwrap_or_default().trim_start_matches("/dev/");
            let daemons = disk.osds.iter().map(|osd| format!("osd.{}", osd.0)).collect::<Vec<_>>().join(",");
            let expectancy = format!("life expectancy between {failure} and {failure}");
            json!({ "message": format!("{id} ({node}:{device}); daemons {daemons}; {expectancy}") })
        });
        lines.collect()
    }
}

fn render_attributes(smart: &SimSmartData) -> Value {
    let attributes = [
        (5, "Reallocated_Sector_Ct", 100, smart.reallocated_sectors),
        (177, "Wear_Leveling_Count", smart.life_left_percent, 12),
        (197, "Current_Pending_Sector", 100, smart.pending_sectors),
        (198, "Offline_Uncorrectable", 100, smart.media_errors),
    ];
    let rows = attributes.into_iter().map(|(id, name, value, raw)| {
        json!({
            "id": format!("{id:3}"), "name": name, "flags": "-O--CK", "value": value, "normalized": value,
            "worst": value, "threshold": 0, "fail": "-", "raw": raw.to_string(),
        })
    });
    rows.collect()
}

fn render_device(name: &str, state: &str, checksum_errors: u64, children: Vec<Value>) -> Value {
    let mut device = json!({
        "name": name, "state": state, "read": 0, "write": 0, "cksum": checksum_errors, "msg": "",
        "leaf": u8::from(children.is_empty()),
    });
    if !children.is_empty() {
        device["children"] = children.into();
    }
    device
}
