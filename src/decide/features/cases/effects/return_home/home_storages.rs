//! Guests return only when their storages are active on the home node. A node that has just booted needs a moment for
//! that, and an aborted case skips the proving phase, which would have waited for it.

use pitlane_model::ids::GuestId;
use pitlane_model::observed::{Guest, PowerState};
use pitlane_model::owed::GuestDebt;
use pitlane_model::seen::{PortError, UnseenReason};
use pitlane_model::time::age_at;
use pitlane_model::wait::{AccessWait, ReadingSource, TargetWait, Wait};

use crate::features::case_context::CaseContext;
use crate::features::cases::effects::moves::guest::HOME_NODE_TIMEOUT;
use crate::rules::ha::{is_failback_disabled, is_waiting_for_recovery_node};
use crate::rules::migratability::MigrationTargets;
use crate::rules::placement::storages::{is_node_reporting, is_storage_down};

/// Waits up to half an hour for the guest's storages on its home node. If they are still down then, the guest stays
/// where it is.
///
/// # Errors
/// One of the guest's storages is down on its home node, or that is not known.
pub(crate) fn wait_for_storages(
    context: &CaseContext,
    id: GuestId,
    guest: &Guest,
    debt: &GuestDebt,
) -> Result<(), Wait> {
    if age_at(context.view.now, context.case.phase.since()) < HOME_NODE_TIMEOUT {
        check_home_storages_active(context, id, guest, debt)
    } else {
        Ok(())
    }
}

/// Keeps maintenance on until the storages of HA guests are active, because HA returns its guests as soon as
/// maintenance ends, and stops a container to do so.
///
/// # Errors
/// A storage of such a guest is down on the node, it lacks something else there, or that is not known.
pub(crate) fn wait_for_ha_storages(context: &CaseContext) -> Result<(), Wait> {
    let node = &context.case.node;
    if context.case.owed.maintenance.is_none() || !context.view.ha_status()?.is_maintenance_requested(node) {
        return Ok(());
    }
    let cluster = context.view.cluster()?;
    for (id, debt) in context.case.owed.guests_to_return().filter(|(_, debt)| debt.ha && &debt.home == node) {
        if let Some(guest) = cluster.guests.get(&id).filter(|guest| guest.ha && &guest.node != node)
            && !is_failback_disabled(id, context.view.ha_rules()?)
            && cluster.is_online(&guest.node)
            && !is_waiting_for_recovery_node(id, context.view.ha_status()?)
        {
            check_home_storages_active(context, id, guest, debt)?;
            ensure_home_fits_ha_guest(context, id, guest, debt)?;
        }
    }
    Ok(())
}

/// HA checks none of the needs that keep other guests from returning.
fn ensure_home_fits_ha_guest(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<(), Wait> {
    if guest.power == PowerState::Stopped {
        return Ok(());
    }
    let detail = context.view.guest_detail(id)?;
    let targets = MigrationTargets::for_failback(id, guest, detail, Some(&context.case.node), context.view)?;
    let Some(obstacle) = targets.unmet_requirement_of(&debt.home) else { return Ok(()) };
    let help = obstacle.specific_remedy();
    Err(TargetWait::NoTarget { guest: id, blockers: vec![(debt.home.clone(), obstacle.why)], help }.into())
}

fn check_home_storages_active(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> Result<(), Wait> {
    let detail = context.view.guest_detail(id)?;
    let targets = MigrationTargets::for_failback(id, guest, detail, Some(&context.case.node), context.view)?;
    // No guest is sent to a node that is offline.
    let Some(home) = targets.node_offer(&debt.home).filter(|home| home.row.online) else { return Ok(()) };

    if !is_node_reporting(home.row) {
        let why = PortError::NotFound(format!("{} does not report its storages; check its pvestatd", debt.home));
        return Err(AccessWait::CannotSee { source: ReadingSource::Node, why: UnseenReason::Unknown(why) }.into());
    }

    // After a quick reboot the cluster's list still shows the storages as they were before.
    let capabilities = context.view.node_capabilities(&debt.home, &context.case.node)?;
    // A busy node is as silent as one whose mount hangs, so a guest that this keeps away waits for the next reading.
    if capabilities.storages_hang && targets.unmet_requirement_of(&debt.home).is_some() {
        let why = PortError::TooSlow(format!("the storages of {}; see whether pvesm status hangs there", debt.home));
        return Err(AccessWait::CannotSee { source: ReadingSource::Node, why: UnseenReason::Unknown(why) }.into());
    }

    match targets.guest_needs().storages.iter().find(|storage| is_storage_down(&home, storage)) {
        Some(storage) => {
            Err(Wait::Target(TargetWait::StorageNotBack { node: debt.home.clone(), storage: (*storage).to_owned() }))
        }
        None => Ok(()),
    }
}
