//! Recognises a drain that a person has undone completely, for example with the commands of `pitlane owed`. A single
//! cleared flag is set again, but here the flags would protect nothing, and HA maintenance would move guests unasked.

use pitlane_model::case::{Handover, Phase};
use pitlane_model::owed::GuestLocation;
use pitlane_model::wait::Wait;

use crate::features::case_context::CaseContext;

/// Returns whether the drain is undone at this moment, and remembers that it was. A later reboot of the node must not
/// bring the flags back.
pub(super) fn record_if_undone_by_hand(context: &mut CaseContext) -> Result<bool, Wait> {
    let is_undone = is_drain_undone_by_hand(context)?;
    context.case.owed.was_undone_by_hand |= is_undone;
    Ok(is_undone)
}

/// Whether the drained node is online, has all its guests again, and has none of the flags that the case set.
fn is_drain_undone_by_hand(context: &CaseContext) -> Result<bool, Wait> {
    let case = &context.case;
    let is_drained = matches!(
        case.phase,
        Phase::HandedOver { handover: Handover::Drained { .. }, .. }
            | Phase::Proving { handover: Handover::Drained { .. }, .. }
    );
    let has_moved_guests =
        case.owed.guests.values().any(|debt| !matches!(debt.at, GuestLocation::ShutDown | GuestLocation::Stays { .. }));
    // If no guest had to move, "all guests are home" is true without anybody having undone anything.
    if !is_drained || !has_moved_guests || case.belongs_to_round() {
        return Ok(false);
    }

    let cluster = context.view.cluster()?;
    let are_guests_home = case
        .owed
        .guests_to_return()
        .all(|(id, debt)| cluster.guests.get(&id).is_some_and(|guest| guest.node == debt.home));
    if !cluster.is_online(&case.node) || !are_guests_home {
        return Ok(false);
    }

    if case.owed.maintenance.is_some() && context.view.ha_status()?.is_maintenance_requested(&case.node) {
        return Ok(false);
    }
    match &case.owed.noout {
        Some((host, _)) => Ok(!context.view.ceph_status()?.has_noout(host)),
        None => Ok(true),
    }
}
