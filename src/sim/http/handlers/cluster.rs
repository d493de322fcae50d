//! Handlers for the cluster as a whole: its version, members, quorum device and resources.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{GuestKind, QdeviceClient};
use serde_json::{Value, json};

use super::json_object;
use crate::http::call::{CallResult, SimApiCall};
use crate::http::response::SimResponse;
use crate::world::guest::ListedStatus;
use crate::world::{SimGuest, SimNode};

/// The size of every node's root disk in bytes. The value is arbitrary, because root disks are not simulated.
const ROOT_DISK_BYTES: u64 = 256 << 30;
/// The size of a guest's first disk in bytes.
pub(super) const GUEST_DISK_BYTES: u64 = 32 << 30;

impl SimApiCall<'_> {
    pub(crate) fn get_version(&self) -> CallResult {
        let version = self.world.nodes.get(self.executing_node).map_or("9.2.11", |node| &node.version);
        let release = version.rsplit_once('.').map_or(version, |(release, _)| release);
        Ok(SimResponse::from_data(json!({ "version": version, "release": release, "repoid": REPO_ID })))
    }

    pub(crate) fn get_permissions(&self) -> CallResult {
        if let Some(user_id) = self.params.get_text("userid").filter(|id| *id != self.token.id) {
            return Ok(self.get_account_permissions(&user_id));
        }
        let path = self.params.get_text("path");
        Ok(SimResponse::from_data(json!(self.token.privilege_propagate_flags_by_path(path.as_deref()))))
    }

    pub(crate) fn get_cluster_status(&self) -> CallResult {
        let world = &*self.world;
        let quorate = u8::from(world.has_quorum(self.executing_node));
        let cluster = json!({
            "id": "cluster", "type": "cluster", "name": "lab", "version": world.nodes.len(),
            "nodes": world.nodes.len(), "quorate": quorate,
        });
        let row = |(number, (name, node)): (usize, (&NodeName, &SimNode))| {
            json!({
                "id": format!("node/{name}"), "type": "node", "name": name, "nodeid": number + 1,
                "ip": node.address, "level": "", "local": u8::from(name == self.executing_node),
                "online": u8::from(world.is_seen_online(self.executing_node, name)),
            })
        };
        let rows = world.nodes.iter().enumerate().map(row);
        Ok(SimResponse::from_data(std::iter::once(cluster).chain(rows).collect::<Vec<_>>()))
    }

    pub(crate) fn get_config_nodes(&self) -> CallResult {
        // This route returns numbers as strings, and `name` repeats `node`.
        let row = |(number, (name, node)): (usize, (&NodeName, &SimNode))| {
            json!({
                "node": name, "name": name, "nodeid": (number + 1).to_string(),
                "quorum_votes": node.votes.to_string(), "ring0_addr": node.address,
            })
        };
        Ok(SimResponse::from_data(self.world.nodes.iter().enumerate().map(row).collect::<Vec<_>>()))
    }

    pub(crate) fn get_qdevice(&self) -> CallResult {
        let client = self.world.qdevice_client(self.executing_node);
        let away = client == QdeviceClient::NotVoting;
        let vote = if away { "" } else { " (cast vote)" };
        // `pvecm` chooses the quorum device's algorithm by whether the number of nodes is even.
        let even = self.world.nodes.len().is_multiple_of(2);
        Ok(SimResponse::from_data(match client {
            QdeviceClient::Stopped => json!({}),
            _ => json!({
                "Algorithm": if even { "Fifty-Fifty split" } else { "LMS" }, "Model": "Net",
                "State": if away { "Connect failed" } else { "Connected" },
                "QNetd host": format!("{}:5403", self.world.qdevice_address()), "Tie-breaker": "Node with lowest node ID",
                "Last poll call": format!("{}{vote}", self.world.now.strftime("%Y-%m-%dT%H:%M:%S")),
            }),
        }))
    }

    /// Handles `/nodes`.
    pub(crate) fn get_nodes(&self) -> CallResult {
        let rows = self.world.nodes.iter().map(|(name, node)| {
            let mut row = self.node_row(name, node);
            row["ssl_fingerprint"] = json!(self.fingerprints.get(name));
            row
        });
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }

    /// Returns the fields of a node that `/nodes` and `/cluster/resources` share. For a node that has gone offline, the
    /// usage is omitted at once and the capacity after five minutes.
    fn node_row(&self, name: &NodeName, node: &SimNode) -> Value {
        let world = &*self.world;
        let online = world.is_seen_online(self.executing_node, name);
        let known = !world.is_node_status_report_expired(self.executing_node, name, node);
        let status = match (online, known) {
            (true, true) => "online",
            (true, false) => "unknown",
            (false, _) => "offline",
        };
        let sized = (known && self.may_see_node(name)).then_some(());
        let used = sized.filter(|()| online);
        json_object([
            ("id", Some(json!(format!("node/{name}")))),
            ("type", Some(json!("node"))),
            ("node", Some(json!(name))),
            ("status", Some(json!(status))),
            ("level", known.then(|| json!(""))),
            ("host-arch", node.other_architecture.as_ref().map(|name| json!(name))),
            ("maxcpu", sized.map(|()| json!(node.cores))),
            ("maxmem", sized.map(|()| json!(node.memory))),
            ("maxdisk", sized.map(|()| json!(ROOT_DISK_BYTES))),
            ("cpu", used.map(|()| json!(self.cpu_load(name, node)))),
            ("mem", used.map(|()| json!(world.reported_memory_used_bytes(name, node)))),
            ("disk", used.map(|()| json!(ROOT_DISK_BYTES / 8))),
            ("uptime", used.map(|()| json!(node.uptime_secs(world.now)))),
        ])
    }

    /// Returns the node's CPU load from 0 to 1.
    pub(crate) fn cpu_load(&self, name: &NodeName, node: &SimNode) -> f64 {
        f64::from(self.world.cpu_used_on(name, node)) / 100.0 / f64::from(node.cores.max(1))
    }

    pub(crate) fn get_cluster_resources(&self) -> CallResult {
        let wanted = self.params.get_text("type");
        let wants = |kind: &str| wanted.as_deref().is_none_or(|wanted| wanted == kind);
        let world = &*self.world;
        let mut rows = Vec::new();
        if wants("vm") {
            let listed = |id: GuestId| self.may_see_guest(id) && !world.unlisted.contains(&id);
            let seen = world.guests.iter().filter(|(id, _)| listed(**id));
            rows.extend(seen.map(|(id, guest)| self.guest_resource_row(*id, guest)));
        }
        if wants("node") {
            rows.extend(world.nodes.iter().map(|(name, node)| {
                let mut row = self.node_row(name, node);
                row["cgroup-mode"] = json!(2);
                if let Some(state) = self.node_ha_state_name(name) {
                    row["hastate"] = json!(state);
                }
                row
            }));
        }
        if wants("storage") {
            rows.extend(self.storage_resource_rows());
        }
        if wants("sdn") {
            rows.extend(self.network_resource_rows());
        }
        Ok(SimResponse::from_data(rows))
    }

    fn guest_resource_row(&self, id: GuestId, guest: &SimGuest) -> Value {
        let world = &*self.world;
        let listed = world.listed_status(id);
        let status = match listed {
            ListedStatus::Running => "running",
            ListedStatus::Stopped => "stopped",
            ListedStatus::Postmigrate => "postmigrate",
            ListedStatus::Unknown => "unknown",
        };
        let kind = guest_type_name(guest.kind);
        // A guest without status data still has its node, lock and HA state, which come from the configuration.
        let data = (listed != ListedStatus::Unknown).then_some(());
        let up = matches!(listed, ListedStatus::Running | ListedStatus::Postmigrate);
        let number = |value: u64| data.map(|()| json!(value));
        let used = if up { guest.memory_used.min(guest.memory) } else { 0 };
        let load = f64::from(guest.cpu_used()) / 100.0 / f64::from(guest.cpus.max(1));
        json_object([
            ("id", Some(json!(format!("{kind}/{id}")))),
            ("type", Some(json!(kind))),
            ("vmid", Some(json!(id))),
            ("node", Some(json!(guest.node))),
            ("status", Some(json!(status))),
            ("lock", guest.lock.as_ref().map(|lock| json!(lock))),
            ("pool", guest.pool.as_ref().map(|pool| json!(pool))),
            ("hastate", self.guest_ha_state_name(id).map(|word| json!(word))),
            ("name", data.map(|()| json!(guest.name))),
            ("template", data.map(|()| json!(u8::from(guest.template)))),
            ("maxcpu", number(u64::from(guest.cpus))),
            ("maxmem", number(guest.memory)),
            ("mem", number(used)),
            ("memhost", number(if guest.kind == GuestKind::Qemu { used } else { 0 })),
            ("cpu", data.map(|()| json!(if up { load } else { 0.0 }))),
            ("maxdisk", number(GUEST_DISK_BYTES)),
            ("disk", number(0)),
            ("diskread", number(0)),
            ("diskwrite", number(0)),
            ("netin", number(0)),
            ("netout", number(0)),
            ("uptime", number(if up { guest.uptime_secs(world.now) } else { 0 })),
        ])
    }

    /// Returns a row for the `localnetwork` SDN zone of each node.
    fn network_resource_rows(&self) -> Vec<Value> {
        let seen =
            self.world.nodes.keys().filter(|_| self.token.has_privilege("/sdn/zones/localnetwork", &["SDN.Audit"]));
        let row = |name: &NodeName| {
            json!({
                "id": format!("network/{name}/zone/localnetwork"), "type": "network", "node": name,
                "network": "localnetwork", "network-type": "zone", "status": "ok",
            })
        };
        seen.map(row).collect()
    }
}

/// The `repoid` of the real Proxmox build whose responses were recorded for this simulation.
pub(super) const REPO_ID: &str = "14a22df35955d97d";

pub(super) fn guest_type_name(kind: GuestKind) -> &'static str {
    match kind {
        GuestKind::Qemu => "qemu",
        GuestKind::Lxc => "lxc",
    }
}
