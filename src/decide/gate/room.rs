//! A guest goes only to a node that has room for it in the ledger of `crate::rules::capacity`. A cleared action takes
//! its room at once, so the actions of one turn cannot count on the same bytes.

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PowerState;
use pitlane_model::plan::MoveMethod;
use pitlane_model::text::words::format_size;
use pitlane_model::wait::{ReadingSource, Wait};

use super::intent::{ActionDetail, ActionKind, Intent, ScriptPurpose};
use super::{RuleScope, refuse_target};
use crate::rules::capacity::{
    CapacityLedger, MemorySource, NodeRoom, RoomUser, resources_needed_at_home, resources_needed_on_target,
    space_with_reserve, targets_of_moving_guests,
};
use crate::rules::targets::MigrationObstacle;
use crate::view::{DecisionView, GuestArrival, MemoryDemand, unread_source_wait};

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | Return => RuleScope::Checked(ensure_room_for_migration),
        Recover => RuleScope::Checked(ensure_room_for_recovery),
        Failback | RestoreTest => {
            RuleScope::Checked(|intent, view| ensure_room_for_job(intent, RoomUser::FailbackOrTest, view))
        }
        HaEvacuate => RuleScope::Checked(ensure_memory_for_ha_evacuation),
        HaReturn => RuleScope::Checked(ensure_memory_for_ha_return),
        MoveBack => RuleScope::Exempt("the guest is down, and ran there a moment ago"),
        Restart | UndoStop | PutBack => RuleScope::Exempt("the guest is on that node already"),
        Shutdown | NodeJob | Power | DisarmHa | ClusterShutdown | ForceStop | NodeOff | Hold | Chore | Release
        | CallOff => RuleScope::Unrelated,
    }
}

/// Enters a cleared action in the ledger, even if it is exempt from this rule.
pub(super) fn reserve_room(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    if let Some(arrival) = find_arrival(intent, view)? {
        view.cleared_arrivals.borrow_mut().insert(arrival.guest, arrival);
    }
    Ok(())
}

/// The guest that pitlane itself brings to a node with this action.
fn find_arrival(intent: &Intent, view: &DecisionView) -> Result<Option<GuestArrival>, Wait> {
    let Some((id, to)) = intent.guests.first() else { return Ok(None) };
    Ok(match intent.detail {
        ActionDetail::Migration(_) => Some(GuestArrival::by_migration(*id, view.listed_guest(*id)?, to, view)),
        ActionDetail::Script(_, ScriptPurpose::Recover(_, restore)) => {
            Some(GuestArrival::by_recovery(restore, to, view))
        }
        ActionDetail::Script(job, ScriptPurpose::Failback(_)) => {
            Some(GuestArrival::by_failback(job, view.listed_guest(*id)?, to, view))
        }
        ActionDetail::Script(_, ScriptPurpose::RestoreTest(copy)) => Some(GuestArrival::of_test_copy(copy, view)),
        ActionDetail::Script(_, ScriptPurpose::PutBack | ScriptPurpose::RemoveCopy)
        | ActionDetail::HelperJob(_)
        | ActionDetail::Power(_)
        | ActionDetail::ClusterStop(..)
        | ActionDetail::None => None,
    })
}

fn ensure_room_for_migration(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    // The `else` is not reached: this rule is chosen only for migrations.
    let ActionDetail::Migration(method) = intent.detail else { return Err(unread_source_wait(ReadingSource::Guest)) };
    for (guest, node) in &intent.guests {
        let shortage = if intent.kind == ActionKind::Return {
            find_shortage_for_return(*guest, node, method, view)?
        } else {
            find_shortage_for_evacuation(*guest, node, method, view)?
        };
        refuse_target(*guest, node, shortage.map(|why| MigrationObstacle::new(why, "")))?;
    }
    Ok(())
}

/// HA moves all its guests home at once. The node ran them before, so only memory that is really in use keeps them out.
fn ensure_memory_for_ha_return(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let Some((first, home)) = intent.guests.first() else { return Ok(()) };
    let shortage = find_shortage_for_ha_guests(home, intent, view)?;
    let remedy = format!("check the memory of {home} and free some, or switch off the failback of an HA guest");
    refuse_target(*first, home, shortage.map(|why| MigrationObstacle::new(why, remedy)))
}

/// A drain is planned again before it sets maintenance. Later phases have no plan, and compare the memory in use.
fn ensure_memory_for_ha_evacuation(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    if intent.case.is_some_and(|case| matches!(case.phase, Phase::Draining { .. })) {
        return Ok(());
    }
    for (guest, node) in &intent.guests {
        let shortage = find_shortage_for_ha_guests(node, intent, view)?;
        refuse_target(*guest, node, shortage.map(|why| MigrationObstacle::new(why, "")))?;
    }
    Ok(())
}

fn find_shortage_for_ha_guests(node: &NodeName, intent: &Intent, view: &DecisionView) -> Result<Option<String>, Wait> {
    // A guest that is already moving to the node is in the ledger, and must not count twice.
    let in_ledger = targets_of_moving_guests(view);
    let mut needed = 0_u64;
    let mut from_pool = MemoryDemand::default();
    let has_pool = view.rules.packing.hugepages.contains_key(node);
    for (id, _) in intent.guests.iter().filter(|(id, to)| to == node && in_ledger.get(id) != Some(node)) {
        let guest = view.listed_guest(*id)?;
        let is_in_pool = has_pool && MemorySource::of_guest(*id, guest, None, view) == MemorySource::HugePages;
        if is_in_pool && guest.power != PowerState::Stopped {
            from_pool.huge_pages = from_pool.huge_pages.saturating_add(guest.memory);
        } else {
            needed = needed.saturating_add(guest.memory_used);
        }
    }

    if needed == 0 && from_pool.huge_pages == 0 {
        return Ok(None);
    }

    let ledger = CapacityLedger::for_node(node, RoomUser::Case, None, view)?;
    Ok(match ledger.room_of(node) {
        Some(room) if room.memory.missing_huge_page_bytes(from_pool).is_some() => {
            Some(format!("huge pages: its HA guests need {}, and less is free", format_size(from_pool.huge_pages)))
        }
        Some(room) if room.memory.has_unused_bytes(needed) => None,
        Some(_) => Some(format!("memory: its HA guests use {}, and less is free", format_size(needed))),
        None => Some("its size is not known".to_owned()),
    })
}

/// A job that neither brings nor starts a guest passes.
fn ensure_room_for_recovery(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    if intent.guests.is_empty() {
        return Ok(());
    }
    ensure_room_for_job(intent, RoomUser::RecoveryJob, view)
}

fn ensure_room_for_job(intent: &Intent, user: RoomUser, view: &DecisionView) -> Result<(), Wait> {
    let arrival = find_arrival(intent, view)?.filter(|arrival| !arrival.is_memory_unknown);
    let GuestArrival { guest, to, mut need, unknown_disks, .. } =
        arrival.ok_or_else(|| unread_source_wait(ReadingSource::Guest))?;
    if user == RoomUser::RecoveryJob {
        for bytes in need.disks.values_mut() {
            *bytes = space_with_reserve(*bytes);
        }
    }
    let shortage = find_shortage(guest, &to, user, view, |room| room.find_shortage(&need))?;
    refuse_target(guest, &to, shortage.map(|why| MigrationObstacle::new(why, "")))?;
    // The known needs fit. If the guest's disks are unread, the job still has to wait for them.
    unknown_disks.map_or(Ok(()), Err)
}

pub(crate) fn find_shortage_for_evacuation(
    id: GuestId,
    target: &NodeName,
    method: MoveMethod,
    view: &DecisionView,
) -> Result<Option<String>, Wait> {
    let need = resources_needed_on_target(view.listed_guest(id)?, view.guest_detail(id)?, method, &view.rules.packing);
    find_shortage(id, target, RoomUser::Case, view, |room| room.find_shortage(&need))
}

pub(crate) fn find_shortage_for_return(
    id: GuestId,
    home: &NodeName,
    method: MoveMethod,
    view: &DecisionView,
) -> Result<Option<String>, Wait> {
    let need = resources_needed_at_home(view.listed_guest(id)?, view.guest_detail(id)?, method, &view.rules.packing);
    find_shortage(id, home, RoomUser::Case, view, |room| {
        room.clone().with_limits_for_return(home, view)?.find_shortage(&need)
    })
}

fn find_shortage(
    guest: GuestId,
    node: &NodeName,
    user: RoomUser,
    view: &DecisionView,
    compare_with_need: impl FnOnce(&NodeRoom) -> Result<Option<String>, Wait>,
) -> Result<Option<String>, Wait> {
    let ledger = CapacityLedger::for_node(node, user, Some(guest), view)?;
    let Some(room) = ledger.room_of(node) else { return Ok(Some("its size is not known".to_owned())) };
    // A guest that has just been recovered is listed without a size. The next one relies on the saved size instead.
    if user != RoomUser::RecoveryJob
        && let Err(why) = room.ensure_guest_sizes_are_known()
    {
        return Ok(Some(why));
    }
    compare_with_need(room)
}
