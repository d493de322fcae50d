//! Orders: moving guests, starting and stopping them, ending a task. What is wrong with an order shows mostly in its
//! task, later; the world knows which of it shows at once.

use std::time::Duration;

use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::observed::GuestKind;
use serde_json::{Map, Value, json};

use super::object;
use crate::http::answer::Answer;
use crate::http::call::{Call, CallResult};
use crate::http::tokens::PITLANE;
use crate::world::migrate::{MigrateCall, NotAllowed, Preconditions};
use crate::world::task::{Errand, Then};
use crate::world::{Actor, Refusal, Run};

/// Deleting a running task blocks until its worker has ended; 4 s was the longest seen.
const CANCEL_TAKES: Duration = Duration::from_secs(4);

impl Call<'_> {
    /// pitlane, or another user with a token: a person.
    pub(super) fn by(&self) -> Actor {
        if self.token.id == PITLANE { Actor::Pitlane } else { Actor::Human }
    }

    /// The member that executes the call runs Proxmox VE 8.
    pub(super) fn is_version_8(&self) -> bool {
        self.world.nodes.get(self.at).is_some_and(|node| node.is_version_8())
    }

    /// `force`, `skiplock` and their like are for root's own login; a token is never root.
    fn only_root(&self, names: &[&'static str]) -> Result<(), Refusal> {
        match names.iter().find(|name| self.params.0.contains_key(**name)) {
            Some(name) => Err(Refusal::parameter(name, "Only root may use this option.")),
            None => Ok(()),
        }
    }

    pub fn preconditions(&self, kind: GuestKind) -> CallResult {
        let id = self.vmid();
        if kind == GuestKind::Lxc && self.is_version_8() {
            return Ok(Answer::fail(
                501,
                format!("Method 'GET /nodes/{}/lxc/{id}/migrate' not implemented", self.at),
            ));
        }
        self.named_guest(kind)?;
        let found = self.world.preconditions(self.via, self.at, id)?;
        Ok(Answer::data(match kind {
            GuestKind::Qemu => self.qemu_preconditions(id, &found),
            GuestKind::Lxc => self.lxc_preconditions(&found),
        }))
    }

    fn qemu_preconditions(&self, id: GuestId, found: &Preconditions) -> Value {
        let guest = self.world.guests.get(&id);
        // An empty object stands for every node that is allowed, too.
        let mut obstacles: Map<String, Value> =
            found.allowed.iter().map(|node| (node.to_string(), json!({}))).collect();
        obstacles.extend(found.not_allowed.iter().map(|(node, why)| {
            let why = match why {
                NotAllowed::Storage(storage) => json!({ "unavailable_storages": [storage] }),
                NotAllowed::Unmapped(keys) => json!({ "unavailable-resources": keys }),
                NotAllowed::Apart(enemy) => self.blocked_by(*enemy),
            };
            (node.to_string(), why)
        }));
        let disks = guest.map(|guest| self.local_disk_rows(guest)).unwrap_or_default();
        let devices = guest.iter().flat_map(|guest| {
            let passed_through = guest.devices.iter().map(|device| key(device).to_owned());
            passed_through.chain(self.world.local_resources(id, guest))
        });
        let mapped = guest.iter().flat_map(|guest| &guest.hardware.mapped).map(|(key, name)| {
            let live = self.world.is_mapping_live(name).then(|| json!(1));
            (key.clone(), object([("name", Some(json!(name))), ("live-migration", live)]))
        });
        let mapped: Map<String, Value> = mapped.collect();
        let mut preconditions = json!({
            "running": u8::from(found.running),
            "allowed_nodes": found.allowed, "not_allowed_nodes": obstacles,
            "local_disks": disks, "local_resources": devices.collect::<Vec<_>>(),
            "mapped-resources": mapped.keys().collect::<Vec<_>>(), "mapped-resource-info": mapped,
        });
        if self.is_version_8() {
            return preconditions;
        }
        preconditions["has-dbus-vmstate"] = json!(1);
        if self.world.ha.manages(id) {
            preconditions["dependent-ha-resources"] = json!([]);
        }
        preconditions
    }

    fn lxc_preconditions(&self, found: &Preconditions) -> Value {
        // Containers are not asked about storage, and here only real obstacles are listed.
        let enemies = found.not_allowed.iter().filter_map(|(node, why)| match why {
            NotAllowed::Apart(enemy) => Some((node.to_string(), self.blocked_by(*enemy))),
            NotAllowed::Storage(_) | NotAllowed::Unmapped(_) => None,
        });
        json!({
            "running": u8::from(found.running), "allowed-nodes": found.allowed,
            "not-allowed-nodes": enemies.collect::<Map<String, Value>>(),
        })
    }

    fn blocked_by(&self, enemy: GuestId) -> Value {
        json!({ "blocking-ha-resources": [{ "sid": self.world.sid(enemy), "cause": "resource-affinity" }] })
    }

    pub fn migrate(&mut self, kind: GuestKind) -> CallResult {
        self.only_root(&["force", "migration_type", "migration_network"])?;
        if self.is_version_8() && self.params.0.contains_key("with-conntrack-state") {
            let text =
                "property is not defined in schema and the schema does not allow additional properties";
            return Err(Refusal::parameter("with-conntrack-state", text));
        }
        let order = MigrateCall {
            guest: self.vmid(),
            kind,
            node: self.at.clone(),
            target: NodeName(self.params.text("target").unwrap_or_default()),
            online: self.params.flag("online"),
            with_local_disks: self.params.flag("with-local-disks"),
            restart: self.params.flag("restart"),
        };
        let by = self.by();
        let guest = self.world.guest_at(self.at, order.guest, Some(order.kind))?;
        // A lock is found before it is asked whether the guest runs; the world finds it.
        let live = guest.run == Run::Running && guest.lock.is_none();
        match kind {
            GuestKind::Qemu if live && !order.online => {
                return Err(Refusal::died("can't migrate running VM without --online"));
            }
            GuestKind::Lxc if live && !order.online && !order.restart => {
                let text = "can't migrate running container without --online or --restart";
                return Err(Refusal::died(text));
            }
            _ => {}
        }
        started(self.world.migrate(by, self.via, &order)?)
    }

    pub fn start(&mut self, kind: GuestKind) -> CallResult {
        self.only_root(&["skiplock", "migratedfrom", "stateuri", "migration_type", "migration_network"])?;
        self.named_guest(kind)?;
        let (by, id) = (self.by(), self.vmid());
        started(self.world.start_guest(by, self.via, self.at, id)?)
    }

    /// Continues a paused guest. One that a broken migration left behind is such a one.
    pub fn resume(&mut self, kind: GuestKind) -> CallResult {
        self.only_root(&["skiplock"])?;
        let run = self.named_guest(kind)?.run;
        let (by, id) = (self.by(), self.vmid());
        if matches!(run, Run::Postmigrate | Run::Paused) {
            return started(self.world.start_guest(by, self.via, self.at, id)?);
        }
        let kind = if kind == GuestKind::Qemu { "qmresume" } else { "vzresume" };
        let status = if run == Run::Running {
            "OK".to_owned()
        } else {
            format!("VM {id} qmp command 'cont' failed - VM {id} not running")
        };
        started(self.errand(by, id, kind, &status, Then::Nothing))
    }

    pub fn shutdown(&mut self, kind: GuestKind) -> CallResult {
        self.only_root(&["skiplock"])?;
        self.named_guest(kind)?;
        let (by, id) = (self.by(), self.vmid());
        started(self.world.shut_down_guest(by, self.via, self.at, id)?)
    }

    /// A task of one second.
    fn errand(&mut self, by: Actor, id: GuestId, kind: &'static str, status: &str, then: Then) -> Upid {
        self.world.run(by, self.at, Some(id), Errand { kind, secs: 1, status, then })
    }

    /// `DELETE …/tasks/UPID`.
    pub fn task_stop(&mut self) -> CallResult {
        let upid = self.upid()?;
        let task = self.world.task(self.via, self.at, &upid)?;
        self.must_read(task, "Sys.Modify")?;
        let runs = task.runs();
        let by = self.by();
        self.world.cancel_task(by, self.via, self.at, &upid)?;
        Ok(Answer::data(Value::Null).taking(if runs { CANCEL_TAKES } else { Duration::ZERO }))
    }
}

fn started(task: Upid) -> CallResult {
    Ok(Answer::data(json!(task)))
}

/// `hostpci0` of `hostpci0 (a card for people to recognise)`.
fn key(device: &str) -> &str {
    device.split_whitespace().next().unwrap_or(device)
}
