//! Drops the debts that people have paid while pitlane was away, so that the new plan and all pages start from the cluster
//! as it is. Nothing is changed in the cluster.

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::PowerState;
use pitlane_model::owed::GuestLocation;
use pitlane_model::wait::Wait;

use super::holds::flags::{release_maintenance, release_noout};
use crate::features::case_context::CaseContext;
use crate::view::{DecisionView, Reading};

pub(crate) fn drop_undone_debts(context: &mut CaseContext) {
    let is_preparing = matches!(context.case.phase, Phase::Preparing { .. });
    if !context.case.has_old_approval || !(is_preparing || context.case.owed.was_undone_by_hand) {
        return;
    }

    drop_cleared_flags(context);
    if is_preparing {
        drop_guests_at_home(context);
    }
}

/// A release that has to wait is repeated in the next turn.
fn drop_cleared_flags(context: &mut CaseContext) {
    let view = context.view;
    if view.ha_status().is_known_and("it stays owed", |ha| !ha.is_maintenance_requested(&context.case.node)) {
        drop(release_maintenance(context));
    }
    if let Some((host, _)) = &context.case.owed.noout
        && view.ceph_status().is_known_and("it stays owed", |ceph| !ceph.has_noout(host))
    {
        drop(release_noout(context));
    }
}

fn drop_guests_at_home(context: &mut CaseContext) {
    let view = context.view;
    let owed = &mut context.case.owed;

    for (id, debt) in owed.guests.clone() {
        if runs_undisturbed_on(id, &debt.home, view) != Ok(true) {
            continue;
        }

        // HA may still move a guest while the node is in maintenance.
        if debt.ha && owed.maintenance.is_some() {
            owed.guests.entry(id).and_modify(|debt| debt.at = GuestLocation::OnNode);
        } else {
            owed.guests.remove(&id);
            owed.unhealthy.remove(&id);
        }
    }
}

/// Whether the guest runs on the node, and neither a task nor HA is about to move or stop it.
fn runs_undisturbed_on(id: GuestId, node: &NodeName, view: &DecisionView) -> Result<bool, Wait> {
    let guest = view.listed_guest(id)?;
    if &guest.node != node {
        return Ok(false);
    }

    // A VM that a failed migration has left paused counts as running too.
    let runs = view.guest_detail(id)?.live.as_ref().is_some_and(|live| {
        live.power == PowerState::Running
            && live.lock.is_none()
            && live.qemu.as_deref().is_none_or(|state| state == "running")
    });

    let mut running_tasks = view.node_detail(node)?.tasks.iter().filter(|task| task.is_running() && !task.is_console());
    let has_task = running_tasks.any(|task| task.guest == Some(id));
    let is_ha_at_work =
        view.ha_status()?.services.get(&id).is_some_and(|service| service.command || service.state != "started");

    Ok(runs && !has_task && !is_ha_at_work)
}
