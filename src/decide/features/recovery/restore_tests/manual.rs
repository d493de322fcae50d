//! A restore test that a person runs: its plan, and the reminder that one is due. The copy has a new ID and no network,
//! and shows whether a backup boots and how fast it restores.

use pitlane_model::api::recovery::{RecoveryAction, RecoveryInstruction, RestoreTestPlan};
use pitlane_model::ids::GuestId;
use pitlane_model::message::message;
use pitlane_model::need::NoticeKind::Tell;
use pitlane_model::observed::storage_name_of_volume;
use pitlane_model::recovery::{BackupCopy, DataState, GuestRecoveryInfo, RecoveryCatalog, RestoreMethod, RestoreStep};
use pitlane_model::state::TurnDecision;
use pitlane_model::time::{Time, age_at};

use crate::features::notices::notice_text;
use crate::features::recovery::notices::add_recovery_notice;
use crate::features::recovery::plan::{
    BackupFlaw, RecoveryCapacity, RecoveryFacts, RestorePlanner, test_rules_if_enabled,
};
use crate::features::recovery::printed::{StepPrinter, wrap_commands_in_shell_block};
use crate::features::recovery::steps::{guard_settings_for_test, restore_test_steps};
use crate::view::DecisionView;

/// Added to the guest's ID to get the ID of its restored test copy. The IDs that Proxmox assigns automatically are
/// below a million.
const COPY_ID_OFFSET: u32 = 9_000_000;

/// Plans a test of `guest`, or else of the guest that has gone longest without one. Ties go to guests that depend on a
/// restore, then to the smallest.
pub(crate) fn next_restore_test(guest: Option<GuestId>, facts: &RecoveryFacts) -> Option<RestoreTestPlan> {
    let wanted = |recovery_info: &&GuestRecoveryInfo| {
        guest.map_or(
            recovery_info.was_running && !facts.rules.guests_with_accepted_loss.contains(&recovery_info.guest),
            |guest| guest == recovery_info.guest,
        )
    };
    let mut catalog: Vec<_> = facts.guests.values().filter(wanted).collect();

    catalog.sort_by_cached_key(|recovery_info| {
        let tried = facts
            .view
            .state
            .trials
            .iter()
            .filter(|trial| trial.guest == recovery_info.guest)
            .map(|trial| trial.at)
            .max();
        (
            tried,
            recovery_info.setup.disks.iter().all(|disk| facts.cluster.is_storage_shared(disk.storage_name())),
            recovery_info.setup.backup_bytes(),
        )
    });

    let rooms = RecoveryCapacity::new(facts);
    catalog.into_iter().find_map(|recovery_info| plan_restore_test(recovery_info, guest.is_some(), &rooms, facts))
}

/// A guest that is tied to its node is tested only if that `is_requested`, because its copy may not boot without the
/// devices and mounts.
fn plan_restore_test(
    recovery_info: &GuestRecoveryInfo,
    is_requested: bool,
    capacity: &RecoveryCapacity,
    facts: &RecoveryFacts,
) -> Option<RestoreTestPlan> {
    let loss = facts.loss_of_node(&recovery_info.node, Default::default());
    let planner = RestorePlanner { recovery_info, loss: &loss, at: facts.view.now, failed: &[], capacity, facts };
    let way = match planner.choose_backup().backup_to_test_again() {
        Some(BackupCopy { store, backup, .. }) => {
            planner.plan_restore_from(store, Some(&backup.volume), DataState::AsOf(backup.at))
        }
        None => planner.plan_restore(),
    };
    let (RestoreMethod::Restore { from, volume, to }, Some(node)) = (way.way, way.target) else {
        return None;
    };

    if way.obstacle.is_some() {
        let backup = recovery_info.needs_of_backup(volume.as_deref());
        let does_copy_fit = capacity.unmet_requirement_of_test_copy(recovery_info, &backup, &node).is_none()
            && capacity.memory_obstacle(recovery_info, &backup, &node).is_none();
        if !is_requested || !does_copy_fit {
            return None;
        }
    }

    let guest = recovery_info.guest;
    let copy = (COPY_ID_OFFSET + guest.0 % COPY_ID_OFFSET..).map(GuestId).find(|id| !facts.guests.contains_key(id))?;
    let printer = StepPrinter::for_copy(recovery_info, &node, copy);
    let mut block = restore_test_steps(recovery_info, &from, volume.as_ref(), &to, 0);
    block.retain(|step| *step != RestoreStep::RemoveCopy);
    let removal = wrap_commands_in_shell_block(&node, printer.print_copy_removal(&to));

    let tried = message!("[pitlane recovery tried {guest} --from {} --to {} --took TIME]", from, to);
    let steps = vec![
        RecoveryInstruction::new(
            format!(
                "As root on {node}, at a quiet hour. The copy has no network, and the guest itself is not touched:"
            ),
            wrap_commands_in_shell_block(&node, printer.print_guarded_steps(&block, &guard_settings_for_test(facts))),
        ),
        RecoveryInstruction::suggesting(
            "See in its console that it boots. Then note the \"real\" time, such as 12m30s, or write --failed:",
            [tried],
        )
        .with_action(RecoveryAction::RecordRestoreTest),
        RecoveryInstruction::new(format!("Remove the copy, on {node}:"), removal),
    ];
    Some(RestoreTestPlan { guest, name: recovery_info.name.clone(), from, to, steps })
}

/// An operator reports only the storage. The tested backup is taken to be the one that the printed commands named then.
pub(crate) fn find_manually_tested_backup<'g>(
    guest: &'g GuestRecoveryInfo,
    storage: &str,
    reported_at: Time,
    facts: &RecoveryFacts,
) -> Option<&'g str> {
    let loss = facts.loss_of_node(&guest.node, Default::default());
    let (copy, _) = facts.choose_guest_backup(guest, &loss, &[]).selectable.into_iter().find(|(copy, flaw)| {
        matches!(flaw, None | Some(BackupFlaw::TestFailed))
            && storage_name_of_volume(&copy.store) == storage
            && copy.backup.at <= reported_at
    })?;
    Some(copy.backup.volume.as_str())
}

pub(crate) fn remind_of_restore_test(catalog: &mut RecoveryCatalog, view: &DecisionView, decision: &mut TurnDecision) {
    let every = view.rules.recovery.trial_every.0;
    let reminded = *catalog.cluster.reminded_at.get_or_insert(view.now);
    let last = view.state.trials.iter().fold(reminded, |last, trial| last.max(trial.at));
    // There is no reminder if tests run automatically, or while an outage still has guests down.
    if every.is_zero()
        || test_rules_if_enabled(view.rules).is_some()
        || age_at(view.now, last) < every
        || view.state.outages.iter().any(|outage| outage.guests_settled_at.is_none())
    {
        return;
    }
    catalog.cluster.reminded_at = Some(view.now);
    if let Some(trial) = next_restore_test(None, &RecoveryFacts::new(catalog, view)) {
        notify_restore_test_due(&trial, view, decision);
    }
}

pub(crate) fn notify_restore_test_due(test_plan: &RestoreTestPlan, view: &DecisionView, decision: &mut TurnDecision) {
    let title = format!("a restore test is due: {} ({})", test_plan.guest, test_plan.name);
    let does = "uses the rate that you measure for its estimates. recovery.trial_every sets how often it reminds you.";
    add_recovery_notice(
        notice_text(Tell, &format!("trial/{}", view.now), title, does, test_plan.to_string()),
        None,
        false,
        view,
        decision,
    );
}
