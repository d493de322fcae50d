//! Handlers for one node: its status, clock, services and power.

use serde_json::{Value, json};

use super::cluster::REPO_ID;
use crate::http::call::{CallResult, SimApiCall};
use crate::http::response::SimResponse;
use crate::world::SimRefusal;

/// Proxmox's description of each service.
const SERVICE_DESCRIPTIONS: [(&str, &str); 8] = [
    ("corosync", "Corosync Cluster Engine"),
    ("pve-cluster", "The Proxmox VE cluster filesystem"),
    ("pvestatd", "PVE Status Daemon"),
    ("pveproxy", "PVE API Proxy Server"),
    ("pvedaemon", "PVE API Daemon"),
    ("pve-ha-lrm", "PVE Local HA Resource Manager Daemon"),
    ("pve-ha-crm", "PVE Cluster HA Resource Manager Daemon"),
    ("chrony", "chrony, an NTP client/server"),
];

impl SimApiCall<'_> {
    fn executing_sim_node(&self) -> Result<&crate::world::SimNode, SimRefusal> {
        let missing = || SimRefusal::server_error(format!("no such cluster node '{}'", self.executing_node));
        self.world.nodes.get(self.executing_node).ok_or_else(missing)
    }

    pub(crate) fn get_node_status(&self) -> CallResult {
        let node = self.executing_sim_node()?;
        let used = self.world.reported_memory_used_bytes(self.executing_node, node);
        let free = node.memory - used;
        let load = self.cpu_load(self.executing_node, node);
        let hvm = if node.machine.has_virtualization == Some(false) { "" } else { "1" };
        let root_total = 256_u64 << 30;
        let root_free = if node.machine.is_root_full { 0 } else { 224_u64 << 30 };
        let average = format!("{:.2}", load * f64::from(node.cores));
        Ok(SimResponse::from_data(json!({
            "uptime": node.uptime_secs(self.world.now),
            "pveversion": format!("pve-manager/{}/{REPO_ID}", node.version),
            "kversion": format!("Linux {} #1 SMP PREEMPT_DYNAMIC", node.system.software.kernel),
            "current-kernel": {
                "sysname": "Linux", "release": node.system.software.kernel, "machine": "x86_64",
                "version": "#1 SMP PREEMPT_DYNAMIC",
            },
            "boot-info": { "mode": "legacy-bios" },
            "cpu": load, "idle": 0, "wait": 0,
            "loadavg": [average, average, average],
            "memory": { "total": node.memory, "used": used, "free": free, "available": free },
            "swap": { "total": 0, "used": 0, "free": 0 },
            "ksm": { "shared": 0 },
            "rootfs": { "total": root_total, "used": root_total - root_free, "free": root_free, "avail": root_free },
            "cpuinfo": {
                "cpus": node.cores, "cores": node.cores, "sockets": node.machine.sockets, "user_hz": 100, "hvm": hvm,
                "family": "25", "mhz": "2600.000", "vendor": "AuthenticAMD", "model": node.machine.model,
                "flags": node.machine.flags.iter().map(String::as_str).collect::<Vec<_>>().join(" "),
            },
        })))
    }

    pub(crate) fn get_package_versions(&self) -> CallResult {
        let listed = self.executing_sim_node()?.system.list_proxmox_packages();
        let row = |name: &str, state: &str, candidate: &str| {
            json!({
                "Package": name, "CurrentState": state, "Version": candidate, "Title": name, "Description": name,
                "Arch": "amd64", "Origin": "Proxmox", "Priority": "optional", "Section": "admin",
            })
        };
        let installed = listed.installed.iter().map(|(name, version)| {
            let mut row = row(name, "Installed", listed.candidates.get(name).unwrap_or(version));
            row["OldVersion"] = json!(version);
            row
        });
        Ok(SimResponse::from_data(installed.chain([row("swtpm", "NotInstalled", "0.7.1-1.5")]).collect::<Vec<_>>()))
    }

    /// Shuts the node down. The call returns null at once and starts no task; the machine is off 25 s later.
    pub(crate) fn shut_down_node(&mut self) -> CallResult {
        match self.params.get_text("command").as_deref() {
            Some("shutdown") => {
                let actor = self.calling_actor();
                self.world.shut_down_node(actor, self.via, self.executing_node)?;
                Ok(SimResponse::from_data(Value::Null))
            }
            // A reboot is not simulated, because a simulated machine stays off until a person switches it on. pitlane
            // never reboots a node through the API.
            _ => Err(SimRefusal::server_error("reboot is not simulated; shut down and boot")),
        }
    }

    /// Lists the QEMU machine versions that the node supports.
    pub(crate) fn get_qemu_machine_versions(&self) -> CallResult {
        let rows = self.executing_sim_node()?.machine.revisions.iter().map(|id| {
            let version = id.rsplit('-').next().unwrap_or(id);
            json!({ "id": id, "type": if id.contains("q35") { "q35" } else { "i440fx" }, "version": version })
        });
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }

    pub(crate) fn get_node_config(&self) -> CallResult {
        Ok(SimResponse::from_data(match self.executing_sim_node()?.boot_delay_secs {
            0 => json!({}),
            secs => json!({ "startall-onboot-delay": secs }),
        }))
    }

    pub(crate) fn get_node_time(&self) -> CallResult {
        let time = self.world.now.as_second() + self.executing_sim_node()?.clock_ahead;
        Ok(SimResponse::from_data(json!({ "time": time, "localtime": time, "timezone": "Etc/UTC" })))
    }

    pub(crate) fn get_node_services(&self) -> CallResult {
        let rows = self.executing_sim_node()?.services.iter().map(|(service, runs)| {
            let known = SERVICE_DESCRIPTIONS.iter().find(|(name, _)| name == service);
            json!({
                "service": service, "name": service,
                "desc": known.map_or(service.as_str(), |(_, text)| text),
                "state": if *runs { "running" } else { "dead" },
                "active-state": if *runs { "active" } else { "inactive" },
                "unit-state": "enabled",
            })
        });
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }
}
