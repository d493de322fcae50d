//! A guest's recovery info as it stands when an outage begins.

use pitlane_model::case::{Handover, Phase};
use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::{Guest, PowerState};
use pitlane_model::recovery::GuestRecoveryInfo;

use super::facts::RecoveryFacts;
use super::second_outage::apply_earlier_recovery;
use crate::rules::capacity::memory_use_to_save;
use crate::rules::guest_locks::may_run_only_for_backup;

/// Combines the saved recovery info with the resource list. The list is newer, but a node that is shutting down lists
/// its guests as stopped.
pub(crate) fn guest_info_at_outage_start(
    id: GuestId,
    listed_guest: &Guest,
    facts: &RecoveryFacts,
) -> GuestRecoveryInfo {
    // Nothing is known about the guests of a spare node that has always been off.
    let is_spare = facts.view.rules.budgets.spare_nodes.contains(&listed_guest.node);
    let listed = || GuestRecoveryInfo {
        was_running: !is_spare && listed_guest.power != PowerState::Stopped,
        ..GuestRecoveryInfo::from_listed_guest(id, listed_guest)
    };
    let mut recovery_info = facts.guests.get(&id).cloned().unwrap_or_else(listed);
    apply_earlier_recovery(&mut recovery_info, &listed_guest.node, facts.view);
    reverse_replication_after_migration(&mut recovery_info, &listed_guest.node, facts);

    // A guest that is stopped on a drained node, or that a drain has shut down, is off on purpose.
    let meant_off = facts.view.state.cases.iter().filter(|case| case.node == listed_guest.node).any(|case| {
        matches!(case.phase, Phase::HandedOver { handover: Handover::Drained { .. }, .. })
            || case.owed.guests.get(&id).is_some_and(|debt| debt.at.is_shut_down_by_plan())
    });
    let is_running = listed_guest.power == PowerState::Running
        && !may_run_only_for_backup(listed_guest.kind, listed_guest.lock.as_deref());

    GuestRecoveryInfo {
        node: listed_guest.node.clone(),
        ha: listed_guest.ha,
        memory_used: memory_use_to_save(listed_guest, &facts.view.rules.packing).max(recovery_info.memory_used),
        was_running: is_running || (recovery_info.was_running && !meant_off),
        ..recovery_info
    }
}

/// Proxmox reverses a replication job when the guest migrates to its target, which may have happened since the job was
/// saved. The migration ran the job, so the replica is at least as new as the saved time.
fn reverse_replication_after_migration(saved: &mut GuestRecoveryInfo, present_node: &NodeName, facts: &RecoveryFacts) {
    // What a recovery has left behind is no replica.
    let was_recovered = facts.view.state.outages.iter().any(|outage| {
        outage.node == saved.node && !outage.only_failback_remains() && outage.find_restore(saved.guest).is_some()
    });
    if was_recovered {
        return;
    }
    for job in saved.replicas.iter_mut().filter(|job| job.target.as_ref() == Some(present_node)) {
        job.target = Some(saved.node.clone());
    }
}
