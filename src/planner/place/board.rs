//! The state that placement works on: units (guests that move together), where each unit is, and an undo log.

use std::collections::{BTreeMap, BTreeSet};

use super::super::instance::{
    GuestIndex, NodeIndex, PlanKind, PlannerInstance, PlannerMoveMethod, PlannerNodeRole, transfer_rate_minus_dirtying,
};
use super::super::load::{AffinityIndex, ClusterLoad, NOWHERE};
use super::super::options::PlannerOptions;

/// Index into [`PlacementBoard::units`].
pub(crate) type UnitIndex = usize;

/// Guests that must move together; usually a single guest.
#[derive(Clone, Debug)]
pub(crate) struct PlacementUnit {
    pub guests: Vec<GuestIndex>,
    pub home: NodeIndex,
    /// The memory of the unit's running guests in MiB. `cpus` is in thousandths of a vCPU.
    pub memory: i64,
    pub cpus: i64,
    /// If `false`, the unit would move only to make room.
    pub must_move: bool,
    /// The nodes that could accept the unit if they were empty, in ascending order.
    pub targets: Vec<NodeIndex>,
    /// The possible targets that the unit prefers.
    pub prefer: Vec<NodeIndex>,
    /// Mbit to send.
    pub bits: f64,
    /// The highest rate at which one of its guests rewrites memory, in Mbit/s.
    pub dirty: f64,
    /// Whether the unit is already moving, so that its target cannot be changed.
    pub pinned: bool,
}

#[derive(Clone, Debug)]
pub(crate) struct PlacementBoard<'a> {
    pub inst: &'a PlannerInstance,
    pub ties: &'a AffinityIndex,
    pub load: ClusterLoad<'a>,
    /// The units that have to move come first. Others are added as they are needed.
    pub units: Vec<PlacementUnit>,
    /// Each unit's node, or `NOWHERE` if it is unassigned.
    pub at: Vec<NodeIndex>,
    /// How many units have to move.
    pub to_move: usize,
    /// The memory that must stay free on each node, in MiB.
    pub reserved: Vec<i64>,
    /// The Mbit that each node is planned to receive.
    pub inbound: Vec<f64>,
    /// The lower bound for the plan's duration, in seconds.
    pub bound: f64,
    /// How many more times the current search may check whether guests fit on a node. The search ends when this runs
    /// out, so it stops at the same point on every machine.
    pub fuel: i64,
    /// Guests that are on each node at the beginning.
    residents: Vec<Vec<GuestIndex>>,
    /// Guests that an earlier plan has moved. They are not moved again to make room.
    settled: BTreeSet<GuestIndex>,
    /// The targets of guests that are already moving.
    running: BTreeMap<GuestIndex, NodeIndex>,
    unit_of: Vec<u32>,
    trail: Vec<(UnitIndex, NodeIndex)>,
}

/// A point in a board's undo log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BoardCheckpoint(usize);

const NO_UNIT: u32 = u32::MAX;
/// A guest's arrival at its target does not count as late if it happens within this share of the plan's shortest
/// possible duration.
const EARLY_ARRIVAL_SHARE: f64 = 0.9;

impl<'a> PlacementBoard<'a> {
    /// The cluster's current state, with the units that have to move unassigned.
    pub(crate) fn new(
        inst: &'a PlannerInstance,
        ties: &'a AffinityIndex,
        lower_bound_secs: f64,
        options: &PlannerOptions,
    ) -> Self {
        let mut residents = vec![Vec::new(); inst.nodes.len()];
        for (at, guest) in inst.guests.iter().enumerate() {
            residents[guest.node].push(at);
        }
        let mut board = Self {
            inst,
            ties,
            load: ClusterLoad::from_instance(inst),
            units: Vec::new(),
            at: Vec::new(),
            to_move: 0,
            reserved: vec![0; inst.nodes.len()],
            inbound: vec![0.0; inst.nodes.len()],
            bound: lower_bound_secs,
            fuel: i64::MAX,
            residents,
            settled: options.done.iter().copied().collect(),
            running: options.running.iter().copied().collect(),
            unit_of: vec![NO_UNIT; inst.guests.len()],
            trail: Vec::new(),
        };
        for guest in inst.guests_to_move() {
            let under_way = board.running.contains_key(&guest);
            if board.unit_of[guest] == NO_UNIT && !under_way && board.is_movable(guest) {
                let unit = board.create_unit(guest);
                board.unassign_unit(unit);
            }
        }
        // Guests that must stay together with a moving guest follow it, because a running move is not reversed.
        for guest in options.running.iter().flat_map(|(guest, _)| ties.guests_kept_together_with(inst, *guest)) {
            let under_way = board.running.contains_key(&guest);
            if board.unit_of[guest] == NO_UNIT && !under_way && board.is_movable(guest) {
                let unit = board.create_unit(guest);
                board.unassign_unit(unit);
            }
        }
        board.to_move = board.units.len();
        for (guest, to) in &options.running {
            let unit = board.create_unit(*guest);
            board.set_unit_node(unit, *to);
        }
        board.trail.clear();
        board
    }

    /// Whether the guest can move, together with all guests that must stay with it. A partner that will be shut down
    /// does not prevent the move.
    fn is_movable(&self, guest: GuestIndex) -> bool {
        let inst = self.inst;
        // Guests are shut down only on a node that is being emptied.
        let stops = |at: GuestIndex| {
            let same_node = inst.guests[at].node == inst.guests[guest].node;
            inst.guests[at].may_stop && inst.kind == PlanKind::Drain && inst.must_move(at) && same_node
        };
        let settled = |g: &GuestIndex| self.settled.contains(g) && !inst.must_move(*g);
        inst.guests[guest].way != PlannerMoveMethod::No
            && self
                .ties
                .guests_kept_together_with(inst, guest)
                .iter()
                .all(|other| (inst.guests[*other].way != PlannerMoveMethod::No || stops(*other)) && !settled(other))
    }

    fn create_unit(&mut self, guest: GuestIndex) -> UnitIndex {
        let inst = self.inst;
        let mut guests = self.ties.guests_kept_together_with(inst, guest);
        guests.retain(|g| inst.guests[*g].way != PlannerMoveMethod::No);
        // A guest that is already moving forms its own placement unit, and the rest of its group goes to the same node.
        let pinned = self.running.contains_key(&guest);
        let with = guests.iter().find_map(|g| self.running.get(g)).copied();
        guests.retain(|g| if pinned { *g == guest } else { !self.running.contains_key(g) });
        let must_move = guests.iter().any(|g| inst.must_move(*g)) || with.is_some();
        let homeward = |g: &GuestIndex, node: &NodeIndex| {
            inst.kind == PlanKind::Drain || !inst.must_move(*g) || inst.guests[*g].home == Some(*node)
        };
        let targets: Vec<NodeIndex> = (0..inst.nodes.len())
            .filter(|node| *node != inst.guests[guest].node)
            .filter(|node| inst.nodes[*node].role == PlannerNodeRole::Open && with.is_none_or(|with| with == *node))
            .filter(|node| {
                guests.iter().all(|g| self.load.refusal_reason_even_if_empty(*g, *node).is_none() && homeward(g, node))
            })
            .collect();
        let mut prefer = self.ties.nodes_of_separated_affinity_partners(inst, &guests);
        if prefer.is_empty() {
            prefer = guests.iter().flat_map(|g| inst.guests[*g].prefer.iter().copied()).collect();
        }
        prefer.retain(|node| targets.binary_search(node).is_ok());
        prefer.sort_unstable();
        prefer.dedup();
        let works: Vec<_> = guests.iter().map(|g| inst.move_cost(&inst.guests[*g])).collect();
        let running = || guests.iter().map(|g| &inst.guests[*g]).filter(|g| g.running);
        let at = self.units.len();
        let service = PlacementUnit {
            home: inst.guests[guest].node,
            memory: running().map(|g| g.memory).sum(),
            cpus: running().map(|g| i64::from(g.cpus) * 1000).sum(),
            must_move,
            targets,
            prefer,
            bits: works.iter().map(|work| work.disk + work.memory).sum(),
            dirty: works.iter().map(|work| work.dirty).fold(0.0, f64::max),
            pinned,
            guests,
        };
        for g in &service.guests {
            self.unit_of[*g] = at as u32;
        }
        self.at.push(service.home);
        self.units.push(service);
        at
    }

    /// Whether `node` accepts this group of guests under the current load. Each call uses up one fit check of the
    /// search's budget (`fuel`).
    pub(crate) fn fits_on(&mut self, unit: UnitIndex, node: NodeIndex) -> bool {
        self.fuel -= 1;
        let u = &self.units[unit];
        if self.load.memory[node] - self.reserved[node] < u.memory && u.memory > 0 {
            return false;
        }
        if (self.load.cpus[node] < u.cpus && u.cpus > 0) || u.targets.binary_search(&node).is_err() {
            return false;
        }
        if let [guest] = u.guests[..] {
            return self.load.refusal_reason(self.ties, guest, node).is_none();
        }
        let guests = u.guests.clone();
        let was = self.at[unit];
        self.set_unit_node(unit, NOWHERE);
        let mut put = 0;
        for guest in &guests {
            if self.load.refusal_reason(self.ties, *guest, node).is_some() {
                break;
            }
            self.load.assign_guest(*guest, node);
            put += 1;
        }
        for guest in &guests[..put] {
            self.load.unassign_guest(*guest);
        }
        self.set_unit_node(unit, was);
        put == guests.len()
    }

    /// Assigns a group of guests to `node`, wherever it was, and records the change in the undo log.
    pub(crate) fn assign_unit(&mut self, unit: UnitIndex, node: NodeIndex) {
        self.trail.push((unit, self.at[unit]));
        self.set_unit_node(unit, node);
    }

    pub(crate) fn unassign_unit(&mut self, unit: UnitIndex) {
        self.trail.push((unit, self.at[unit]));
        self.set_unit_node(unit, NOWHERE);
    }

    fn set_unit_node(&mut self, unit: UnitIndex, node: NodeIndex) {
        let was = self.at[unit];
        let u = &self.units[unit];
        if was != NOWHERE {
            if was != u.home {
                self.inbound[was] -= u.bits;
            }
            for guest in &u.guests {
                self.load.unassign_guest(*guest);
            }
        }
        if node != NOWHERE {
            if node != u.home {
                self.inbound[node] += u.bits;
            }
            for guest in &u.guests {
                self.load.assign_guest(*guest, node);
            }
        }
        self.at[unit] = node;
    }

    pub(crate) fn create_checkpoint(&self) -> BoardCheckpoint {
        BoardCheckpoint(self.trail.len())
    }

    pub(crate) fn roll_back_to(&mut self, mark: BoardCheckpoint) {
        while self.trail.len() > mark.0 {
            if let Some((unit, node)) = self.trail.pop() {
                self.set_unit_node(unit, node);
            }
        }
    }

    /// Returns the groups of guests that have to move and have no target yet.
    pub(crate) fn unplaced_units(&self) -> Vec<UnitIndex> {
        (0..self.to_move).filter(|unit| self.at[*unit] == NOWHERE).collect()
    }

    pub(crate) fn unplaced_guest_count(&self) -> usize {
        self.unplaced_units().iter().map(|unit| self.units[*unit].guests.len()).sum()
    }

    /// Returns the groups of guests that have to move and are assigned to `node`.
    pub(crate) fn units_placed_on(&self, node: NodeIndex) -> Vec<UnitIndex> {
        (0..self.to_move).filter(|unit| self.at[*unit] == node).collect()
    }

    /// Returns the groups of guests on `node` that could move to make room. Their placement units are created on first
    /// use.
    pub(crate) fn movable_resident_units(&mut self, node: NodeIndex) -> Vec<UnitIndex> {
        let mut units: Vec<UnitIndex> = Vec::new();
        for i in 0..self.residents[node].len() {
            let guest = self.residents[node][i];
            if self.inst.must_move(guest) || !self.inst.guests[guest].running || !self.is_movable(guest) {
                continue;
            }
            let unit = match self.unit_of[guest] {
                NO_UNIT => self.create_unit(guest),
                made => made as usize,
            };
            if self.at[unit] == node && !self.units[unit].must_move && !units.contains(&unit) {
                units.push(unit);
            }
        }
        // Include guests that were moved here to make room on another node.
        let came = (self.to_move..self.units.len())
            .filter(|u| self.at[*u] == node && self.units[*u].home != node && !self.units[*u].pinned);
        units.extend(came.collect::<Vec<_>>());
        units
    }

    /// Returns the guest's placement unit, which is created on first use. Returns `None` if the guest cannot move.
    pub(crate) fn unit_of_guest(&mut self, guest: GuestIndex) -> Option<UnitIndex> {
        match self.unit_of[guest] {
            NO_UNIT if self.is_movable(guest) => Some(self.create_unit(guest)),
            NO_UNIT => None,
            made => Some(made as usize).filter(|unit| !self.units[*unit].pinned),
        }
    }

    /// Returns the node's memory use with `extra_mib` added, where 1 is full.
    pub(crate) fn memory_fill_ratio(&self, node: NodeIndex, extra_mib: i64) -> f64 {
        let all = self.inst.nodes[node].memory.max(1);
        (all - self.load.memory[node] + extra_mib) as f64 / all as f64
    }

    /// Estimates when `unit` and all other guests planned for `node` would have arrived there. The result is a share of
    /// the plan's shortest possible duration, or 0 if they arrive early enough not to delay the plan.
    pub(crate) fn arrival_lateness_ratio(&self, unit: UnitIndex, node: NodeIndex) -> f64 {
        let u = &self.units[unit];
        if u.bits == 0.0 || self.bound <= 0.0 {
            return 0.0;
        }
        let nic = self.inst.nodes[node].nic;
        let rate = nic.min(self.inst.params.stream);
        let there = if self.at[unit] == node { 0.0 } else { u.bits };
        let late =
            ((self.inbound[node] + there) / nic).max(u.bits / transfer_rate_minus_dirtying(rate, u.dirty)) / self.bound;
        if late <= EARLY_ARRIVAL_SHARE { 0.0 } else { late }
    }

    /// Returns the shortest time that moving this group of guests can take, in seconds.
    pub(crate) fn min_move_secs(&self, unit: UnitIndex) -> f64 {
        let u = &self.units[unit];
        u.bits / transfer_rate_minus_dirtying(self.inst.params.stream.min(self.inst.nodes[u.home].nic), u.dirty)
    }

    /// Restores `assignments`, which were copied from this board, and clears the undo log.
    pub(crate) fn restore_assignments(&mut self, assignments: &[NodeIndex]) {
        for unit in 0..self.units.len() {
            let to = assignments.get(unit).copied().unwrap_or(self.units[unit].home);
            if self.at[unit] != to {
                self.set_unit_node(unit, NOWHERE);
            }
        }
        for unit in 0..self.units.len() {
            let to = assignments.get(unit).copied().unwrap_or(self.units[unit].home);
            if self.at[unit] != to {
                self.set_unit_node(unit, to);
            }
        }
        self.trail.clear();
    }
}
