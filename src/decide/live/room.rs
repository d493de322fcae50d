//! What nodes have left at this moment, and whether a guest fits: asked again before every single start, because no plan is as
//! fresh as that. Memory, vCPUs, local storage, closed nodes.
//!
//! Where guests go is not decided here: that is the planner's.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestDetail, HaNodeState, Power, Storage, storage_of};
use pitlane_model::owed::Whereabouts;
use pitlane_model::plan::How;
use pitlane_model::rules::Packing;
use pitlane_model::wait::Wait;

use crate::placement::memory::{self, MemoryDemand, MemoryRoom};
use crate::view::View;

/// Guests on their way to another node, moved by us or others: they count on both sides until they have arrived.
pub fn under_way(view: &View) -> BTreeMap<GuestId, NodeName> {
    let mut all = BTreeMap::new();
    for (id, debt) in view.state.cases.iter().flat_map(|case| &case.owed.guests) {
        match &debt.at {
            Whereabouts::Leaving { to: Some(to), .. } => all.insert(*id, to.clone()),
            Whereabouts::Returning { .. } => all.insert(*id, debt.home.clone()),
            _ => None,
        };
    }
    all.extend(view.begun.iter().map(|(id, (_, to))| (*id, to.clone())));
    if let Ok(ha) = view.ha() {
        let moving = ha.services.iter().filter_map(|(id, s)| Some((*id, s.target.clone()?)));
        all.extend(moving);
    }
    if let Ok(cluster) = view.cluster() {
        all.retain(|id, to| cluster.guests.get(id).is_some_and(|guest| &guest.node != to));
    }
    all
}

/// What one of our guests needs of a node.
#[derive(Clone, Debug)]
pub struct Need {
    pub memory: MemoryDemand,
    pub cpus: u32,
    /// Local storage → bytes.
    pub disks: BTreeMap<String, u64>,
}

/// What `guest` needs when it leaves its node this way.
pub fn need(guest: &Guest, detail: &GuestDetail, how: How, packing: &Packing) -> Need {
    need_with(demand(guest, packing), guest, detail, how)
}

/// The same when it goes back.
pub fn need_at_home(guest: &Guest, detail: &GuestDetail, how: How, packing: &Packing) -> Need {
    need_with(MemoryDemand::of_return(guest, packing), guest, detail, how)
}

fn need_with(memory: MemoryDemand, guest: &Guest, detail: &GuestDetail, how: How) -> Need {
    let (memory, cpus) = if how == How::Offline { Default::default() } else { (memory, guest.cpus) };
    Need { memory, cpus, disks: disks(detail) }
}

/// Local storage → bytes that a move copies to one of that name. Where a replica lies its room is taken already.
pub fn disks(detail: &GuestDetail) -> BTreeMap<String, u64> {
    let mut disks = BTreeMap::new();
    for (volume, bytes) in detail.to_copy() {
        let storage = storage_of(volume).to_owned();
        *disks.entry(storage).or_insert(0) += bytes;
    }
    disks
}

/// What a node has left.
#[derive(Clone, Debug)]
pub struct Room {
    pub memory: MemoryRoom,
    /// Hundredths of a vCPU that its guests may have in all, and that are left of them.
    pub cpus_max: i128,
    pub cpus: i128,
    pub storages: BTreeMap<String, Storage>,
}

/// Nodes that can take guests, with what they have left.
pub type Rooms = BTreeMap<NodeName, Room>;
/// Nodes that cannot, with the reason.
pub type Closed = BTreeMap<NodeName, String>;

/// Memory that a running guest takes of a node to which it moves.
pub fn demand(guest: &Guest, packing: &Packing) -> MemoryDemand {
    MemoryDemand::of_arrival(guest.kind, guest.memory, guest.memory_used, packing)
}

/// Nodes that can take guests from `leaving`, with what they have left now; and those that cannot, with the reason.
/// Guests on their way to a node count there already, fully.
pub fn rooms(leaving: &NodeName, view: &View) -> Result<(Rooms, Closed), Wait> {
    let mut rooms = Rooms::new();
    let mut closed = Closed::new();
    let taken_by_others = view.held_by_others(leaving);
    let residents = residents(view)?;
    for node in view.cluster()?.nodes.keys().filter(|node| *node != leaving) {
        match if taken_by_others.contains(node) {
            Err("in maintenance".to_owned())
        } else {
            left(node, residents.get(node), view)?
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

/// What a node has left for guests that come home, or why it takes none. It takes back what it ran before, even if it was
/// overbooked then; only memory that is really in use can keep a guest out.
pub fn room_at_home(node: &NodeName, view: &View) -> Result<Result<Room, String>, Wait> {
    let mut room = match left(node, residents(view)?.get(node), view)? {
        Ok(room) => room,
        closed => return Ok(closed),
    };
    let guests = &view.cluster()?.guests;
    let debts =
        view.state.cases.iter().flat_map(|case| &case.owed.guests).filter(|(_, debt)| &debt.home == node);
    let own = debts.filter_map(|(id, _)| guests.get(id)).filter(|guest| guest.power != Power::Stopped);
    let (mut memory, mut cpus) = (0_u64, 0);
    for guest in own {
        // The planner rounds each guest up to whole MiB.
        memory = memory.saturating_add(demand(guest, &view.rules.packing).by_size.next_multiple_of(1 << 20));
        cpus += i128::from(guest.cpus) * 100;
    }
    room.memory.allow_at_least(memory);
    let more_cpus = (cpus - room.cpus_max).max(0);
    (room.cpus_max, room.cpus) = (room.cpus_max + more_cpus, room.cpus + more_cpus);
    Ok(Ok(room))
}

fn left(node: &NodeName, residents: Option<&Residents>, view: &View) -> Result<Result<Room, String>, Wait> {
    let (cluster, ha) = (view.cluster()?, view.ha()?);
    let packing = &view.rules.packing;
    let Some(row) = cluster.nodes.get(node) else { return Ok(Err("no member".to_owned())) };
    if !row.online {
        return Ok(Err("offline".to_owned()));
    }
    if ha.maintenance_requested(node) {
        return Ok(Err("in maintenance".to_owned()));
    }
    if ha.nodes.get(node).is_some_and(|n| n.state != HaNodeState::Online) {
        return Ok(Err("not online for HA".to_owned()));
    }
    let Some(capacity) = row.capacity else { return Ok(Err("its size is not known".to_owned())) };
    let cpus = (f64::from(capacity.cores) * packing.cpu_overcommit * 100.0) as i128;
    let memory = MemoryRoom::new(capacity, view.seen.memory_use.get(node), packing);
    let mut room = Room { memory, cpus_max: cpus, cpus, storages: row.storages.clone() };
    for (id, guest) in residents.into_iter().flatten().copied() {
        if guest.memory == 0 && guest.power != Power::Stopped && !guest.template {
            return Ok(Err(format!("the size of guest {id} there is not known")));
        }
        if guest.power != Power::Stopped {
            room.cpus -= i128::from(guest.cpus) * 100;
            count_memory(&mut room.memory, node, id, guest, view);
        }
        if &guest.node != node
            && let Ok(detail) = view.guest(id)
        {
            room.promise_disks(&disks(detail));
        }
    }
    Ok(Ok(room))
}

/// A guest that a drain brings here may still grow to what its plan allowed for, as a restarted container does.
fn count_memory(room: &mut MemoryRoom, node: &NodeName, id: GuestId, guest: &Guest, view: &View) {
    let packing = &view.rules.packing;
    let debt = view.state.cases.iter().find_map(|case| case.owed.guests.get(&id));
    let (is_here, is_visitor) = (&guest.node == node, debt.map(|debt| &debt.home != node));
    match (is_here, is_visitor) {
        (true, Some(true)) => {
            let planned = demand(guest, packing);
            room.take(MemoryDemand { by_use: planned.by_use.saturating_sub(guest.memory_used), ..planned });
        }
        (true, _) => room.count_resident(memory::share(guest.kind, guest.memory, packing)),
        (false, Some(false)) => room.take(MemoryDemand::of_return(guest, packing)),
        (false, _) => room.take(demand(guest, packing)),
    }
}

type Residents<'a> = Vec<(GuestId, &'a Guest)>;

/// Node → guests that are there, and guests that are moving there. Once for all nodes: a large cluster has many of both.
fn residents<'a>(view: &View<'a>) -> Result<BTreeMap<NodeName, Residents<'a>>, Wait> {
    let cluster = view.cluster()?;
    let mut all: BTreeMap<NodeName, Residents> = BTreeMap::new();
    let mut add = |node: &NodeName, id: GuestId, guest: &'a Guest| match all.get_mut(node) {
        Some(there) => there.push((id, guest)),
        None => drop(all.insert(node.clone(), vec![(id, guest)])),
    };
    for (id, guest) in &cluster.guests {
        add(&guest.node, *id, guest);
    }
    for (id, to) in under_way(view) {
        if let Some(guest) = cluster.guests.get(&id) {
            add(&to, id, guest);
        }
    }
    Ok(all)
}

impl Room {
    /// Why it has no room for `need`, if so.
    pub fn refuses(&self, need: &Need) -> Option<String> {
        // A stopped guest needs no memory and no vCPUs, however full the node is.
        let runs = need.memory.by_size > 0;
        if let Some(short) = self.memory.shortfall(need.memory).filter(|_| runs) {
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

    /// Counts `need` in.
    pub fn promise(&mut self, need: &Need) {
        self.memory.take(need.memory);
        self.cpus -= i128::from(need.cpus) * 100;
        self.promise_disks(&need.disks);
    }

    fn promise_disks(&mut self, disks: &BTreeMap<String, u64>) {
        for (storage, bytes) in disks {
            if let Some(Storage { free: Some(free), .. }) = self.storages.get_mut(storage) {
                *free = free.saturating_sub(*bytes);
            }
        }
    }
}
