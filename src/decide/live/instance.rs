//! From the view to the planner's instance: nodes, storages, guests, rules, and what is under way.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Affinity, Guest, GuestKind, HaRules, Power};
use pitlane_model::plan::How;
use pitlane_model::rates::{STREAM_DEFAULT, WIRE_DEFAULT};
use pitlane_model::rules::NPlusOne;
use pitlane_model::wait::Wait;
use pitlane_planner::instance::{
    Guest as GuestIn, GuestAt, Instance, Kind, NPlusOne as Spare, Node, NodeAt, Params, Role, Rule, RuleKind,
    Storage, StorageAt, Way,
};
use pitlane_planner::{Effort, Foreign, Wishes};

use super::real_use::{most_arriving, worth_moving};
use super::room::{demand, disks};
use super::{Closed, Departure, Live, PlacementRequest, Room, Rooms, kind, room_at_home, rooms, under_way};
use crate::placement::{self, memory};
use crate::view::View;
use crate::way::{Obstacle, Targets};

const MIB: u64 = 1 << 20;
/// Mbit/s in one byte per second.
const MBIT: f64 = 8e-6;
/// HA's workers per node where the datacenter does not say.
const WORKERS_DEFAULT: u32 = 4;
/// From the command to the first migration: HA's worker and its manager look every 5 and 10 s, in turn.
const HA_BEGINS_SECS: f64 = 25.0;
/// HA's worker looks so often whether a migration has ended; only then does the next one begin.
const HA_LOOKS_SECS: f64 = 5.0;
/// From the end of HA's migration until we see that HA knows of it: half of its worker's 5 s, its manager's 10 s, our 10 s.
const HA_AGREES_SECS: f64 = 12.5;
/// From a migration's end until the next one is asked for: it is looked for once a second, and then there is a turn.
const TURN_SECS: f64 = 1.0;

impl Live {
    pub(super) fn of(request: &PlacementRequest, view: &View) -> Result<Self, Wait> {
        let cluster = view.cluster()?;
        let nodes: Vec<NodeName> = cluster.nodes.keys().cloned().collect();
        let moving = under_way(view);
        let guests: Vec<GuestId> = cluster
            .guests
            .iter()
            .filter(|(id, guest)| {
                !guest.template
                    && (Some(&guest.node) != request.leaving.as_ref() || request.going.contains_key(id))
            })
            .filter(|(_, guest)| cluster.nodes.contains_key(&guest.node))
            .map(|(id, _)| *id)
            .collect();
        let mut live = Self {
            placing: empty_instance(request, view),
            timing: empty_instance(request, view),
            wishes: Wishes::default(),
            nodes,
            guests,
            closed: Closed::new(),
            rooms: Rooms::new(),
            refused: BTreeMap::new(),
        };
        let (open, closed) = open(request, view)?;
        live.closed = closed;
        let most_arriving =
            request.leaving.as_ref().map(|_| most_arriving(request, cluster, &view.rules.packing));
        for name in live.nodes.clone() {
            live.node(&name, request, open.get(&name), most_arriving, view)?;
        }
        let request = &PlacementRequest { residents: worth_moving(request, &open, view)?, ..request.clone() };
        live.rooms = open;
        for id in live.guests.clone() {
            live.guest(id, &cluster.guests[&id], request, moving.contains_key(&id), view)?;
        }
        live.rules(view.ha_rules()?);
        live.times(view);
        live.wish(request, &moving, view);
        Ok(live)
    }

    fn node_at(&self, name: &NodeName) -> Option<NodeAt> {
        self.nodes.binary_search(name).ok()
    }

    fn guest_at(&self, id: GuestId) -> Option<GuestAt> {
        self.guests.binary_search(&id).ok()
    }

    fn nodes_at<'a>(&self, names: impl Iterator<Item = &'a NodeName>) -> Vec<NodeAt> {
        let mut all: Vec<NodeAt> = names.filter_map(|name| self.node_at(name)).collect();
        all.sort_unstable();
        all
    }

    fn node(
        &mut self,
        name: &NodeName,
        request: &PlacementRequest,
        room: Option<&Room>,
        most_arriving: Option<u64>,
        view: &View,
    ) -> Result<(), Wait> {
        let row = &view.cluster()?.nodes[name];
        let packing = &view.rules.packing;
        let role = match room {
            _ if request.leaving.as_ref() == Some(name) => Role::Leaving,
            Some(_) => Role::Open,
            None => Role::Closed,
        };
        // Of a node that takes no guests only its own guests count, and they count wherever they are.
        let of_closed = row.capacity.map_or(0, |c| c.memory.saturating_sub(packing.node_reserve));
        // The planner knows one limit. On the way back real use is checked before each move instead: it changes as guests leave.
        let memory = match (room, most_arriving) {
            (None, _) => i128::from(of_closed),
            (Some(room), Some(most)) => room.memory.limit_for_plan(most),
            (Some(room), None) => room.memory.limit(),
        };
        let cores = row.capacity.map_or(0.0, |c| f64::from(c.cores));
        let cores_at_home = room.map_or(0.0, |room| room.cpus_max as f64 / 100.0 / packing.cpu_overcommit);
        let coming = request.promised.iter().filter(|(_, to)| *to == name);
        let coming: Vec<_> = coming.filter_map(|(id, _)| Some(disks(view.guest(*id).ok()?))).collect();
        let promised = |on: &String| coming.iter().filter_map(|disks| disks.get(on)).sum::<u64>();
        let left = |on: &String, storage: &pitlane_model::observed::Storage| {
            storage.free.map(|free| (free.saturating_sub(promised(on)) / MIB) as i64)
        };
        let storages: Vec<(String, i64)> = row
            .storages
            .iter()
            .filter(|(_, storage)| !storage.shared)
            .filter_map(|(on, storage)| Some((on.clone(), left(on, storage)?)))
            .collect();
        let storages = storages.into_iter().map(|(name, free)| (self.storage(&name), Some(free))).collect();
        self.placing.nodes.push(Node {
            id: name.to_string(),
            cores: cores.max(cores_at_home),
            memory: (memory.max(0) / i128::from(MIB)) as i64,
            nic: packing.nic(name).unwrap_or(WIRE_DEFAULT) as f64 * MBIT,
            role,
            storages,
            devices: Vec::new(),
        });
        Ok(())
    }

    /// Only local storages matter: what is shared needs no copy and takes no room.
    fn storage(&mut self, name: &str) -> StorageAt {
        let all = &mut self.placing.storages;
        all.iter().position(|storage| storage.name == name).unwrap_or_else(|| {
            all.push(Storage { name: name.to_owned(), shared: false });
            all.len() - 1
        })
    }

    fn guest(
        &mut self,
        id: GuestId,
        row: &Guest,
        request: &PlacementRequest,
        moving: bool,
        view: &View,
    ) -> Result<(), Wait> {
        let going = request.going.get(&id).cloned();
        let going = going.or_else(|| request.residents.get(&id).map(|how| Departure::Ours(*how)));
        let running = match &going {
            Some(Departure::Ours(how)) => *how != How::Offline,
            Some(_) => true,
            None => row.power != Power::Stopped,
        };
        // The use of a guest that stays is in its node's figure; counted here, each reading would change the plan.
        let is_owed = view
            .state
            .cases
            .iter()
            .any(|case| case.owed.guests.get(&id).is_some_and(|debt| debt.home != row.node));
        let memory = match going.is_some() || moving || is_owed || request.promised.contains_key(&id) {
            true => demand(row, &view.rules.packing).by_size,
            false => memory::share(row.kind, row.memory, &view.rules.packing),
        };
        let mut guest = GuestIn {
            // Names sort as numbers do.
            id: format!("{:010}", id.0),
            node: self.node_at(request.promised.get(&id).unwrap_or(&row.node)).unwrap_or_default(),
            running,
            cpus: row.cpus,
            memory: memory.div_ceil(MIB) as i64,
            used: 0.0,
            dirty: 0.0,
            way: moved(going.as_ref(), row, moving),
            may_stop: going == Some(Departure::Down),
            ha: row.ha,
            disks: Vec::new(),
            devices: Vec::new(),
            allowed: None,
            restarts: self.restarts(id, row, view.ha_rules()?),
            prefer: Vec::new(),
            home: request.homes.get(&id).and_then(|home| self.node_at(home)),
        };
        // What is on its way counts where it is going, and its disks are counted there by the rows.
        if let Some(Departure::Ours(_)) = going
            && !moving
        {
            let detail = view.guest(id)?;
            for (storage, bytes) in disks(detail) {
                guest.disks.push((self.storage(&storage), bytes.div_ceil(MIB) as i64));
            }
            let mut refused = match &request.leaving {
                Some(leaving) => Targets::of_drain(id, row, detail, leaving, view)?.refused(),
                None => Targets::of_return(id, row, detail, None, view)?.refused(),
            };
            let lost = request.lost.get(&id).into_iter().flatten();
            refused.extend(lost.map(|(node, why)| (node.clone(), Obstacle::new(why, ""))));
            let within =
                |node: &&NodeName| request.targets.as_ref().is_none_or(|targets| targets.contains(*node));
            if !refused.is_empty() || request.targets.is_some() {
                let open = self.nodes.iter().filter(|node| !refused.contains_key(*node)).filter(within);
                guest.allowed = Some(self.nodes_at(open));
                self.refused.insert(id, refused);
            }
        }
        if let Some(Departure::Ha(nodes)) = &going {
            guest.allowed = Some(self.nodes_at(nodes.iter()));
            if let Ok(detail) = view.guest(id) {
                let targets = Targets::of_drain(id, row, detail, &row.node, view)?.restarted_by_ha();
                self.restrict_restarts(&mut guest, &targets);
            }
        }
        self.placing.guests.push(guest);
        Ok(())
    }

    /// Where HA could start a guest after a loss. A rule that is not strict falls back to every node.
    fn restarts(&self, id: GuestId, row: &Guest, rules: &HaRules) -> Option<Vec<NodeAt>> {
        let strict = |rule: &&pitlane_model::observed::NodeAffinity| {
            rule.strict && rule.guests.contains(&id) && !rules.broken.contains_key(&rule.rule)
        };
        let rule = rules.nodes.iter().find(strict).filter(|_| row.ha)?;
        Some(self.nodes_at(rule.nodes.keys()))
    }

    /// A node that cannot run the guest is no spare for it.
    fn restrict_restarts(&self, guest: &mut GuestIn, targets: &Targets) {
        let can_run = |at: &NodeAt| {
            targets
                .offer(&self.nodes[*at])
                .is_none_or(|node| placement::obstacle(targets.needs(), &node).is_none())
        };
        let mut able: Vec<NodeAt> = (0..self.nodes.len()).filter(can_run).collect();
        if able.len() < self.nodes.len() {
            able.retain(|at| guest.restarts.as_ref().is_none_or(|allowed| allowed.contains(at)));
            guest.restarts = Some(able);
        }
    }

    fn rules(&mut self, rules: &HaRules) {
        for rule in rules.guests.iter().filter(|rule| !rules.broken.contains_key(&rule.rule)) {
            let guests: Vec<GuestAt> = rule.guests.iter().filter_map(|id| self.guest_at(*id)).collect();
            let kind = match rule.kind {
                Affinity::Together => RuleKind::Together,
                Affinity::Apart => RuleKind::Apart,
            };
            self.placing.rules.push(Rule { id: rule.rule.clone(), kind, guests, strict: true });
        }
    }

    /// The same cluster as it is read now. For placing, all memory has to be sent and no guest writes.
    fn times(&mut self, view: &View) {
        self.timing = self.placing.clone();
        let (rates, rules) = (view.rates(), view.ha_rules().ok());
        let limit = rules.and_then(|rules| rules.datacenter.bwlimit);
        let p = &mut self.timing.params;
        p.stream = rates.stream.value.min(limit.unwrap_or(u64::MAX)) as f64 * MBIT;
        p.disk_slower = (rates.stream.value as f64 / rates.disk.value.max(1) as f64).max(1.0);
        let secs = |millis: u64| millis as f64 / 1000.0 + TURN_SECS;
        (p.setup, p.restart) = (secs(rates.setup_ms.value), secs(rates.restart_ms.value));
        (p.offline, p.cold) = (secs(rates.offline_ms.value), secs(rates.restart_ms.value));
        for (node, name) in self.timing.nodes.iter_mut().zip(&self.nodes) {
            node.nic = rates.nic(name, view.rules.packing.nic(name)) as f64 * MBIT;
        }
        for (guest, id) in self.timing.guests.iter_mut().zip(&self.guests) {
            let used = view.cluster().ok().and_then(|c| c.guests.get(id)).map_or(0, |row| row.memory_used);
            guest.used = used as f64 / MIB as f64;
            guest.dirty = if guest.way == Way::Live { rates.dirty(*id) as f64 * MBIT } else { 0.0 };
        }
        for guest in &mut self.placing.guests {
            guest.used = guest.memory as f64;
        }
    }

    fn wish(&mut self, request: &PlacementRequest, moving: &BTreeMap<GuestId, NodeName>, view: &View) {
        let pair = |(id, to): (&GuestId, &NodeName)| Some((self.guest_at(*id)?, self.node_at(to)?));
        let waits = |id: &GuestId| !moving.contains_key(id);
        let ha = request.going.iter().filter(|(id, going)| matches!(going, Departure::Ha(_)) && waits(id));
        let workers = view.ha_rules().ok().and_then(|rules| rules.datacenter.workers);
        self.wishes = Wishes {
            effort: Effort::Quick,
            canary: request.canary,
            done: request.done.iter().filter_map(|id| self.guest_at(*id)).collect(),
            running: moving.iter().filter_map(pair).collect(),
            keep: request.keep.iter().filter(|(id, _)| waits(id)).filter_map(pair).collect(),
            foreign: Foreign {
                guests: ha.filter_map(|(id, _)| self.guest_at(*id)).collect(),
                workers: workers.unwrap_or(WORKERS_DEFAULT).max(1) as usize,
                delay: HA_BEGINS_SECS,
                pause: HA_LOOKS_SECS / 2.0 - TURN_SECS,
                agrees: HA_AGREES_SECS,
            },
        };
    }

    /// As if N+1 were only preferred.
    pub(super) fn prefer_n_plus_one(&mut self) {
        for inst in [&mut self.placing, &mut self.timing] {
            inst.params.n_plus_one = Spare::Preferred;
        }
    }
}

fn moved(going: Option<&Departure>, row: &Guest, moving: bool) -> Way {
    let live = if row.kind == GuestKind::Lxc { Way::Restart } else { Way::Live };
    match going {
        // Whether we or HA move it, and however: it arrives.
        _ if moving => live,
        Some(Departure::Ours(How::Offline)) => Way::Offline,
        Some(Departure::Ours(How::Restart | How::RestartWithDisks)) => Way::Restart,
        Some(Departure::Ours(How::Live | How::LiveWithDisks | How::ToReplica)) => Way::Live,
        Some(Departure::Ha(_)) => live,
        Some(Departure::Down | Departure::Stuck) | None => Way::No,
    }
}

/// Nodes that can take guests, and the others with the reason.
fn open(request: &PlacementRequest, view: &View) -> Result<(Rooms, Closed), Wait> {
    if let Some(leaving) = &request.leaving {
        return rooms(leaving, view);
    }
    let homes: BTreeSet<&NodeName> = request.homes.values().collect();
    let (mut open, mut closed) = (Rooms::new(), Closed::new());
    for name in view.cluster()?.nodes.keys() {
        match if homes.contains(name) {
            room_at_home(name, view)?
        } else {
            Err("nobody goes there".to_owned())
        } {
            Ok(room) => drop(open.insert(name.clone(), room)),
            Err(why) => drop(closed.insert(name.clone(), why)),
        }
    }
    Ok((open, closed))
}

fn empty_instance(request: &PlacementRequest, view: &View) -> Instance {
    let packing = &view.rules.packing;
    Instance {
        id: "live".to_owned(),
        kind: kind(request),
        params: Params {
            cpu_overcommit: packing.cpu_overcommit,
            n_plus_one: match (packing.n_plus_one, kind(request)) {
                (_, Kind::Return) | (NPlusOne::Off, _) => Spare::Off,
                (NPlusOne::Required, _) => Spare::Required,
                (NPlusOne::Preferred, _) => Spare::Preferred,
            },
            slots_out: packing.slots_out.max(1) as usize,
            slots_in: packing.slots_in.max(1) as usize,
            max_parallel: None,
            stream: STREAM_DEFAULT as f64 * MBIT,
            setup: 0.0,
            restart: 0.0,
            cold: 0.0,
            offline: 0.0,
            disk_slower: 1.0,
        },
        storages: Vec::new(),
        devices: Vec::new(),
        nodes: Vec::new(),
        guests: Vec::new(),
        rules: Vec::new(),
    }
}
