//! The order in which our guests go home, and whether one may go now: the planner's return, made once and kept, and what
//! every home has left at this moment.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::note::Noted;
use pitlane_model::observed::Guest;
use pitlane_model::owed::{GuestDebt, Whereabouts};
use pitlane_model::plan::{How, Move};
use pitlane_model::step::Action;
use pitlane_model::wait::Wait;

use super::alike;
use super::cycle::Blocked;
use super::guest::{known_to_be_there, set, stays};
use super::slots::Slots;
use crate::live::{self, Departure, Need, PlacementRequest, Room, room_at_home};
use crate::turn::Turn;
use crate::way;

pub const KEPT_OUT: &str = "a person keeps its node in HA maintenance";

pub struct WayHome {
    moves: Vec<Move>,
    /// Home → what it has left, or why it takes no guests.
    pub rooms: BTreeMap<NodeName, Result<Room, String>>,
    /// Cannot go now for a reason of their own: no other guest waits for them.
    pub not_ready: BTreeSet<GuestId>,
    /// There is no room for these until others have left: who that is.
    pub blocked: Blocked,
    /// Of this case alone.
    pub slots: Slots,
}

impl WayHome {
    /// # Errors
    /// Something needed cannot be seen.
    pub fn of(turn: &mut Turn) -> Result<Self, Wait> {
        let homes: BTreeSet<NodeName> = turn.case.owed.away().map(|(_, debt)| debt.home.clone()).collect();
        let (view, mut rooms) = (turn.with_moves(), BTreeMap::new());
        for home in homes {
            let in_maintenance = turn.view.held_by_others(&turn.case.node).contains(&home);
            let left = if in_maintenance {
                Err("it is in maintenance".to_owned())
            } else {
                room_at_home(&home, &view)?
            };
            rooms.insert(home, left);
        }
        let moves = plan(turn, &rooms)?;
        let mut slots = Slots::default();
        for (_, debt) in turn.case.owed.away().filter(|(_, debt)| !debt.ha) {
            if let Whereabouts::Returning { from, .. } = &debt.at {
                slots.begin(from, &debt.home);
            }
        }
        Ok(Self { moves, rooms, not_ready: BTreeSet::new(), blocked: Blocked::new(), slots })
    }

    /// The place in the plan's order; guests that are not in it come last.
    pub fn place(&self, id: GuestId) -> usize {
        self.moves.iter().position(|m| m.guest == id).unwrap_or(usize::MAX)
    }

    /// A guest whose move has to end before this one begins is under way, or about to go. While nothing is under way, no guest
    /// has to wait.
    pub fn waits(&self, turn: &Turn, id: GuestId) -> bool {
        let Some(planned) = self.moves.iter().find(|m| m.guest == id).filter(|_| !self.slots.idle()) else {
            return false;
        };
        planned.after.iter().any(|other| match turn.case.owed.guests.get(other).map(|debt| &debt.at) {
            Some(Whereabouts::Returning { .. }) => true,
            Some(Whereabouts::Away { .. }) => {
                !self.not_ready.contains(other) && self.place(*other) != usize::MAX
            }
            _ => false,
        })
    }

    /// Counts a move in that begins now.
    pub fn begins(&mut self, from: &NodeName, to: &NodeName, need: &Need) {
        self.slots.begin(from, to);
        if let Some(Ok(room)) = self.rooms.get_mut(to) {
            room.promise(need);
        }
    }
}

/// The known plan as long as it has every guest that has to go; else a new one. A guest without a place stays, with a notice.
fn plan(turn: &mut Turn, rooms: &BTreeMap<NodeName, Result<Room, String>>) -> Result<Vec<Move>, Wait> {
    let Phase::GivingBack { course, .. } = &turn.case.phase else { return Ok(Vec::new()) };
    let known_plan = course.clone();
    let cluster = turn.view.cluster()?;
    let mut request = PlacementRequest::default();
    let mut missing = false;
    for (id, debt) in turn.case.owed.away() {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        let open = rooms.get(&debt.home).is_some_and(Result::is_ok);
        let there = guest.node != debt.home && known_to_be_there(debt, &guest.node);
        if (debt.ha && guest.ha) || !open || !there {
            continue;
        }
        // One that cannot be seen holds up no other.
        let Ok(detail) = turn.view.guest(id) else { continue };
        // Nor does one whose home is unlike, or is not known to be alike.
        if !matches!(alike::unlike(turn, id, guest, debt), Ok(None)) {
            continue;
        }
        // Nor does one that is tied to its node: it is reported in its turn.
        let Ok(Ok(how)) = way::home(id, guest, detail, &debt.home, &turn.case.node, turn.view) else {
            continue;
        };
        missing |= matches!(debt.at, Whereabouts::Away { .. }) && !known_plan.iter().any(|m| m.guest == id);
        request.going.insert(id, Departure::Ours(how));
        request.homes.insert(id, debt.home.clone());
    }
    if !missing {
        return Ok(known_plan);
    }
    let placement = match live::place_guests(&request, &turn.with_moves()) {
        Ok(placement) => placement,
        // A mistake of the planner never blocks giving back: one by one then, in the order of the numbers.
        Err(Wait::NoPlan { .. }) => return Ok(known_plan),
        Err(wait) => return Err(wait),
    };
    let debts: BTreeMap<GuestId, GuestDebt> = turn.case.owed.guests.clone();
    for (id, blockers) in &placement.left {
        let (Some(debt), Some(guest)) = (debts.get(id), cluster.guests.get(id)) else { continue };
        let at_once = guest.lock.is_none() && in_the_way(turn, &debt.home).is_empty();
        if matches!(debt.at, Whereabouts::Away { .. }) && at_once {
            let why =
                blockers.iter().find(|(node, _)| *node == debt.home).map_or("no room", |(_, no)| &no.why);
            stays(turn, *id, debt, &guest.node, why);
        }
    }
    let moves = placement.hops.into_iter().filter_map(|hop| {
        let guest = cluster.guests.get(&hop.guest)?;
        let Some(Departure::Ours(how)) = request.going.get(&hop.guest) else { return None };
        let (name, kind, from) = (guest.name.clone(), guest.kind, Some(guest.node.clone()));
        Some(Move {
            guest: hop.guest,
            name,
            kind,
            to: hop.to,
            how: *how,
            from,
            after: hop.after,
            expected: None,
        })
    });
    let moves: Vec<Move> = moves.collect();
    if let Phase::GivingBack { course, .. } = &mut turn.case.phase {
        course.clone_from(&moves);
    }
    Ok(moves)
}

/// Plans the migration home. `true` if it is begun now.
pub fn send_home(
    turn: &mut Turn,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
    how: How,
    settle: Duration,
) -> bool {
    let action = Action::Migrate {
        guest: id,
        name: guest.name.clone(),
        kind: guest.kind,
        from: guest.node.clone(),
        to: debt.home.clone(),
        how,
    };
    let planned = turn.step(&format!("home-{id}"), action, settle);
    if !planned {
        return false;
    }
    turn.note(Noted::GoesHome { guest: id, name: debt.name.clone(), how });
    let since = turn.view.now;
    set(turn, id, Whereabouts::Returning { from: guest.node.clone(), since });
    true
}

/// Guests of ours on this node who will leave it for a home of their own: HA's guest for which the room was made, say. Until
/// then it is no news that there is no room.
pub fn in_the_way(turn: &Turn, home: &NodeName) -> BTreeSet<GuestId> {
    let Ok(cluster) = turn.view.cluster() else { return BTreeSet::new() };
    let there = |id: &GuestId| cluster.guests.get(id).is_some_and(|guest| &guest.node == home);
    let others = turn.case.owed.away().filter(|(id, debt)| &debt.home != home && there(id));
    others.map(|(id, _)| id).collect()
}
