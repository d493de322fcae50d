//! Builds the planner's input from the observed cluster: nodes, storages, guests, rules and running moves.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{AffinityKind, HaRules};
use pitlane_model::rates::{STREAM_DEFAULT, WIRE_DEFAULT};
use pitlane_model::rules::NPlusOne;
use pitlane_model::wait::Wait;
use pitlane_planner::instance::{
    GuestIndex, NodeIndex, PlanKind, PlannerAffinityKind, PlannerAffinityRule, PlannerInstance, PlannerMoveMethod,
    PlannerNPlusOne, PlannerNode, PlannerNodeRole, PlannerParams, PlannerStorage, StorageIndex,
};
use pitlane_planner::{HaMoveModel, PlannerOptions, SearchEffort};

use super::capacity::{ClosedNodes, NodeRooms, free_capacity_of_targets, return_capacity_or_refusal};
use super::real_memory_use::{guests_worth_displacing, max_arriving_memory_bytes};
use super::{GuestDeparture, LivePlanInput, PlacementRequest, plan_kind_of_request};
use crate::rules::capacity::{NodeRoom, RoomUser, expected_arrivals, targets_of_moving_guests};
use crate::rules::migration_tasks::are_migration_times_guessed;
use crate::rules::targets::find_unfit_targets;
use crate::view::{ArrivalCause, ConversionResult, DecisionView, GuestArrival, Reading};

pub(super) const MIB: u64 = 1 << 20;
/// Converts bytes per second to Mbit/s.
const MBIT_PER_BYTE: f64 = 8e-6;
/// HA's workers per node if the datacenter configuration sets none.
const WORKERS_DEFAULT: u32 = 4;
/// The time from the maintenance command to HA's first migration. HA's worker polls every 5 s and its manager every 10
/// s, one after the other.
const HA_START_DELAY_SECS: f64 = 25.0;
/// How often HA's worker checks whether a migration has ended. Only then does it start the next one.
const HA_POLL_SECS: f64 = 5.0;
/// The time from the end of HA's migration until pitlane sees HA confirm it. It is half the sum of three polling
/// intervals: 5 s for HA's worker, 10 s for HA's manager and 10 s for pitlane.
const HA_CONFIRM_SECS: f64 = 12.5;
/// The time from a migration's end until the next is requested. Migrations are polled once a second, and a turn
/// follows.
const TURN_SECS: f64 = 1.0;

impl LivePlanInput {
    pub(super) fn from_request(request: &PlacementRequest, view: &DecisionView) -> Result<Self, Wait> {
        let cluster = view.cluster()?;
        let nodes: Vec<NodeName> = cluster.nodes.keys().cloned().collect();
        let moving = targets_of_moving_guests(view);
        let guests: Vec<GuestId> = cluster
            .guests
            .iter()
            .filter(|(id, guest)| {
                !guest.template && (Some(&guest.node) != request.leaving.as_ref() || request.going.contains_key(id))
            })
            .filter(|(_, guest)| cluster.nodes.contains_key(&guest.node))
            .map(|(id, _)| *id)
            .collect();

        let mut live = Self {
            placing: empty_planner_input(request, view),
            timing: empty_planner_input(request, view),
            options: PlannerOptions::default(),
            nodes,
            guests,
            closed: ClosedNodes::new(),
            rooms: NodeRooms::new(),
            huge_page_guests: BTreeSet::new(),
            refused: BTreeMap::new(),
        };

        let (open, closed) = open_and_closed_nodes(request, view)?;
        live.closed = closed;
        let most_arriving =
            request.leaving.as_ref().map(|_| max_arriving_memory_bytes(request, cluster, &view.rules.packing));
        for name in live.nodes.clone() {
            live.add_node(&name, request, open.get(&name), most_arriving, view)?;
        }

        let request =
            &PlacementRequest { residents: guests_worth_displacing(request, &open, view)?, ..request.clone() };
        live.rooms = open;
        for id in live.guests.clone() {
            live.add_guest(id, &cluster.guests[&id], request, moving.contains_key(&id), view)?;
        }

        live.add_huge_page_pools(request, view)?;
        live.reserve_room_for_other_work(request, view)?;
        live.exclude_faulty_nodes_from_restarts(request, view)?;
        live.add_affinity_rules(view.ha_rules()?);
        for (bridge, guests) in &request.together {
            live.add_affinity_rule(bridge, PlannerAffinityKind::Together, guests);
        }

        live.build_duration_forecast_input(view);
        live.set_planner_options(request, &moving, view);
        Ok(live)
    }

    pub(super) fn node_index(&self, name: &NodeName) -> Option<NodeIndex> {
        self.nodes.binary_search(name).into_option()
    }

    fn guest_index(&self, id: GuestId) -> Option<GuestIndex> {
        self.guests.binary_search(&id).into_option()
    }

    pub(super) fn sorted_node_indices<'a>(&self, names: impl Iterator<Item = &'a NodeName>) -> Vec<NodeIndex> {
        let mut all: Vec<NodeIndex> = names.filter_map(|name| self.node_index(name)).collect();
        all.sort_unstable();
        all
    }

    fn add_node(
        &mut self,
        name: &NodeName,
        request: &PlacementRequest,
        room: Option<&NodeRoom>,
        max_arriving_bytes: Option<u64>,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        let row = &view.cluster()?.nodes[name];
        let packing = &view.rules.packing;
        let role = match room {
            _ if request.leaving.as_ref() == Some(name) => PlannerNodeRole::Leaving,
            Some(_) => PlannerNodeRole::Open,
            None => PlannerNodeRole::Closed,
        };

        // A node that accepts no guests still needs a memory capacity in the planner's input, to hold the guests that
        // it already has.
        let of_closed = row.capacity.map_or(0, |c| c.memory.saturating_sub(packing.node_reserve));
        // The planner supports one memory limit. For a return, real use is checked before each move instead, because it
        // changes as guests leave.
        let memory = match (room, max_arriving_bytes) {
            (None, _) => i128::from(of_closed),
            (Some(room), Some(most)) => room.memory.memory_limit_bytes_for_plan(most),
            (Some(room), None) => room.memory.configured_memory_limit_bytes(),
        };

        let cores = row.capacity.map_or(0.0, |c| f64::from(c.cores));
        let cores_at_home = room.map_or(0.0, |room| room.cpus_max as f64 / 100.0 / packing.vcpus_per_thread());
        let storages: Vec<(String, i64)> = row
            .storages
            .iter()
            .filter(|(_, storage)| !storage.shared)
            .filter_map(|(on, storage)| Some((on.clone(), (storage.free? / MIB) as i64)))
            .collect();
        let storages = storages.into_iter().map(|(name, free)| (self.intern_storage(&name), Some(free))).collect();

        self.placing.nodes.push(PlannerNode {
            id: name.to_string(),
            cores: cores.max(cores_at_home),
            memory: (memory.max(0) / i128::from(MIB)) as i64,
            nic: packing.configured_network_bytes_per_sec(name).unwrap_or(WIRE_DEFAULT) as f64 * MBIT_PER_BYTE,
            role,
            storages,
            devices: Vec::new(),
        });
        Ok(())
    }

    /// Deducts what the planner does not see as a guest: recoveries, failbacks, and the disks that other drains will bring.
    fn reserve_room_for_other_work(&mut self, request: &PlacementRequest, view: &DecisionView) -> Result<(), Wait> {
        let copies_disks = self.placing.guests.iter().any(|guest| !guest.disks.is_empty());
        let is_migration = |arrival: &GuestArrival| matches!(arrival.cause, ArrivalCause::Migration { .. });
        let mut arrivals = expected_arrivals(RoomUser::Case, view);
        arrivals.retain(|arrival| !is_migration(arrival));
        for (id, to) in &request.promised {
            arrivals.push(GuestArrival::by_migration(*id, view.listed_guest(*id)?, to, view));
        }

        for arrival in arrivals {
            let Some(at) = self.node_index(&arrival.to) else { continue };
            let node = &mut self.placing.nodes[at];
            if !is_migration(&arrival) {
                node.memory = (node.memory - arrival.need.memory.by_size.div_ceil(MIB) as i64).max(0);
            }

            if copies_disks && let Some(wait) = arrival.unknown_disks {
                return Err(wait);
            }

            for (storage, free) in &mut node.storages {
                if let Some(bytes) = arrival.need.disks.get(&self.placing.storages[*storage].name) {
                    *free = free.map(|free| (free - bytes.div_ceil(MIB) as i64).max(0));
                }
            }
        }
        Ok(())
    }

    /// A node that a fault makes unfit is no spare room for N+1. Its own loss is still checked.
    fn exclude_faulty_nodes_from_restarts(
        &mut self,
        request: &PlacementRequest,
        view: &DecisionView,
    ) -> Result<(), Wait> {
        if self.placing.params.n_plus_one == PlannerNPlusOne::Off {
            return Ok(());
        }
        let faulty = self.sorted_node_indices(find_unfit_targets(request.leaving.as_ref(), view)?.keys());
        if faulty.is_empty() {
            return Ok(());
        }
        for guest in self.placing.guests.iter_mut().filter(|guest| guest.ha) {
            let nodes = guest.restarts.get_or_insert_with(|| (0..self.nodes.len()).collect());
            nodes.retain(|node| !faulty.contains(node));
        }
        Ok(())
    }

    /// The storage's index, adding it if it is new. Only local storages matter: a shared one needs no copy and no extra
    /// space.
    pub(super) fn intern_storage(&mut self, name: &str) -> StorageIndex {
        let all = &mut self.placing.storages;
        all.iter().position(|storage| storage.name == name).unwrap_or_else(|| {
            all.push(PlannerStorage { name: name.to_owned(), shared: false });
            all.len() - 1
        })
    }

    fn add_affinity_rules(&mut self, rules: &HaRules) {
        for rule in &rules.guests {
            let kind = match rule.kind {
                AffinityKind::Together => PlannerAffinityKind::Together,
                AffinityKind::Apart => PlannerAffinityKind::Apart,
            };
            self.add_affinity_rule(&rule.rule, kind, &rule.guests);
        }
    }

    fn add_affinity_rule(&mut self, name: &str, kind: PlannerAffinityKind, guests: &BTreeSet<GuestId>) {
        let guests = guests.iter().filter_map(|id| self.guest_index(*id)).collect();
        self.placing.rules.push(PlannerAffinityRule { id: name.to_owned(), kind, guests, strict: true });
    }

    /// Builds `timing`, the planner input that forecasts durations, from current readings. `placing`, which chooses
    /// targets, assumes that all memory is sent and no guest writes to it.
    fn build_duration_forecast_input(&mut self, view: &DecisionView) {
        self.timing = self.placing.clone();

        let rates = view.migration_rates();
        let rules = view.ha_rules().for_display();
        let limit = rules.and_then(|rules| rules.datacenter.bwlimit);
        let p = &mut self.timing.params;
        p.stream = rates.stream.value.min(limit.unwrap_or(u64::MAX)) as f64 * MBIT_PER_BYTE;
        p.disk_slower = (rates.stream.value as f64 / rates.disk.value.max(1) as f64).max(1.0);
        let secs = |millis: u64| millis as f64 / 1000.0 + TURN_SECS;
        p.setup = secs(rates.setup_ms.value);
        p.restart = secs(rates.restart_ms.value);
        p.offline = secs(rates.offline_ms.value);
        p.cold = secs(rates.restart_ms.value);

        for (node, name) in self.timing.nodes.iter_mut().zip(&self.nodes) {
            node.nic = rates.network_bytes_per_sec(name, view.rules.packing.configured_network_bytes_per_sec(name))
                as f64
                * MBIT_PER_BYTE;
        }

        for (guest, id) in self.timing.guests.iter_mut().zip(&self.guests) {
            let used = view.cluster().for_display().and_then(|c| c.guests.get(id)).map_or(0, |row| row.memory_used);
            guest.used = used as f64 / MIB as f64;
            guest.dirty = if guest.way == PlannerMoveMethod::Live {
                rates.dirty_bytes_per_sec(*id) as f64 * MBIT_PER_BYTE
            } else {
                0.0
            };
        }

        for guest in &mut self.placing.guests {
            guest.used = guest.memory as f64;
        }
    }

    fn set_planner_options(
        &mut self,
        request: &PlacementRequest,
        running_move_targets: &BTreeMap<GuestId, NodeName>,
        view: &DecisionView,
    ) {
        let pair = |(id, to): (&GuestId, &NodeName)| Some((self.guest_index(*id)?, self.node_index(to)?));
        let waits = |id: &GuestId| !running_move_targets.contains_key(id);
        let ha = request.going.iter().filter(|(id, going)| matches!(going, GuestDeparture::Ha(_)) && waits(id));
        let workers =
            view.ha_rules().if_known("it only affects the expected times").and_then(|rules| rules.datacenter.workers);

        self.options = PlannerOptions {
            effort: SearchEffort::Quick,
            is_network_guessed: are_migration_times_guessed(view),
            canary: request.canary,
            done: request.done.iter().filter_map(|id| self.guest_index(*id)).collect(),
            running: running_move_targets.iter().filter_map(pair).collect(),
            keep: request.earlier_targets.iter().filter(|(id, _)| waits(id)).filter_map(pair).collect(),
            ha_moves: HaMoveModel {
                guests: ha.filter_map(|(id, _)| self.guest_index(*id)).collect(),
                workers: workers.unwrap_or(WORKERS_DEFAULT).max(1) as usize,
                delay: HA_START_DELAY_SECS,
                pause: HA_POLL_SECS / 2.0 - TURN_SECS,
                confirm_secs: HA_CONFIRM_SECS,
            },
        };
    }

    /// Changes N+1 from a requirement that the planner must meet to a preference.
    pub(super) fn prefer_n_plus_one(&mut self) {
        for inst in [&mut self.placing, &mut self.timing] {
            inst.params.n_plus_one = PlannerNPlusOne::Preferred;
        }
    }
}

/// The nodes that can accept guests, and the others with the reason.
fn open_and_closed_nodes(request: &PlacementRequest, view: &DecisionView) -> Result<(NodeRooms, ClosedNodes), Wait> {
    if let Some(leaving) = &request.leaving {
        return free_capacity_of_targets(leaving, view);
    }
    let homes: BTreeSet<&NodeName> = request.homes.values().collect();
    let mut open = NodeRooms::new();
    let mut closed = ClosedNodes::new();
    for name in view.cluster()?.nodes.keys() {
        match if homes.contains(name) {
            return_capacity_or_refusal(name, view)?
        } else {
            Err("it accepts no guests".to_owned())
        } {
            Ok(room) => drop(open.insert(name.clone(), room)),
            Err(why) => drop(closed.insert(name.clone(), why)),
        }
    }
    Ok((open, closed))
}

fn empty_planner_input(request: &PlacementRequest, view: &DecisionView) -> PlannerInstance {
    let packing = &view.rules.packing;
    let slots_in =
        if request.leaving.is_some() { packing.slots_into_target() } else { packing.slots_into_drained_node() };
    PlannerInstance {
        id: "live".to_owned(),
        kind: plan_kind_of_request(request),
        params: PlannerParams {
            cpu_overcommit: packing.vcpus_per_thread(),
            n_plus_one: match (packing.n_plus_one, plan_kind_of_request(request)) {
                (_, PlanKind::Return) | (NPlusOne::Off, _) => PlannerNPlusOne::Off,
                (NPlusOne::Required, _) => PlannerNPlusOne::Required,
                (NPlusOne::Preferred, _) => PlannerNPlusOne::Preferred,
            },
            slots_out: packing.slots_out.max(1) as usize,
            slots_in: slots_in.max(1) as usize,
            max_parallel: None,
            stream: STREAM_DEFAULT as f64 * MBIT_PER_BYTE,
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
