//! Handlers for the HA manager's status, resources and rules, and the content of its status file.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{AffinityKind, HaDisarmament, HaNodeState, LrmMode, NodeAffinity};
use pitlane_model::on_off::OnOff;
use pitlane_model::time::{Time, age_at};
use serde_json::{Map, Value, json};

use super::{config_digest, json_object};
use crate::SimCluster;
use crate::http::call::{CallResult, SimApiCall};
use crate::http::response::SimResponse;
use crate::http::tokens::PITLANE_TOKEN_ID;
use crate::world::ha::{SimHaService, SimHaServiceState};
use crate::world::{SimActor, SimRefusal};

/// An HA timestamp older than this is reported as "old timestamp - dead?".
const STALE_AFTER_SECS: u64 = 30;

impl SimApiCall<'_> {
    /// Returns the `hastate` of a node's row, or `None` while HA manages no guest.
    pub(crate) fn node_ha_state_name(&self, node: &NodeName) -> Option<&'static str> {
        let ha = &self.world.ha;
        if ha.services.is_empty() { None } else { ha.nodes.get(node).map(|member| node_state_name(member.state)) }
    }

    /// Returns the `hastate` of a guest's row, or `None` if the guest is not an HA resource.
    pub(crate) fn guest_ha_state_name(&self, guest: GuestId) -> Option<&'static str> {
        let ha = &self.world.ha;
        if ha.resources.get(&guest).is_some_and(|resource| resource.requested == "ignored") {
            return Some("ignored");
        }
        ha.services.get(&guest).filter(|_| ha.is_managed(guest)).map(|service| service.state.crm_name())
    }

    pub(crate) fn get_ha_manager_status(&self) -> CallResult {
        let world = &*self.world;
        let mut status = json!({ "manager_status": render_manager_status(world) });
        status["quorum"] = json!({ "node": self.executing_node, "quorate": u8::from(world.has_quorum(self.executing_node)).to_string() });
        if !world.ha.services.is_empty() {
            let reporting = world.ha.nodes.iter().filter(|(_, member)| !member.has_never_reported);
            let of_node = reporting.map(|(name, member)| {
                let mode = lrm_mode_name(member.mode);
                let state = if member.mode == LrmMode::Maintenance {
                    "maintenance"
                } else if member.watchdog {
                    "active"
                } else {
                    "wait_for_agent_lock"
                };
                let results = render_lrm_results(world, name);
                let lrm = json!({
                    "mode": mode, "state": state, "timestamp": member.lrm_at.as_second(), "results": results,
                });
                (name.to_string(), lrm)
            });
            status["lrm_status"] = of_node.collect::<Map<String, Value>>().into();
        }
        Ok(SimResponse::from_data(status))
    }

    pub(crate) fn set_node_maintenance(&mut self) -> CallResult {
        let is_enable = self.params.get_text("maintenance-mode").as_deref() == Some("enable");
        let to = if is_enable { OnOff::On } else { OnOff::Off };
        let actor = if self.token.id == PITLANE_TOKEN_ID { SimActor::Pitlane } else { SimActor::Human };
        self.world.execute_maintenance_call(actor, self.executing_node, to)?;
        Ok(SimResponse::from_data(Value::Null))
    }

    pub(crate) fn get_ha_status(&self) -> CallResult {
        let world = &*self.world;
        let quorate = world.has_quorum(self.executing_node);
        let word = if quorate { "OK".to_owned() } else { format!("No quorum on node '{}'!", self.executing_node) };
        let mut rows = vec![json!({
            "id": "quorum", "type": "quorum", "node": self.executing_node, "status": word, "quorate": u8::from(quorate),
        })];
        let ha = &world.ha;
        let disarming = disarm_state_and_mode(world);
        if ha.services.is_empty() && ha.disarming.is_none() {
            rows.push(json!({
                "id": "fencing", "type": "fencing", "node": self.executing_node, "armed-state": "standby",
                "status": "standby (CRM watchdog standby)",
            }));
            return Ok(SimResponse::from_data(rows));
        }
        if let Some(master) = &ha.master {
            let old = age_at(world.now, ha.crm_at).as_secs() > STALE_AFTER_SECS;
            let word = if old { "old timestamp - dead?" } else { "active" };
            let end = disarming.map(|(state, mode)| format!(" - {state}, resource mode: {mode}")).unwrap_or_default();
            rows.push(json!({
                "id": "master", "type": "master", "node": master, "timestamp": ha.crm_at.as_second(),
                "status": format!("{master} ({word}, {}){end}", format_ha_time(ha.crm_at)),
            }));
        }
        let mut fencing = json!({ "id": "fencing", "type": "fencing", "node": self.executing_node });
        if let Some((state, mode)) = disarming {
            let watchdog = if state == "disarmed" { "released" } else { "active" };
            fencing["armed-state"] = json!(state);
            fencing["resource_mode"] = json!(mode);
            fencing["status"] = json!(format!("{state}, resource mode: {mode} (CRM watchdog {watchdog})"));
        } else {
            fencing["armed-state"] = json!("armed");
            fencing["status"] = json!("armed (CRM watchdog active)");
        }
        rows.push(fencing);
        let requests = world.maintenance_requests_seen_by(self.executing_node);
        rows.extend(ha.nodes.iter().map(|(name, member)| {
            let old = age_at(world.now, member.lrm_at).as_secs() > STALE_AFTER_SECS;
            let words = match member.mode {
                _ if old => "old timestamp - dead?, watchdog standby",
                LrmMode::Maintenance => "maintenance mode, watchdog active",
                LrmMode::Disarm => "disarm mode, watchdog released",
                _ if ha.disarmament() == Some(HaDisarmament::Frozen) => "disarm mode, watchdog released",
                _ => "active, watchdog active",
            };
            let mut row = json!({
                "id": format!("lrm:{name}"), "type": "lrm", "node": name, "timestamp": member.lrm_at.as_second(),
                "status": format!("{name} ({words}, {})", format_ha_time(member.lrm_at)),
            });
            if let Some(requests) = &requests {
                row["maintenance-requested"] = json!(u8::from(requests.requested.contains(name)));
                row["maintenance-request-queued"] = json!(u8::from(requests.queued.contains(name)));
            }
            row
        }));
        rows.extend(ha.services.iter().map(|(id, service)| {
            let sid = world.ha_service_id(*id);
            let node = &service.node;
            let crm_state = service.state.crm_name();
            let state = if ha.disarming.is_some() { "ignore" } else { crm_state };
            let resource = ha.resources.get(id);
            json!({
                "id": format!("service:{sid}"), "type": "service", "sid": sid, "node": node,
                "state": state, "crm_state": crm_state, "status": format!("{sid} ({node}, {state})"),
                "request_state": resource.map_or("started", |resource| &resource.requested),
                "failback": u8::from(resource.is_none_or(|resource| resource.failback)),
                "max_restart": 1, "max_relocate": 1,
            })
        }));
        Ok(SimResponse::from_data(rows))
    }

    pub(crate) fn get_ha_resources(&self) -> CallResult {
        let wanted = self.params.get_text("type");
        let ids = self.world.ha.resources.keys();
        let rows = ids
            .filter_map(|id| self.ha_resource_row(*id))
            .filter(|row| wanted.as_deref().is_none_or(|wanted| row["type"] == wanted));
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }

    /// Returns one HA resource, whose `sid` may be given as `vm:101` or `101`.
    pub(crate) fn get_ha_resource(&self) -> CallResult {
        let named = self.params.get_text("sid").unwrap_or_default();
        let id = named.rsplit(':').next().and_then(|id| id.parse().ok()).map(GuestId);
        let found = id.and_then(|id| self.ha_resource_row(id));
        let found = found.filter(|row| !named.contains(':') || row["sid"] == named.as_str());
        found.map(SimResponse::from_data).ok_or_else(|| SimRefusal::server_error(format!("no such resource '{named}'")))
    }

    fn ha_resource_row(&self, id: GuestId) -> Option<Value> {
        let resource = self.world.ha.resources.get(&id)?;
        let sid = self.world.ha_service_id(id);
        let kind = sid.split(':').next().unwrap_or_default().to_owned();
        let group = self.world.ha.node_rules.iter().find(|rule| self.has_ha_groups() && rule.guests.contains(&id));
        Some(json_object([
            ("group", group.map(|rule| json!(rule.rule))),
            ("sid", Some(json!(sid))),
            ("type", Some(json!(kind))),
            ("state", Some(json!(resource.requested))),
            ("max_restart", Some(json!(1))),
            ("max_relocate", Some(json!(1))),
            ("digest", Some(json!(config_digest("resources.cfg")))),
            // Proxmox writes `failback` only where it was set explicitly.
            ("failback", (!resource.failback).then(|| json!(0))),
        ]))
    }

    /// Returns whether HA still uses groups. It converts them to rules only after the last member is upgraded from
    /// version 8.
    fn has_ha_groups(&self) -> bool {
        self.world.nodes.values().any(|node| node.runs_proxmox_version_8())
    }

    pub(crate) fn get_ha_rules(&self) -> CallResult {
        if self.is_executing_on_pve_8() {
            return Ok(SimResponse::from_error(501, "Method 'GET /cluster/ha/rules' not implemented"));
        }
        let ha = &self.world.ha;
        let sids = |guests: &mut dyn Iterator<Item = &GuestId>| {
            guests.map(|guest| self.world.ha_service_id(*guest)).collect::<Vec<_>>().join(",")
        };
        let preferring = ha.node_rules.iter().filter(|_| !self.has_ha_groups()).map(|rule| (rule, "positive"));
        let avoiding = ha.avoid_rules.iter().map(|rule| (rule, "negative"));
        let nodes = preferring.chain(avoiding).map(|(rule, affinity)| {
            json!({
                "rule": rule.rule, "type": "node-affinity", "resources": sids(&mut rule.guests.iter()),
                "nodes": format_nodes_with_priorities(rule), "strict": u8::from(rule.strict), "affinity": affinity,
            })
        });
        let guests = ha.guest_rules.iter().map(|rule| {
            let affinity = if rule.kind == AffinityKind::Apart { "negative" } else { "positive" };
            json!({
                "rule": rule.rule, "type": "resource-affinity", "resources": sids(&mut rule.guests.iter()),
                "affinity": affinity,
            })
        });
        let wanted = (self.params.get_text("type"), self.params.get_text("resource"));
        let rows = nodes.chain(guests).enumerate().map(|(order, mut row)| {
            row["order"] = json!(order + 1);
            row["digest"] = json!(config_digest("rules.cfg"));
            // Only this list of rules shows the errors of a broken rule. HA itself skips the rule without reporting it.
            if let Some(words) = row["rule"].as_str().and_then(|rule| ha.broken.get(rule)) {
                row["errors"] = json!({ "resources": [words] });
            }
            row
        });
        let rows = rows.filter(|row| {
            let resources = row["resources"].as_str().unwrap_or_default();
            wanted.0.as_deref().is_none_or(|kind| row["type"] == kind)
                && wanted.1.as_deref().is_none_or(|sid| resources.split(',').any(|one| one == sid))
        });
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }

    pub(crate) fn get_ha_groups(&self) -> CallResult {
        if !self.has_ha_groups() {
            return Err(SimRefusal::server_error("cannot index groups: ha groups have been migrated to rules"));
        }
        let rows = self.world.ha.node_rules.iter().map(|rule| {
            json!({
                "group": rule.rule, "type": "group", "nodes": format_nodes_with_priorities(rule),
                "restricted": u8::from(rule.strict), "digest": config_digest("groups.cfg"),
            })
        });
        Ok(SimResponse::from_data(rows.collect::<Vec<_>>()))
    }

    /// Handles `/cluster/options`. The HA options need Sys.Audit; the others need no privilege.
    pub(crate) fn get_cluster_options(&self) -> CallResult {
        let mut options = json!({ "mac_prefix": "BC:24:11", "description": "", "allowed-tags": [] });
        if self.world.ha.auto_rebalance && self.token.has_privilege("/", &["Sys.Audit"]) {
            options["crs"] = json!({ "ha": "dynamic", "ha-auto-rebalance": "1" });
        }
        if let Some(ids) = self.world.ha.enforced_ids {
            let unique = u8::from(ids.is_unique);
            options["next-id"] = json!({ "enforce": 1, "lower": ids.lower, "upper": ids.upper, "unique": unique });
        }
        Ok(SimResponse::from_data(options))
    }
}

/// Formats a rule's nodes as in `pve1:2,pve2`.
fn format_nodes_with_priorities(rule: &NodeAffinity) -> String {
    let nodes = rule.nodes.iter().map(|(node, priority)| match priority {
        0 => node.to_string(),
        _ => format!("{node}:{priority}"),
    });
    nodes.collect::<Vec<_>>().join(",")
}

/// Renders the file `ha/manager_status`, which the API also returns.
pub(in crate::http) fn render_manager_status(world: &SimCluster) -> Value {
    let ha = &world.ha;
    if ha.services.is_empty() && ha.disarming.is_none() && !ha.nodes.values().any(|member| member.requested) {
        return json!({ "node_status": {} });
    }
    let nodes: BTreeMap<&NodeName, &str> =
        ha.nodes.iter().map(|(name, member)| (name, node_state_name(member.state))).collect();
    let mut status = json!({
        "timestamp": ha.crm_at.as_second(), "node_status": nodes,
        "service_status": ha.services.iter().map(|(id, s)| (world.ha_service_id(*id), render_service_status(world, *id, s))).collect::<Map<_, _>>(),
    });
    if let Some(master) = &ha.master {
        status["master_node"] = json!(master);
    }
    // After a node's maintenance request is withdrawn, Proxmox still lists the node, with an empty object as its
    // request.
    let taken_back = |name: &NodeName| {
        world.effects.iter().any(|effect| effect.kind == "maintenance_off" && effect.subject == name.0)
    };
    let requests: Map<String, Value> = ha
        .nodes
        .iter()
        .filter(|(name, member)| member.requested || taken_back(name))
        .map(|(name, member)| {
            (name.to_string(), if member.requested { json!({ "maintenance": 1 }) } else { json!({}) })
        })
        .collect();
    if !requests.is_empty() {
        status["node_request"] = requests.into();
    }
    if let Some((state, mode)) = disarm_state_and_mode(world) {
        status["disarm"] = json!({ "state": state, "mode": mode });
    }
    status
}

fn disarm_state_and_mode(world: &SimCluster) -> Option<(&'static str, &'static str)> {
    Some(match world.ha.disarmament()? {
        HaDisarmament::UnderWay => ("disarming", "ignore"),
        HaDisarmament::Complete => ("disarmed", "ignore"),
        HaDisarmament::Frozen => ("disarmed", "freeze"),
    })
}

fn render_service_status(world: &SimCluster, id: GuestId, service: &SimHaService) -> Value {
    let runs = world.guests.get(&id).is_some_and(|guest| guest.is_active());
    let command = service.command.as_ref().map(|target| json!(["migrate", target]));
    json_object([
        ("uid", Some(json!(ha_service_uid(world, id)))),
        ("node", Some(json!(service.node))),
        ("state", Some(json!(service.state.crm_name()))),
        ("target", service.target.as_ref().map(|target| json!(target))),
        ("cmd", command),
        ("maintenance_node", service.maintenance_node.as_ref().map(|node| json!(node))),
        ("running", (runs && service.state == SimHaServiceState::Started).then(|| json!(1))),
    ])
}

/// Renders, for each HA service on the node, the result of the last command that the node's local resource manager
/// (LRM) ran.
fn render_lrm_results(world: &SimCluster, node: &NodeName) -> Value {
    let here = world.ha.services.iter().filter(|(_, service)| &service.node == node);
    let result = |(id, service): (&GuestId, &SimHaService)| {
        let done = json!({ "sid": world.ha_service_id(*id), "state": service.state.crm_name(), "exit_code": 0 });
        (ha_service_uid(world, *id), done)
    };
    here.map(result).collect::<Map<String, Value>>().into()
}

/// Returns a fixed `uid` for an HA service. Proxmox generates a new one for each command. A fixed one is enough here,
/// because only Proxmox's own local resource manager reads it.
fn ha_service_uid(world: &SimCluster, id: GuestId) -> String {
    config_digest(&world.ha_service_id(id)).chars().take(22).collect()
}

fn node_state_name(state: HaNodeState) -> &'static str {
    match state {
        HaNodeState::Online => "online",
        HaNodeState::Maintenance => "maintenance",
        HaNodeState::Unknown => "unknown",
        HaNodeState::Fence => "fence",
        HaNodeState::Gone => "gone",
    }
}

fn lrm_mode_name(mode: LrmMode) -> &'static str {
    match mode {
        LrmMode::Maintenance => "maintenance",
        LrmMode::Restart => "restart",
        LrmMode::Shutdown => "shutdown",
        LrmMode::Disarm => "disarm",
        LrmMode::Active | LrmMode::Other => "active",
    }
}

/// Formats a time as in `Sat Nov 21 23:06:39 2026`.
fn format_ha_time(time: Time) -> String {
    time.strftime("%a %b %e %H:%M:%S %Y").to_string()
}
