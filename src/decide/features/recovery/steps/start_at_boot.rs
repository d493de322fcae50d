//! Advice on "Start at boot" (`onboot`) during a recovery. The script switches it off from its restore until its start.
//! The printed commands do not, and neither does the move of a configuration file.

use pitlane_model::recovery::{GuestRestore, RestoreResult};

use crate::features::recovery::plan::RecoveryFacts;

/// Says how to keep the target from starting a guest that may still run on its old node. A restored guest may have the
/// setting of its backup, which is unknown.
pub(crate) fn describe_start_at_boot_risk(restore: &GuestRestore) -> Option<String> {
    let recovery_info = &restore.recovery_info;
    let target = restore.restore_plan.target.as_ref().filter(|target| **target != recovery_info.node)?;
    let has_begun = restore.progress.started_at().is_some() || restore.execution.run.is_some();
    let awaits_start =
        recovery_info.was_running && restore.progress.is_open() && restore.progress.running_since().is_none();
    let may_start_at_boot = !recovery_info.ha && (recovery_info.setup.onboot || restore.is_from_backup());
    let guest = recovery_info.guest;
    let program = recovery_info.kind.cli_command();
    (has_begun && awaits_start && may_start_at_boot).then(|| {
        format!(
            "if {guest} has \"Start at boot\", a reboot of {target} starts a second instance: once it is there and \
             unlocked, run {program} set {guest} --onboot 0 on {target}, and undo that after the recovery"
        )
    })
}

/// Only the script's own start switches the setting on again.
pub(crate) fn describe_withheld_start_at_boot(restore: &GuestRestore, facts: &RecoveryFacts) -> Option<String> {
    let recovery_info = &restore.recovery_info;
    let execution = &restore.execution;
    let was_only_restored = restore.is_from_backup() && execution.was_placed_by_job && !execution.was_started;
    if !was_only_restored || !recovery_info.was_running || !recovery_info.setup.onboot {
        return None;
    }
    let guest = recovery_info.guest;
    let command = format!("{} set {guest} --onboot 1", recovery_info.kind.cli_command());
    match restore.progress.result() {
        None => Some(format!("if you start it yourself, see that \"Start at boot\" is on again: {command}")),
        Some(RestoreResult::Elsewhere | RestoreResult::Marked) => {
            let is_off = !facts.guests.get(&guest)?.setup.onboot;
            is_off.then(|| format!("its \"Start at boot\" is off, and was on before the failure: {command}"))
        }
        Some(RestoreResult::AtHome | RestoreResult::Skipped) => None,
    }
}
