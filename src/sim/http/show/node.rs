//! One node: its machine, its clock, its services, its power.

use serde_json::{Value, json};

use super::cluster::REPOSITORY;
use crate::http::answer::Answer;
use crate::http::call::{Call, CallResult};
use crate::world::{Actor, Refusal};

/// Service → what it is, as Proxmox describes it.
const DESCRIPTIONS: [(&str, &str); 8] = [
    ("corosync", "Corosync Cluster Engine"),
    ("pve-cluster", "The Proxmox VE cluster filesystem"),
    ("pvestatd", "PVE Status Daemon"),
    ("pveproxy", "PVE API Proxy Server"),
    ("pvedaemon", "PVE API Daemon"),
    ("pve-ha-lrm", "PVE Local HA Resource Manager Daemon"),
    ("pve-ha-crm", "PVE Cluster HA Resource Manager Daemon"),
    ("chrony", "chrony, an NTP client/server"),
];

impl Call<'_> {
    fn node(&self) -> Result<&crate::world::Node, Refusal> {
        let missing = || Refusal::died(format!("no such cluster node '{}'", self.at));
        self.world.nodes.get(self.at).ok_or_else(missing)
    }

    pub fn node_status(&self) -> CallResult {
        let node = self.node()?;
        let used = self.world.memory_used(self.at, node);
        let free = node.memory - used;
        let load = self.load(self.at, node);
        let average = format!("{:.2}", load * f64::from(node.cores));
        Ok(Answer::data(json!({
            "uptime": node.uptime(self.world.now),
            "pveversion": format!("pve-manager/{}/{REPOSITORY}", node.version),
            "kversion": "Linux 6.17.2-1-pve #1 SMP PREEMPT_DYNAMIC",
            "current-kernel": {
                "sysname": "Linux", "release": "6.17.2-1-pve", "machine": "x86_64",
                "version": "#1 SMP PREEMPT_DYNAMIC",
            },
            "boot-info": { "mode": "legacy-bios" },
            "cpu": load, "idle": 0, "wait": 0,
            "loadavg": [average, average, average],
            "memory": { "total": node.memory, "used": used, "free": free, "available": free },
            "swap": { "total": 0, "used": 0, "free": 0 },
            "ksm": { "shared": 0 },
            "rootfs": { "total": 256_u64 << 30, "used": 32_u64 << 30, "free": 224_u64 << 30, "avail": 224_u64 << 30 },
            "cpuinfo": {
                "cpus": node.cores, "cores": node.cores, "sockets": 1, "user_hz": 100, "hvm": "1",
                "family": "25", "mhz": "2600.000", "vendor": "AuthenticAMD", "model": node.machine.model,
                "flags": node.machine.flags.iter().map(String::as_str).collect::<Vec<_>>().join(" "),
            },
        })))
    }

    /// Null at once; the machine is off some seconds later, and there is no task to follow.
    pub fn node_power(&mut self) -> CallResult {
        match self.params.text("command").as_deref() {
            Some("shutdown") => {
                self.world.node_shutdown(Actor::Pitlane, self.via, self.at)?;
                Ok(Answer::data(Value::Null))
            }
            // After a reboot a person would have to switch the machine on again in the world; nothing of ours asks for it.
            _ => Err(Refusal::died("reboot is not simulated; shut down and boot")),
        }
    }

    /// Machine revisions that its packages can run.
    pub fn node_machines(&self) -> CallResult {
        let rows = self.node()?.machine.revisions.iter().map(|id| {
            let version = id.rsplit('-').next().unwrap_or(id);
            json!({ "id": id, "type": if id.contains("q35") { "q35" } else { "i440fx" }, "version": version })
        });
        Ok(Answer::data(rows.collect::<Vec<_>>()))
    }

    /// The node's cards with its bridges, as far as they are asked for. A bridge needs a right of its own.
    pub fn interfaces(&self, cards: Vec<Value>) -> Vec<Value> {
        let wanted = self.params.text("type");
        let bridges = self.world.nodes.get(self.at).into_iter().flat_map(|node| &node.machine.bridges);
        let bridges = bridges
            .filter(|bridge| {
                self.token.may(&format!("/sdn/zones/localnetwork/{bridge}"), &["SDN.Audit", "SDN.Use"])
            })
            .map(|bridge| {
                json!({
                    "iface": bridge, "type": "bridge", "active": 1, "method": "static", "method6": "manual",
                    "families": ["inet"], "priority": 4, "autostart": 1, "bridge_ports": "eth0",
                    "bridge_stp": "off", "bridge_fd": "0",
                })
            });
        let fits = |row: &Value| match wanted.as_deref() {
            None | Some("include_sdn") => true,
            Some("any_bridge" | "any_local_bridge") => row["type"] == "bridge",
            Some(kind) => row["type"] == kind,
        };
        cards.into_iter().chain(bridges).filter(fits).collect()
    }

    pub fn node_time(&self) -> CallResult {
        let time = self.world.now.as_second() + self.node()?.clock_ahead;
        Ok(Answer::data(json!({ "time": time, "localtime": time, "timezone": "Etc/UTC" })))
    }

    pub fn node_services(&self) -> CallResult {
        let rows = self.node()?.services.iter().map(|(service, runs)| {
            let known = DESCRIPTIONS.iter().find(|(name, _)| name == service);
            json!({
                "service": service, "name": service,
                "desc": known.map_or(service.as_str(), |(_, text)| text),
                "state": if *runs { "running" } else { "dead" },
                "active-state": if *runs { "active" } else { "inactive" },
                "unit-state": "enabled",
            })
        });
        Ok(Answer::data(rows.collect::<Vec<_>>()))
    }
}
