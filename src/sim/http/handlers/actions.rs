//! Handlers that migrate, start and stop guests, and cancel tasks. Most errors are reported later, in the task's
//! result. The simulation decides which errors the call itself returns.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::observed::GuestKind;
use serde_json::{Map, Value, json};

use super::json_object;
use crate::http::call::{CallResult, SimApiCall};
use crate::http::response::SimResponse;
use crate::http::tokens::PITLANE_TOKEN_ID;
use crate::world::ha::SimHaBlock;
use crate::world::migrate::{SimMigrateCall, SimPreconditions, SimTargetObstacle};
use crate::world::task::{TaskEndAction, TimedTask};
use crate::world::{SimActor, SimRefusal, SimRunState};

/// Cancelling a running task blocks until its worker has ended. The longest wait recorded was 4 s.
const CANCEL_DELAY: Duration = Duration::from_secs(4);

impl SimApiCall<'_> {
    /// Returns who makes the call: pitlane for its own token, and a human for any other.
    pub(super) fn calling_actor(&self) -> SimActor {
        if self.token.id == PITLANE_TOKEN_ID { SimActor::Pitlane } else { SimActor::Human }
    }

    /// Returns whether the executing member runs Proxmox VE 8.
    pub(super) fn is_executing_on_pve_8(&self) -> bool {
        self.world.nodes.get(self.executing_node).is_some_and(|node| node.runs_proxmox_version_8())
    }

    /// Refuses the named options, such as `force` and `skiplock`. Only root's own login may use them, never a token.
    fn refuse_root_only_options(&self, names: &[&'static str]) -> Result<(), SimRefusal> {
        match names.iter().find(|name| self.params.0.contains_key(**name)) {
            Some(name) => Err(SimRefusal::invalid_param(name, "Only root may use this option.")),
            None => Ok(()),
        }
    }

    pub(crate) fn get_migration_preconditions(&self, kind: GuestKind) -> CallResult {
        let id = self.guest_id();
        if kind == GuestKind::Lxc && self.is_executing_on_pve_8() {
            return Ok(SimResponse::from_error(
                501,
                format!("Method 'GET /nodes/{}/lxc/{id}/migrate' not implemented", self.executing_node),
            ));
        }
        self.guest_named_in_path(kind)?;
        let found = self.world.migration_preconditions(self.via, self.executing_node, id)?;
        Ok(SimResponse::from_data(match kind {
            GuestKind::Qemu => self.qemu_preconditions_json(id, &found),
            GuestKind::Lxc => self.lxc_preconditions_json(id, &found),
        }))
    }

    fn qemu_preconditions_json(&self, id: GuestId, checks: &SimPreconditions) -> Value {
        let guest = self.world.guests.get(&id);
        // Despite its name, Proxmox's `not_allowed_nodes` also lists every allowed node. Such a node has an empty
        // object as its value.
        let mut obstacles: Map<String, Value> =
            checks.allowed.iter().map(|node| (node.to_string(), json!({}))).collect();
        obstacles.extend(target_obstacles_json(checks));
        self.add_ha_blocks(&mut obstacles, id, checks);
        let disks = guest.map(|guest| self.local_disk_rows(guest)).unwrap_or_default();
        let devices = guest.iter().flat_map(|guest| {
            let passed_through = guest.devices.iter().map(|device| device_config_key(device).to_owned());
            passed_through.chain(self.world.local_resource_names(id, guest))
        });
        let mapped = guest.iter().flat_map(|guest| &guest.hardware.mapped).map(|(key, name)| {
            let live = self.world.is_mapping_live_migratable(name).then(|| json!(1));
            (key.clone(), json_object([("name", Some(json!(name))), ("live-migration", live)]))
        });
        let mapped: Map<String, Value> = mapped.collect();
        let mut preconditions = json!({
            "running": u8::from(checks.running),
            "allowed_nodes": checks.allowed, "not_allowed_nodes": obstacles,
            "local_disks": disks, "local_resources": devices.collect::<Vec<_>>(),
            "mapped-resources": mapped.keys().collect::<Vec<_>>(), "mapped-resource-info": mapped,
        });
        if self.is_executing_on_pve_8() {
            return preconditions;
        }
        preconditions["has-dbus-vmstate"] = json!(1);
        self.with_ha_partners(preconditions, id)
    }

    fn lxc_preconditions_json(&self, id: GuestId, checks: &SimPreconditions) -> Value {
        // For a container, Proxmox does not check the storages. It lists only the nodes that have an obstacle.
        let mut blocked = target_obstacles_json(checks);
        self.add_ha_blocks(&mut blocked, id, checks);
        let preconditions = json!({
            "running": u8::from(checks.running), "allowed-nodes": checks.allowed, "not-allowed-nodes": blocked,
        });
        self.with_ha_partners(preconditions, id)
    }

    fn add_ha_blocks(&self, obstacles: &mut Map<String, Value>, id: GuestId, checks: &SimPreconditions) {
        for (node, blocks) in &checks.blocked_by_ha {
            let rows = blocks.iter().map(|block| match block {
                SimHaBlock::NodeRule => json!({ "sid": self.world.ha_service_id(id), "cause": "node-affinity" }),
                SimHaBlock::Apart(other) => {
                    json!({ "sid": self.world.ha_service_id(*other), "cause": "resource-affinity" })
                }
            });
            obstacles.entry(node.to_string()).or_insert_with(|| json!({}))["blocking-ha-resources"] = rows.collect();
        }
    }

    fn with_ha_partners(&self, mut preconditions: Value, id: GuestId) -> Value {
        let ha = &self.world.ha;
        if ha.is_managed(id) {
            let partners = ha.guests_kept_together(id).into_iter().filter(|partner| ha.is_managed(*partner));
            preconditions["dependent-ha-resources"] =
                partners.map(|partner| self.world.ha_service_id(partner)).collect();
        }
        preconditions
    }

    pub(crate) fn migrate_guest(&mut self, kind: GuestKind) -> CallResult {
        self.refuse_root_only_options(&["force", "migration_type", "migration_network"])?;
        if self.is_executing_on_pve_8() && self.params.0.contains_key("with-conntrack-state") {
            let text = "property is not defined in schema and the schema does not allow additional properties";
            return Err(SimRefusal::invalid_param("with-conntrack-state", text));
        }
        let order = SimMigrateCall {
            guest: self.guest_id(),
            kind,
            node: self.executing_node.clone(),
            target: NodeName::from(self.params.get_text("target").unwrap_or_default()),
            online: self.params.is_true("online"),
            with_local_disks: self.params.is_true("with-local-disks"),
            restart: self.params.is_true("restart"),
        };
        let actor = self.calling_actor();
        let guest = self.world.find_guest_on(self.executing_node, order.guest, Some(order.kind))?;
        // Proxmox reports a lock before it complains that the guest is running. So skip the checks below for a locked
        // guest, and let the simulation refuse it because of the lock.
        let live = guest.run == SimRunState::Running && guest.lock.is_none();
        match kind {
            GuestKind::Qemu if live && !order.online => {
                return Err(SimRefusal::server_error("can't migrate running VM without --online"));
            }
            GuestKind::Lxc if live && !order.online && !order.restart => {
                let text = "can't migrate running container without --online or --restart";
                return Err(SimRefusal::server_error(text));
            }
            _ => {}
        }
        upid_response(self.world.request_migration(actor, self.via, &order)?)
    }

    pub(crate) fn start_guest(&mut self, kind: GuestKind) -> CallResult {
        self.refuse_root_only_options(&[
            "skiplock",
            "migratedfrom",
            "stateuri",
            "migration_type",
            "migration_network",
        ])?;
        self.guest_named_in_path(kind)?;
        let actor = self.calling_actor();
        let id = self.guest_id();
        upid_response(self.world.start_guest(actor, self.via, self.executing_node, id)?)
    }

    /// Resumes a paused guest, including one that a failed migration left paused.
    pub(crate) fn resume_guest(&mut self, kind: GuestKind) -> CallResult {
        self.refuse_root_only_options(&["skiplock"])?;
        let run = self.guest_named_in_path(kind)?.run;
        let actor = self.calling_actor();
        let id = self.guest_id();
        if matches!(run, SimRunState::Postmigrate | SimRunState::Paused) {
            return upid_response(self.world.start_guest(actor, self.via, self.executing_node, id)?);
        }
        let kind = if kind == GuestKind::Qemu { "qmresume" } else { "vzresume" };
        let status = if run == SimRunState::Running {
            "OK".to_owned()
        } else {
            format!("VM {id} qmp command 'cont' failed - VM {id} not running")
        };
        upid_response(self.start_short_task(actor, id, kind, &status, TaskEndAction::Nothing))
    }

    pub(crate) fn shut_down_guest(&mut self, kind: GuestKind) -> CallResult {
        self.refuse_root_only_options(&["skiplock"])?;
        self.guest_named_in_path(kind)?;
        let actor = self.calling_actor();
        let id = self.guest_id();
        upid_response(self.world.shut_down_guest(actor, self.via, self.executing_node, id)?)
    }

    pub(crate) fn force_guest_off(&mut self, kind: GuestKind) -> CallResult {
        self.refuse_root_only_options(&["skiplock", "keepActive", "migratedfrom"])?;
        self.guest_named_in_path(kind)?;
        let actor = self.calling_actor();
        let id = self.guest_id();
        let overrules_shutdown = self.params.is_true("overrule-shutdown");
        upid_response(self.world.force_guest_off(actor, self.via, self.executing_node, id, overrules_shutdown)?)
    }

    /// Starts a task that takes one second.
    fn start_short_task(
        &mut self,
        actor: SimActor,
        id: GuestId,
        task_type: &'static str,
        status: &str,
        end_action: TaskEndAction,
    ) -> Upid {
        self.world.start_timed_task(
            actor,
            self.executing_node,
            Some(id),
            TimedTask { kind: task_type, secs: 1, status, then: end_action },
        )
    }

    /// Handles `DELETE …/tasks/UPID`.
    pub(crate) fn cancel_task(&mut self) -> CallResult {
        let upid = self.parse_upid()?;
        let task = self.world.find_task(self.via, self.executing_node, &upid)?;
        self.refuse_unless_task_owner_or_privileged(task, "Sys.Modify")?;
        let runs = task.is_running();
        let actor = self.calling_actor();
        self.world.cancel_task(actor, self.via, self.executing_node, &upid)?;
        Ok(SimResponse::from_data(Value::Null).with_delay(if runs { CANCEL_DELAY } else { Duration::ZERO }))
    }
}

fn upid_response(task: Upid) -> CallResult {
    Ok(SimResponse::from_data(json!(task)))
}

/// Returns a device's configuration key: `hostpci0` for `hostpci0 (a description)`.
fn device_config_key(device: &str) -> &str {
    device.split_whitespace().next().unwrap_or(device)
}

fn target_obstacles_json(checks: &SimPreconditions) -> Map<String, Value> {
    let rows = checks.not_allowed.iter().map(|(node, why)| {
        let why = match why {
            SimTargetObstacle::Storage(storage) => json!({ "unavailable_storages": [storage] }),
            SimTargetObstacle::Unmapped(keys) => json!({ "unavailable-resources": keys }),
            SimTargetObstacle::NoGuestUids => json!({ "guest-identity-unsupported": { "required-version": "9.2.33" } }),
        };
        (node.to_string(), why)
    });
    rows.collect()
}
