//! Residents that may make room: guests of other nodes, which have no need to move. Only where a guest would be left behind
//! otherwise, only live, only ours, and only after they were looked at in full.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestKind, Power};
use pitlane_model::owed::Whereabouts;
use pitlane_model::plan::How;
use pitlane_model::rules::{NPlusOne, Policy};
use pitlane_model::wait::Wait;

use super::live::{Placement, rooms};
use super::view::View;
use super::way::{Way, way};

/// Guests asked about, of one node and in all: each costs some calls.
const PER_NODE_MAX: usize = 8;
const READ_MAX: usize = 32;

/// Residents whose details are known and that could move live.
///
/// # Errors
/// Something needed cannot be seen.
pub fn that_may_move(
    leaving: &NodeName,
    policy: &Policy,
    agreed: bool,
    view: &View,
) -> Result<BTreeMap<GuestId, How>, Wait> {
    let mut all = BTreeMap::new();
    for (id, guest) in candidates(leaving, view)? {
        if view.guest(id).is_ok() && way(id, guest, policy, agreed, view)? == Way::Move(How::Live) {
            all.insert(id, How::Live);
        }
    }
    Ok(all)
}

/// Guests that should be looked at, because a guest would be left behind: of every open node those that are not larger
/// than the guest that needs the room, the largest first. Empty: they are known, or no guest is left behind.
///
/// # Errors
/// Something needed cannot be seen.
pub fn ask_about(leaving: &NodeName, placement: &Placement, view: &View) -> Result<BTreeSet<GuestId>, Wait> {
    let cluster = view.cluster()?;
    let wanting_spare = view.rules.packing.n_plus_one == NPlusOne::Required && !placement.fragile.is_empty();
    let lost = placement.fragile.iter().filter(|_| wanting_spare).flat_map(|(_, guests)| guests);
    let wanting = placement.left.keys().chain(lost).filter_map(|id| cluster.guests.get(id));
    let Some(most) = wanting.map(|guest| guest.memory).max() else { return Ok(BTreeSet::new()) };
    let mut by_node: BTreeMap<&NodeName, Vec<(u64, GuestId)>> = BTreeMap::new();
    for (id, guest) in candidates(leaving, view)?.into_iter().filter(|(_, guest)| guest.memory <= most) {
        by_node.entry(&guest.node).or_default().push((guest.memory, id));
    }
    let mut chosen = Vec::new();
    for all in by_node.values_mut() {
        all.sort_by_key(|(memory, id)| (std::cmp::Reverse(*memory), *id));
        all.truncate(PER_NODE_MAX);
        chosen.append(all);
    }
    chosen.truncate(READ_MAX);
    Ok(chosen.into_iter().map(|(_, id)| id).filter(|id| view.guest(*id).is_err()).collect())
}

/// Running virtual machines on open nodes that are free to move: not HA's, not owed a way home, not locked.
fn candidates<'a>(leaving: &NodeName, view: &'a View) -> Result<BTreeMap<GuestId, &'a Guest>, Wait> {
    let (open, _) = rooms(leaving, view)?;
    // A guest that was to make room in this very case and has not left may still do so.
    let owed = |id: &GuestId| {
        view.state.cases.iter().any(|case| {
            let debt = case.owed.guests.get(id);
            debt.is_some_and(|debt| &case.node != leaving || debt.at != Whereabouts::Aboard)
        })
    };
    let fit = |guest: &Guest| {
        !guest.template
            && !guest.ha
            && guest.kind == GuestKind::Qemu
            && guest.power == Power::Running
            && guest.lock.is_none()
            && open.contains_key(&guest.node)
    };
    let all = view.cluster()?.guests.iter().filter(|(id, guest)| fit(guest) && !owed(id));
    Ok(all.map(|(id, guest)| (*id, guest)).collect())
}
