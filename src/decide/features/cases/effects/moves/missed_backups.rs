//! Names the guests that leave a node although its backup job may still have them in its queue.

use std::collections::BTreeMap;

use pitlane_model::case::Phase;
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::journal::DrainEvent;
use pitlane_model::observed::{Guest, PowerState};
use pitlane_model::on_off::OnOff;
use pitlane_model::owed::{GuestDebt, GuestLocation};
use pitlane_model::step_key::StepKey;

use crate::features::case_context::CaseContext;
use crate::rules::backup_queue::find_pending_backup;

/// Journals each such guest once for each job.
pub(crate) fn warn_of_missed_backups(context: &mut CaseContext) {
    // If unknown, a later turn warns.
    let Ok(cluster) = context.view.cluster() else { return };

    let mut at_risk = Vec::new();
    for (id, debt) in context.case.owed.guests_to_return() {
        let Some(guest) = cluster.guests.get(&id) else { continue };
        // The lock keeps the guest on its node until its backup is made.
        if guest.lock.as_deref() == Some("backup") || !is_being_moved(context, id, guest, debt) {
            continue;
        }
        // If unknown, a later turn warns.
        let Ok(Some(job)) = find_pending_backup(id, context.view) else { continue };
        if context.case.owed.backups_at_risk.get(&id) != Some(&job.upid) {
            at_risk.push((id, job));
        }
    }

    let mut guests_by_node: BTreeMap<NodeName, Vec<GuestId>> = BTreeMap::new();
    for (id, job) in at_risk {
        context.case.owed.backups_at_risk.insert(id, job.upid);
        guests_by_node.entry(job.node).or_default().push(id);
    }
    for (node, guests) in guests_by_node {
        context.record_event(DrainEvent::MayMissBackup { node, guests });
    }
}

/// HA's guests count from the change of maintenance mode, because HA may move one between two turns.
fn is_being_moved(context: &CaseContext, id: GuestId, guest: &Guest, debt: &GuestDebt) -> bool {
    let owed = &context.case.owed;
    let is_at_home = guest.node == debt.home;

    match &context.case.phase {
        Phase::Draining { clearance, .. } if is_at_home => {
            let is_left_to_ha = owed.maintenance.is_some() && clearance.plan().ha.contains_key(&id);
            is_left_to_ha || matches!(debt.at, GuestLocation::Leaving { to: Some(_), .. })
        }
        Phase::GivingBack { .. } if !is_at_home && guest.ha => {
            let stays = debt.no_failback || owed.held_by_ha_rules.contains(&id) || guest.power == PowerState::Stopped;
            !stays && context.was_tried_in_phase(&StepKey::Maintenance(OnOff::Off))
        }
        Phase::GivingBack { .. } if !is_at_home => matches!(debt.at, GuestLocation::Returning { .. }),
        _ => false,
    }
}
