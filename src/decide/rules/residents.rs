//! Selects guests of other nodes ("residents") that may be migrated to make room. That happens only if a guest would
//! otherwise be left behind, only by live migration, only for guests that HA does not manage, and only after their
//! details were read.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, GuestKind, PowerState};
use pitlane_model::owed::GuestLocation;
use pitlane_model::plan::MoveMethod;
use pitlane_model::rules::{NPlusOne, Policy};
use pitlane_model::wait::Wait;

use crate::rules::consent::needs_consent_to_move;
use crate::rules::migratability::{Migratability, guest_migratability};
use crate::rules::planner_input::{GuestPlacement, free_capacity_of_targets};
use crate::view::{DecisionView, Reading};

/// The most residents per node whose details are read; `MAX_READS` limits the total. Each resident costs several API
/// calls.
const MAX_READS_PER_NODE: usize = 8;
const MAX_READS: usize = 32;

/// The `chosen` guests that may be moved to make room: their details are known and they can be migrated live.
///
/// # Errors
/// A required fact cannot be observed.
pub(crate) fn guests_movable_to_make_room(
    leaving_node: &NodeName,
    chosen: &BTreeSet<GuestId>,
    policy: &Policy,
    is_reviewed_by_person: bool,
    view: &DecisionView,
) -> Result<BTreeMap<GuestId, MoveMethod>, Wait> {
    let mut all = BTreeMap::new();
    for (id, guest) in candidate_guests_for_making_room(leaving_node, view)? {
        // Other guests are known only by chance, as through another node's case, and that must not change the plan.
        if !chosen.contains(&id) {
            continue;
        }
        if !is_reviewed_by_person && needs_consent_to_move(id, guest.kind, policy, view) {
            continue;
        }
        // A guest with huge pages may free no memory that others can use.
        if view.guest_detail(id).is_known_and("an unread guest stays", |detail| {
            detail.local_disks.is_empty() && !detail.requirements.needs_huge_pages()
        }) && guest_migratability(id, guest, policy, view)? == Migratability::Move(MoveMethod::Live)
        {
            all.insert(id, MoveMethod::Live);
        }
    }
    Ok(all)
}

/// The guests without a target and, if N+1 is required, those that one more failure would leave without a node.
pub(crate) fn guests_wanting_room<'a>(placement: &'a GuestPlacement, view: &DecisionView) -> Vec<&'a GuestId> {
    let needs_spare = view.rules.packing.n_plus_one == NPlusOne::Required;
    let lost = placement.nodes_without_spare.iter().filter(|_| needs_spare).flat_map(|(_, guests)| guests);
    placement.left.keys().chain(lost).collect()
}

/// Returns the guests on other nodes whose details should be read, because moving them might make room for a guest that
/// has no target. From each available node it picks the largest guests, but none with more memory than the largest
/// guest that needs room.
///
/// # Errors
/// A required fact cannot be observed.
pub(crate) fn choose_guests_that_might_make_room(
    leaving_node: &NodeName,
    placement: &GuestPlacement,
    view: &DecisionView,
) -> Result<BTreeSet<GuestId>, Wait> {
    let cluster = view.cluster()?;
    let wanting = guests_wanting_room(placement, view).into_iter().filter_map(|id| cluster.guests.get(id));
    let Some(most) = wanting.map(|guest| guest.memory).max() else { return Ok(BTreeSet::new()) };

    let mut by_node: BTreeMap<&NodeName, Vec<(u64, GuestId)>> = BTreeMap::new();
    for (id, guest) in
        candidate_guests_for_making_room(leaving_node, view)?.into_iter().filter(|(_, guest)| guest.memory <= most)
    {
        by_node.entry(&guest.node).or_default().push((guest.memory, id));
    }

    let mut chosen = Vec::new();
    for all in by_node.values_mut() {
        all.sort_by_key(|(memory, id)| (std::cmp::Reverse(*memory), *id));
        all.truncate(MAX_READS_PER_NODE);
        chosen.append(all);
    }
    chosen.truncate(MAX_READS);
    Ok(chosen.into_iter().map(|(_, id)| id).collect())
}

/// Returns the running VMs on available nodes that are free to move: not managed by HA, not owed a return, and not
/// locked.
fn candidate_guests_for_making_room<'a>(
    leaving_node: &NodeName,
    view: &'a DecisionView,
) -> Result<BTreeMap<GuestId, &'a Guest>, Wait> {
    let (open, _) = free_capacity_of_targets(leaving_node, view)?;
    // A guest that a case must bring home is no candidate. The exception is a guest that the leaving node's own case
    // chose to move and that has not moved yet.
    let owed = |id: &GuestId| {
        view.active_cases.iter().any(|case| {
            let debt = case.owed.guests.get(id);
            debt.is_some_and(|debt| &case.node != leaving_node || debt.at != GuestLocation::OnNode)
        })
    };

    let fit = |guest: &Guest| {
        !guest.template
            && !guest.ha
            && guest.kind == GuestKind::Qemu
            && guest.power == PowerState::Running
            && guest.lock.is_none()
            && open.contains_key(&guest.node)
    };

    let all = view.cluster()?.guests.iter().filter(|(id, guest)| fit(guest) && !owed(id));
    Ok(all.map(|(id, guest)| (*id, guest)).collect())
}
