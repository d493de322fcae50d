//! No guest is migrated or restored onto a storage that an operator has declared lost, and none is migrated off it.
//! Proxmox may list such a storage as working. A migration would copy the damaged disks, overwrite a sound replica, and
//! take the guest out of its recovery.

use std::collections::BTreeSet;

use pitlane_model::recovery::RestoreStep;
use pitlane_model::wait::Wait;

use super::intent::{ActionDetail, ActionKind, Intent, ScriptPurpose};
use super::{RuleScope, refuse_target};
use crate::rules::targets::{
    describe_lost_storage, find_lost_storage_of_guest, find_node_with_declared_loss, storages_used_after_recovery,
};
use crate::view::DecisionView;

pub(super) fn rule_for(kind: ActionKind) -> RuleScope {
    use ActionKind::*;
    match kind {
        Evacuate | HaEvacuate | MoveBack | Return | HaReturn | Failback => {
            RuleScope::Checked(ensure_migration_avoids_lost_storages)
        }
        Recover | RestoreTest => RuleScope::Checked(ensure_job_avoids_lost_storages),
        Restart | UndoStop | PutBack => RuleScope::Exempt("the guest is on that node already"),
        Shutdown | NodeJob | Power | DisarmHa | ClusterShutdown | ForceStop | NodeOff | Hold | Chore | Release
        | CallOff => RuleScope::Unrelated,
    }
}

fn ensure_migration_avoids_lost_storages(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let outages = &view.state.outages;
    // Unless a storage was declared lost, no guest's details are needed.
    if outages.iter().all(|outage| outage.storages_declared_lost.is_empty()) {
        return Ok(());
    }
    for (guest, target) in &intent.guests {
        let detail = view.guest_detail(*guest)?;
        let source = &view.listed_guest(*guest)?.node;
        refuse_target(*guest, target, find_lost_storage_of_guest(source, detail, outages))?;
        if !is_failback_after_repair(intent) {
            refuse_target(*guest, target, find_lost_storage_of_guest(target, detail, outages))?;
        }
    }
    Ok(())
}

/// An operator orders this failback once the case for the lost storage has ended. After a repair without a reboot, the
/// declaration lasts until the recovery is closed, which would end the failback too.
fn is_failback_after_repair(intent: &Intent) -> bool {
    let ActionDetail::Script(_, ScriptPurpose::Failback(outage)) = intent.detail else { return false };
    !outage.storages_declared_lost.is_empty()
}

fn ensure_job_avoids_lost_storages(intent: &Intent, view: &DecisionView) -> Result<(), Wait> {
    let ActionDetail::Script(job, purpose) = intent.detail else { return Ok(()) };
    // A job that neither brings nor starts a guest uses no storage on a target.
    let Some((guest, target)) = intent.guests.first() else { return Ok(()) };

    let mut used: BTreeSet<String> = BTreeSet::new();
    for step in &job.steps {
        if let RestoreStep::Restore { storage } | RestoreStep::RestoreCopy { storage } = step {
            used.insert(storage.clone());
        }
    }
    if let ScriptPurpose::Recover(_, restore) = purpose
        && restore.restore_plan.target.as_ref() == Some(target)
    {
        used.extend(storages_used_after_recovery(restore));
    }

    for storage in &used {
        let listed = view.cluster()?.nodes.get(target).and_then(|row| row.storages.get(storage));
        // A storage that the target does not list counts as shared, so that a loss on any node refuses the job.
        let is_shared = listed.is_none_or(|status| status.shared);
        let lost_on = find_node_with_declared_loss(storage, target, is_shared, &view.state.outages);
        refuse_target(*guest, target, lost_on.map(|node| describe_lost_storage(storage, node)))?;
    }
    Ok(())
}
