//! The nodes' current free capacity (memory, vCPUs, local storage), and whether a guest fits. This is checked again
//! before every move starts, because the plan may be out of date.
//!
//! Where guests go is decided by the planner, not here.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail, HaNodeState, PowerState, StorageStatus, storage_name_of_volume};
use pitlane_model::owed::GuestLocation;
use pitlane_model::plan::MoveMethod;
use pitlane_model::recovery::GuestRecoveryInfo;
use pitlane_model::rules::PackingRules;
use pitlane_model::wait::Wait;

use crate::gate::target_in_service::why_node_is_out_of_service;
use crate::placement::memory::{self, MemoryDemand, MemoryRoom};
use crate::view::DecisionView;

/// The targets of guests that are moving, whoever moves them. They count on both nodes until they have arrived.
pub(crate) fn targets_of_moving_guests(view: &DecisionView) -> BTreeMap<GuestId, NodeName> {
    let mut all = BTreeMap::new();
    for (id, debt) in view.state.cases.iter().flat_map(|case| &case.owed.guests) {
        match &debt.at {
            GuestLocation::Leaving { to: Some(to), .. } => all.insert(*id, to.clone()),
            GuestLocation::Returning { .. } => all.insert(*id, debt.home.clone()),
            _ => None,
        };
    }
    all.extend(view.new_moves.iter().map(|(id, (_, to))| (*id, to.clone())));
    if let Ok(ha) = view.ha_status() {
        let moving = ha.services.iter().filter_map(|(id, s)| Some((*id, s.target.clone()?)));
        all.extend(moving);
    }
    if let Ok(cluster) = view.cluster() {
        all.retain(|id, to| cluster.guests.get(id).is_some_and(|guest| &guest.node != to));
    }
    all
}

/// The resources that a guest needs on its target.
#[derive(Clone, Debug)]
pub(crate) struct ResourceNeed {
    pub memory: MemoryDemand,
    pub cpus: u32,
    /// Bytes needed on each local storage.
    pub disks: BTreeMap<String, u64>,
}

/// What `guest` needs on its target when it leaves by this method.
pub(crate) fn resources_needed_on_target(
    guest: &Guest,
    detail: &GuestDetail,
    method: MoveMethod,
    packing: &PackingRules,
) -> ResourceNeed {
    resources_needed_with_memory(arrival_memory_demand(guest, packing), guest, detail, method)
}

/// What `guest` needs on its home node when it returns.
pub(crate) fn resources_needed_at_home(
    guest: &Guest,
    detail: &GuestDetail,
    method: MoveMethod,
    packing: &PackingRules,
) -> ResourceNeed {
    resources_needed_with_memory(MemoryDemand::for_return(guest, packing), guest, detail, method)
}

fn resources_needed_with_memory(
    memory: MemoryDemand,
    guest: &Guest,
    detail: &GuestDetail,
    method: MoveMethod,
) -> ResourceNeed {
    let (memory, cpus) = if method == MoveMethod::Offline { Default::default() } else { (memory, guest.cpus) };
    ResourceNeed { memory, cpus, disks: disk_bytes_by_storage(detail) }
}

/// The bytes that a move copies to each local storage. A replica already occupies its space, and is not counted.
pub(crate) fn disk_bytes_by_storage(detail: &GuestDetail) -> BTreeMap<String, u64> {
    let mut disks = BTreeMap::new();
    for (volume, bytes) in detail.volumes_to_copy_with_bytes() {
        let storage = storage_name_of_volume(volume).to_owned();
        *disks.entry(storage).or_insert(0) += bytes;
    }
    disks
}

/// A node's free capacity.
#[derive(Clone, Debug)]
pub(crate) struct NodeRoom {
    pub memory: MemoryRoom,
    /// The node's vCPU limit, in hundredths of a vCPU. `cpus` is what is left of it.
    pub cpus_max: i128,
    pub cpus: i128,
    pub storages: BTreeMap<String, StorageStatus>,
}

/// The nodes that can accept guests, with their free capacity.
pub(crate) type NodeRooms = BTreeMap<NodeName, NodeRoom>;
/// The nodes that cannot accept guests, with the reason.
pub(crate) type ClosedNodes = BTreeMap<NodeName, String>;

/// The memory that a running guest takes on the node that it moves to.
pub(crate) fn arrival_memory_demand(guest: &Guest, packing: &PackingRules) -> MemoryDemand {
    MemoryDemand::for_arrival(guest.kind, guest.memory, guest.memory_used, packing)
}

/// The nodes that can accept guests from `leaving`, with their free capacity, and those that cannot, with the reason.
/// Guests that are moving to a node already count there in full.
pub(crate) fn free_capacity_of_targets(
    leaving_node: &NodeName,
    view: &DecisionView,
) -> Result<(NodeRooms, ClosedNodes), Wait> {
    let mut rooms = NodeRooms::new();
    let mut closed = ClosedNodes::new();
    let taken_by_others = view.nodes_held_by_other_cases(leaving_node);
    let residents = guests_by_node(view)?;
    for node in view.cluster()?.nodes.keys().filter(|node| *node != leaving_node) {
        match if taken_by_others.contains(node) {
            Err("in maintenance".to_owned())
        } else {
            free_capacity_or_refusal(node, residents.get(node), view)?
        } {
            Ok(room) => {
                rooms.insert(node.clone(), room);
            }
            Err(why) => {
                closed.insert(node.clone(), why);
            }
        }
    }
    Ok((rooms, closed))
}

/// A node's free capacity for returning guests, or why it accepts none. It takes back what it ran before, even if it
/// was overcommitted then; only memory that is really in use can keep a guest out.
pub(crate) fn return_capacity_or_refusal(
    node: &NodeName,
    view: &DecisionView,
) -> Result<Result<NodeRoom, String>, Wait> {
    let mut room = match free_capacity_or_refusal(node, guests_by_node(view)?.get(node), view)? {
        Ok(room) => room,
        closed => return Ok(closed),
    };
    let guests = &view.cluster()?.guests;
    let debts = view.state.cases.iter().flat_map(|case| &case.owed.guests).filter(|(_, debt)| &debt.home == node);
    let own = debts.filter_map(|(id, _)| guests.get(id)).filter(|guest| guest.power != PowerState::Stopped);
    let mut memory = 0_u64;
    let mut cpus = 0;
    for guest in own {
        // The planner rounds each guest up to whole MiB.
        memory =
            memory.saturating_add(arrival_memory_demand(guest, &view.rules.packing).by_size.next_multiple_of(1 << 20));
        cpus += i128::from(guest.cpus) * 100;
    }
    room.memory.raise_size_limit_to(memory);
    let more_cpus = (cpus - room.cpus_max).max(0);
    room.cpus_max += more_cpus;
    room.cpus += more_cpus;
    Ok(Ok(room))
}

fn free_capacity_or_refusal(
    node: &NodeName,
    residents: Option<&NodeGuests>,
    view: &DecisionView,
) -> Result<Result<NodeRoom, String>, Wait> {
    if crate::recovery::ensure_rebooted_since_takeover(node, view).is_err() {
        return Ok(Err("not known to have rebooted since its guests were recovered".to_owned()));
    }
    let cluster = view.cluster()?;
    let ha = view.ha_status()?;
    let packing = &view.rules.packing;
    let Some(row) = cluster.nodes.get(node) else { return Ok(Err("not a cluster node".to_owned())) };
    if let Some(why) = why_node_is_out_of_service(node, view)? {
        return Ok(Err(why.to_owned()));
    }
    if ha.nodes.get(node).is_some_and(|n| n.state != HaNodeState::Online) {
        return Ok(Err("not online for HA".to_owned()));
    }
    let Some(capacity) = row.capacity else { return Ok(Err("its size is not known".to_owned())) };
    let cpus = (f64::from(capacity.cores) * packing.cpu_overcommit * 100.0) as i128;
    let memory = MemoryRoom::new(capacity, view.seen.memory_use.get(node), packing);
    let mut room = NodeRoom { memory, cpus_max: cpus, cpus, storages: row.storages.clone() };
    for (id, guest) in residents.into_iter().flatten().copied() {
        if guest.memory == 0 && guest.power != PowerState::Stopped && !guest.template {
            return Ok(Err(format!("the size of guest {id} there is not known")));
        }
        if guest.power != PowerState::Stopped {
            room.cpus -= i128::from(guest.cpus) * 100;
            deduct_guest_memory(&mut room.memory, node, id, guest, view);
        }
        if &guest.node != node
            && let Ok(detail) = view.guest_detail(id)
        {
            room.reserve_disk_space(&disk_bytes_by_storage(detail));
        }
    }
    for guest in guests_coming_from_outages(node, view) {
        if cluster.guests.get(&guest.guest).is_none_or(|row| &row.node != node || row.power == PowerState::Stopped) {
            room.memory.reserve_memory(MemoryDemand::for_arrival(guest.kind, guest.memory, 0, packing));
        }
    }
    Ok(Ok(room))
}

/// The guests that an approved recovery or a failback is about to start on the node.
fn guests_coming_from_outages<'a>(node: &NodeName, view: &DecisionView<'a>) -> Vec<&'a GuestRecoveryInfo> {
    let mut coming = Vec::new();
    for outage in &view.state.outages {
        let returning = outage.failback.current.as_ref().map(|migration| migration.job.guest);
        for restore in outage.lines.iter().filter(|restore| restore.recovery_info.runs) {
            let approved_target = restore.execution.approved.as_ref().and_then(|plan| plan.target.as_ref());
            let is_recovered_here = restore.progress.is_open() && approved_target == Some(node);
            let returns_here = &outage.node == node && returning == Some(restore.recovery_info.guest);
            if is_recovered_here || returns_here {
                coming.push(&restore.recovery_info);
            }
        }
    }
    coming
}

/// Deducts a guest's memory. A guest that a drain brings here may still grow to its planned size, as a restarted
/// container does.
fn deduct_guest_memory(room: &mut MemoryRoom, node: &NodeName, id: GuestId, guest: &Guest, view: &DecisionView) {
    let packing = &view.rules.packing;
    let debt = view.state.cases.iter().find_map(|case| case.owed.guests.get(&id));
    let is_here = &guest.node == node;
    let is_visitor = debt.map(|debt| &debt.home != node);
    match (is_here, is_visitor) {
        (true, Some(true)) => {
            let planned = arrival_memory_demand(guest, packing);
            room.reserve_memory(MemoryDemand { by_use: planned.by_use.saturating_sub(guest.memory_used), ..planned });
        }
        (true, _) => {
            room.deduct_resident_guest(memory::bytes_counted_against_memory_limit(guest.kind, guest.memory, packing))
        }
        (false, Some(false)) => room.reserve_memory(MemoryDemand::for_return(guest, packing)),
        (false, _) => room.reserve_memory(arrival_memory_demand(guest, packing)),
    }
}

type NodeGuests<'a> = Vec<(GuestId, &'a Guest)>;

/// For each node, the guests that are on it or moving to it. Computed once for all nodes, because a large cluster has
/// many nodes and guests.
fn guests_by_node<'a>(view: &DecisionView<'a>) -> Result<BTreeMap<NodeName, NodeGuests<'a>>, Wait> {
    let cluster = view.cluster()?;
    let mut all: BTreeMap<NodeName, NodeGuests> = BTreeMap::new();
    let mut add = |node: &NodeName, id: GuestId, guest: &'a Guest| match all.get_mut(node) {
        Some(there) => there.push((id, guest)),
        None => drop(all.insert(node.clone(), vec![(id, guest)])),
    };
    for (id, guest) in &cluster.guests {
        add(&guest.node, *id, guest);
    }
    for (id, to) in targets_of_moving_guests(view) {
        if let Some(guest) = cluster.guests.get(&id) {
            add(&to, id, guest);
        }
    }
    Ok(all)
}

impl NodeRoom {
    /// Why the node has no room for `need`; `None` if it fits.
    pub(crate) fn refusal_reason(&self, need: &ResourceNeed) -> Option<String> {
        // A stopped guest needs no memory and no vCPUs, however full the node is.
        let runs = need.memory.by_size > 0;
        if let Some(short) = self.memory.missing_bytes(need.memory).filter(|_| runs) {
            return Some(self.memory.describe_shortfall(short.div_ceil(1 << 20).into()));
        }
        if runs && i128::from(need.cpus) * 100 > self.cpus {
            return Some("vCPUs".to_owned());
        }
        for (storage, bytes) in &need.disks {
            match self.storages.get(storage).and_then(|s| s.free) {
                None => return Some(format!("it does not have storage {storage}")),
                Some(free) if free < *bytes => return Some(format!("storage {storage} is too full")),
                Some(_) => {}
            }
        }
        None
    }

    pub(crate) fn reserve_capacity(&mut self, need: &ResourceNeed) {
        self.memory.reserve_memory(need.memory);
        self.cpus -= i128::from(need.cpus) * 100;
        self.reserve_disk_space(&need.disks);
    }

    fn reserve_disk_space(&mut self, bytes_by_storage: &BTreeMap<String, u64>) {
        for (storage, bytes) in bytes_by_storage {
            if let Some(StorageStatus { free: Some(free), .. }) = self.storages.get_mut(storage) {
                *free = free.saturating_sub(*bytes);
            }
        }
    }
}
