//! The Proxmox port: two opinions, HA, and what was wished for in full.

use std::collections::{BTreeMap, BTreeSet};

use async_trait::async_trait;
use jiff::SignedDuration;
use pitlane_model::customers::customer_in_notes;
use pitlane_model::ids::{GuestId, NodeName, Upid};
use pitlane_model::observed::layout::{Addresses, ClusterLayout};
use pitlane_model::observed::{
    self, BackupJob, Guest, GuestDetail, GuestKind, GuestSetup, Inventory, LiveState, Maintained, NodeDetail,
    Opinion, Privileges, PveView, Replica, Survey, TaskEnd, TaskLog,
};
use pitlane_model::plan::How;
use pitlane_model::seen::{Seen, Trouble};
use pitlane_ports::{Migration, Pve};

use super::{SimulatedPorts, way_in};
use crate::world::build::{CD_DRIVE, USUAL_BRIDGE};
use crate::world::migrate::NotAllowed;
use crate::world::{Actor, Call, MigrateCall, NodeState, Task, TaskState, World};

/// Ended tasks older than that are not asked for.
const TASKS_SINCE: SignedDuration = SignedDuration::from_hours(6);

#[async_trait]
impl Pve for SimulatedPorts {
    async fn look(
        &self,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
        avoid: &BTreeSet<NodeName>,
    ) -> PveView {
        let first = self.part(Call::PveFirst, |world| {
            way_in(world, |name| avoid.contains(name)).map(|via| world.opinion(via))
        });
        let deep = !nodes.is_empty() || !guests.is_empty();
        let mut view = PveView { first, ..PveView::default() };
        let (member, quorate) = match &view.first {
            Seen::Known { value, .. } => (value.member.clone(), value.quorate),
            Seen::Unknown { why } => return blind(why.clone(), deep, nodes, guests),
            Seen::NotAsked => return view,
        };
        view.ha = self.part(Call::PveHa, |w| {
            if !quorate {
                return Err(Trouble::Refused(format!("{member} has no quorum, so it shows HA's old state")));
            }
            w.audit("/").map(|()| ha_view(w))
        });
        view.privileges = self.part(Call::PvePrivileges, |w| Ok(Privileges { granted: w.token.clone() }));
        if !deep {
            return view;
        }
        view.second = self.part(Call::PveSecond, |world| second(world, avoid, &member));
        view.ha_rules = self.part(Call::PveHaRules, |w| w.audit("/").map(|()| w.ha_rules()));
        view.votes = self.part(Call::PveVotes, |w| w.audit("/").map(|()| w.votes()));
        view.nodes = nodes
            .iter()
            .map(|name| (name.clone(), self.part(Call::PveNode, |w| node_detail(w, &member, name))))
            .collect();
        view.guests = self.wished_guests(&view.first, &member, nodes, guests);
        view
    }

    async fn clocks_ahead(&self, avoid: &BTreeSet<NodeName>, _within: std::time::Duration) -> Vec<i64> {
        let world = self.world();
        let answering = world.nodes.keys().filter(|name| !avoid.contains(*name));
        answering.filter_map(|name| Some(world.reach(name).ok()?.clock_ahead - world.our_clock)).collect()
    }

    async fn inventory(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Seen<Inventory> {
        self.part(Call::PveInventory, |world| {
            let via = way_in(world, |name| avoid.contains(name))?;
            world.audit(&format!("/nodes/{node}"))?;
            let storages_down = world.machine_of(node).storages_down;
            world.parts_inside(via, node).map(|parts| Inventory { storages_down, ..parts })
        })
    }

    async fn survey(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Survey {
        let answer = self.ask(Call::PveSurvey, |world| {
            way_in(world, |name| avoid.contains(name))?;
            Ok(world.survey(node))
        });
        answer.unwrap_or_else(|why: Trouble| Survey {
            asked_at: self.world().now,
            replicas: why.clone().into(),
            stores: why.into(),
            machines: BTreeMap::new(),
        })
    }

    async fn survey_patiently(&self, node: &NodeName, avoid: &BTreeSet<NodeName>) -> Survey {
        let survey = self.survey(node, avoid).await;
        let world = self.world();
        match survey.stores.any_age().filter(|_| !world.backups.slow.is_empty()) {
            Some(_) => world.survey_patiently(node),
            None => survey,
        }
    }

    async fn guest_setup(
        &self,
        id: GuestId,
        guest: &Guest,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<GuestSetup, Trouble> {
        self.ask(Call::PveGuest, |world| {
            world.proxy(way_in(world, |name| avoid.contains(name))?, &guest.node)?;
            Ok(world.setup_of(id, world.guest_at(&guest.node, id, None)?))
        })
    }

    async fn replication(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Vec<Replica>, Trouble> {
        self.ask(Call::PveSurvey, |world| {
            world.proxy(way_in(world, |name| avoid.contains(name))?, node)?;
            Ok(world.replicas_on(node))
        })
    }

    async fn storages_down(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<String>, Trouble> {
        let world = self.world();
        world.proxy(way_in(&world, |name| avoid.contains(name))?, node)?;
        Ok(world.machine_of(node).storages_down)
    }

    async fn ha_rules(&self, avoid: &BTreeSet<NodeName>) -> Result<observed::HaRules, Trouble> {
        self.ask(Call::PveSurvey, |world| {
            way_in(world, |name| avoid.contains(name))?;
            world.audit("/").map(|()| world.ha_rules())
        })
    }

    async fn backup_jobs(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<BackupJob>, Trouble> {
        self.ask(Call::PveSurvey, |world| {
            way_in(world, |name| avoid.contains(name))?;
            world.audit("/").map(|()| world.backups.schedule.clone())
        })
    }

    async fn layout(&self, avoid: &BTreeSet<NodeName>) -> Result<ClusterLayout, Trouble> {
        self.ask(Call::PveLayout, |world| {
            let via = way_in(world, |name| avoid.contains(name))?;
            world.audit("/").map(|()| world.layout(via))
        })
    }

    async fn interface_addresses(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<Addresses, Trouble> {
        self.ask(Call::PveLayout, |world| {
            world.proxy(way_in(world, |name| avoid.contains(name))?, node)?;
            Ok(world.served.node_addresses.get(node).cloned().into_iter().collect())
        })
    }

    async fn moves_running(
        &self,
        node: &NodeName,
        avoid: &BTreeSet<NodeName>,
    ) -> Result<BTreeSet<GuestId>, Trouble> {
        self.ask(Call::PveQuickLook, |world| {
            let via = way_in(world, |name| avoid.contains(name))?;
            world.audit(&format!("/nodes/{node}"))?;
            let running =
                world.tasks_on(via, node)?.into_iter().map(|t| task(world, t)).filter(observed::Task::runs);
            Ok(running.filter_map(|task| task.guest.filter(|guest| task.moves(*guest))).collect())
        })
    }

    async fn running_tasks(&self, avoid: &BTreeSet<NodeName>) -> Result<Vec<observed::Task>, Trouble> {
        self.ask(Call::PveQuickLook, |world| {
            way_in(world, |name| avoid.contains(name))?;
            Ok(world.tasks.iter().filter(|task| task.runs()).map(|running| task(world, running)).collect())
        })
    }

    async fn migrate(&self, order: &Migration) -> Result<Upid, Trouble> {
        let call = MigrateCall {
            guest: order.guest,
            kind: order.kind,
            node: order.from.clone(),
            target: order.to.clone(),
            online: matches!(order.how, How::Live | How::LiveWithDisks | How::ToReplica),
            with_local_disks: matches!(order.how, How::LiveWithDisks | How::ToReplica),
            restart: order.how.restarts(),
        };
        self.act(Call::PveMigrate, |world| {
            let via = way_in(world, |name| *name == order.avoid)?.clone();
            Ok(world.migrate(Actor::Pitlane, &via, &call)?)
        })
    }

    async fn cancel(&self, on: &NodeName, task: &Upid, avoid: &NodeName) -> Result<(), Trouble> {
        self.act(Call::PveCancel, |world| {
            let via = way_in(world, |name| name == avoid)?.clone();
            Ok(world.cancel_task(Actor::Pitlane, &via, on, task)?)
        })
    }

    async fn task_log(&self, task: &Upid, avoid: &BTreeSet<NodeName>) -> Result<TaskLog, Trouble> {
        self.ask(Call::PveTaskLog, |world| {
            let via = way_in(world, |name| avoid.contains(name))?;
            let node = task.as_str().split(':').nth(1).unwrap_or_default().into();
            let lines = world.task(via, &node, task)?.lines();
            Ok(TaskLog { lines, cut: false })
        })
    }

    async fn start(
        &self,
        guest: GuestId,
        _kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), Trouble> {
        self.act(Call::PveStart, |world| {
            let via = way_in(world, |name| name == avoid)?.clone();
            world.start_guest(Actor::Pitlane, &via, on, guest)?;
            Ok(())
        })
    }

    async fn shutdown(
        &self,
        guest: GuestId,
        _kind: GuestKind,
        on: &NodeName,
        avoid: &NodeName,
    ) -> Result<(), Trouble> {
        self.act(Call::PveShutdown, |world| {
            let via = way_in(world, |name| name == avoid)?.clone();
            world.shut_down_guest(Actor::Pitlane, &via, on, guest)?;
            Ok(())
        })
    }
}

impl SimulatedPorts {
    fn part<T>(&self, call: Call, answer: impl FnOnce(&World) -> Result<T, Trouble>) -> Seen<T> {
        match self.ask(call, |world| answer(world).map(|value| (value, world.ours()))) {
            Ok((value, at)) => Seen::known(value, at),
            Err(why) => why.into(),
        }
    }

    /// Guests on the wished nodes, as the first opinion places them, and those asked for by name.
    fn wished_guests(
        &self,
        first: &Seen<Opinion>,
        via: &NodeName,
        nodes: &BTreeSet<NodeName>,
        guests: &BTreeSet<GuestId>,
    ) -> BTreeMap<GuestId, Seen<GuestDetail>> {
        let Some(opinion) = first.any_age() else { return BTreeMap::new() };
        let mut found: BTreeMap<GuestId, Seen<GuestDetail>> = opinion
            .guests
            .iter()
            .filter(|(id, row)| guests.contains(id) || nodes.contains(&row.node))
            .map(|(id, row)| (*id, self.part(Call::PveGuest, |w| guest_detail(w, via, &row.node, *id))))
            .collect();
        for id in guests.iter().filter(|id| !opinion.guests.contains_key(id)) {
            let answer = self.ask(Call::PveGuest, |world| unlisted(world, opinion, via, *id));
            found.insert(
                *id,
                answer
                    .err()
                    .unwrap_or_else(|| Trouble::NoTrace(format!("no member lists guest {id}")))
                    .into(),
            );
        }
        found
    }
}

/// Does no member that is online list it among its own?
fn unlisted(world: &World, opinion: &Opinion, via: &NodeName, id: GuestId) -> Result<(), Trouble> {
    for name in opinion.nodes.keys().filter(|name| opinion.online(name)) {
        world.proxy(via, name)?;
        if world.guests.get(&id).is_some_and(|guest| &guest.node == name)
            && world.may(&format!("/vms/{id}"), "VM.Audit")
        {
            return Err(Trouble::Refused(format!(
                "{name} knows guest {id}, and the cluster's list does not"
            )));
        }
    }
    Ok(())
}

/// Another member's opinion, whatever it thinks of the quorum; the nodes under maintenance are never asked.
fn second(world: &World, avoid: &BTreeSet<NodeName>, first: &NodeName) -> Result<Opinion, Trouble> {
    if world.nodes.keys().all(|name| avoid.contains(name) || name == first) {
        return Err(Trouble::NotConfigured(format!("beside {first} no other member may be asked")));
    }
    way_in(world, |name| avoid.contains(name) || name == first).map(|via| world.opinion(via))
}

/// No member could be read: everything that was wanted is unknown, for the same reason.
fn blind(why: Trouble, deep: bool, nodes: &BTreeSet<NodeName>, guests: &BTreeSet<GuestId>) -> PveView {
    let mut view = PveView {
        first: why.clone().into(),
        ha: why.clone().into(),
        privileges: why.clone().into(),
        ..PveView::default()
    };
    if deep {
        view.second = why.clone().into();
        view.ha_rules = why.clone().into();
        view.votes = why.clone().into();
        view.nodes = nodes.iter().map(|n| (n.clone(), why.clone().into())).collect();
        view.guests = guests.iter().map(|g| (*g, why.clone().into())).collect();
    }
    view
}

/// With the times of its parts as the adapter gives them: by our clock.
fn ha_view(world: &World) -> observed::HaView {
    let mut view = world.ha_view();
    let by_ours = |at: &mut Option<pitlane_model::time::Time>| *at = at.map(|at| world.by_our_clock(at));
    by_ours(&mut view.crm_at);
    view.nodes.values_mut().for_each(|node| by_ours(&mut node.lrm_at));
    view
}

fn node_detail(world: &World, via: &NodeName, name: &NodeName) -> Result<NodeDetail, Trouble> {
    let node = world.proxy(via, name)?;
    world.audit(&format!("/nodes/{name}"))?;
    let recent = |task: &&Task| match &task.state {
        TaskState::Running => true,
        TaskState::Ended { at, .. } => *at >= world.now - TASKS_SINCE,
    };
    Ok(NodeDetail {
        live: world
            .guests
            .iter()
            .filter(|(id, g)| &g.node == name && world.may(&format!("/vms/{id}"), "VM.Audit"))
            .map(|(id, g)| (*id, g.power()))
            .collect(),
        tasks: world.tasks_on(via, name)?.into_iter().filter(recent).map(|t| task(world, t)).collect(),
        services: node.services.keys().map(|s| (s.clone(), node.runs(s))).collect(),
        clock_ahead: node.clock_ahead - world.our_clock,
        version: node.version.clone(),
        maintained: match node.state {
            NodeState::ShuttingDown { .. } => Maintained::ShuttingDown,
            _ => Maintained::No,
        },
    })
}

fn task(world: &World, task: &Task) -> observed::Task {
    observed::Task {
        upid: task.upid.clone(),
        node: task.node.clone(),
        kind: task.kind.to_owned(),
        guest: task.guest,
        started: world.by_our_clock(task.started),
        ended: match &task.state {
            TaskState::Running => None,
            TaskState::Ended { at, status } => {
                Some(TaskEnd { at: world.by_our_clock(*at), status: status.clone() })
            }
        },
    }
}

fn guest_detail(world: &World, via: &NodeName, node: &NodeName, id: GuestId) -> Result<GuestDetail, Trouble> {
    world.proxy(via, node)?;
    let guest = world.guest_at(node, id, None)?;
    // A lock makes the preconditions fail: a finding that the lock itself already shows.
    let not_allowed = world.preconditions(via, node, id).map(|p| p.not_allowed).unwrap_or_default();
    let is_qemu = guest.kind == GuestKind::Qemu;
    Ok(GuestDetail {
        live: Some(LiveState {
            power: guest.power(),
            qemu: is_qemu.then(|| guest.run.word().to_owned()),
            lock: guest.lock.clone(),
            machine: guest.machine.clone().filter(|_| guest.aboard()),
        }),
        onboot: guest.onboot,
        devices: binding_devices(world, id, guest),
        local_disks: guest.local_disks.clone(),
        local_cdrom: guest.local_cdrom.clone(),
        cdrom_drive: guest.local_cdrom.as_ref().map(|_| CD_DRIVE.to_owned()),
        snapshots: match guest.snapshots.is_empty() {
            true => BTreeMap::new(),
            false => guest.local_disks.keys().map(|disk| (disk.clone(), guest.snapshots.clone())).collect(),
        },
        replicas: if guest.local_disks.is_empty() { Vec::new() } else { world.jobs_of(id) },
        unreplicated: guest.unreplicated.clone(),
        backup_bytes: world.setup_of(id, guest).backup_bytes(),
        identity: world.identity_of(id, guest),
        hookscript: guest.hookscript.as_ref().map(|(script, _)| script.clone()),
        bridges: [guest.bridge.clone().unwrap_or_else(|| USUAL_BRIDGE.to_owned())].into(),
        storages: world.storages_under(guest).into_iter().collect(),
        addresses: world.setup_of(id, guest).addresses().map(str::to_owned).collect(),
        macs: world.identity_of(id, guest).macs,
        requirements: world.requirements_of(guest),
        tags: guest.tags.iter().cloned().collect(),
        customer: guest.notes.as_deref().and_then(customer_in_notes),
        refused: not_allowed
            .into_iter()
            .map(|(node, why)| match why {
                NotAllowed::Storage(storage) => (node, format!("storage {storage} is not available there")),
                NotAllowed::Unmapped(keys) => {
                    (node, format!("device {} is not mapped there", keys.join(", ")))
                }
                NotAllowed::Apart(other) => (node, format!("must not meet HA guest {other}")),
            })
            .collect(),
    })
}

/// Those of the configuration and those of the preconditions, without mapped devices that can move live.
fn binding_devices(world: &World, id: GuestId, guest: &crate::world::Guest) -> Vec<String> {
    let mapped = guest.hardware.mapped.iter().filter(|(_, name)| !world.is_mapping_live(name));
    let others: BTreeSet<String> =
        mapped.map(|(key, _)| key.clone()).chain(world.local_resources(id, guest)).collect();
    guest.devices.iter().cloned().chain(others).collect()
}

impl World {
    /// The calls that say 403 without Sys.Audit.
    fn audit(&self, path: &str) -> Result<(), Trouble> {
        self.allow(Actor::Pitlane, path, "Sys.Audit").map_err(Trouble::from)
    }
}
