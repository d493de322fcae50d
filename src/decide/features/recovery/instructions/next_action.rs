//! The single next action for a guest that is not back yet.

use pitlane_model::api::recovery::{GuestRestoreState, RecoveryAction, RecoveryInstruction};
use pitlane_model::message::{Message, message};
use pitlane_model::observed::Guest;
use pitlane_model::recovery::{GuardSettings, GuestRestore, RestoreMethod};
use pitlane_model::text::words::capitalize_first;
use pitlane_model::wait::Wait;

use super::InstructionBuilder;
use crate::features::recovery::plan::{config_path, describe_newer_disks};
use crate::features::recovery::printed::{
    StepPrinter, command_to_start_guest, shell_block_for_steps, shell_block_to_finish_recovery,
};
use crate::features::recovery::steps::{
    guard_settings_for_recovery, park_config, recovery_steps, steps_to_start_at_home,
};
use crate::rules::node_off::{ensure_no_former_node_runs_guest, ensure_not_restored_under_other_id};
use crate::view::Reading;

impl InstructionBuilder<'_> {
    pub(super) fn next_action(&self, restore: &GuestRestore) -> (GuestRestoreState, RecoveryInstruction) {
        let recovery_info = &restore.recovery_info;
        let id = restore.recovery_info.guest;
        let node = &self.outage.node;
        let cluster = self.facts.view.cluster().if_known("no recovery command is offered without the cluster");
        let row = cluster.and_then(|cluster| cluster.guests.get(&id));
        // Proxmox does not list a guest whose configuration file is parked (renamed).
        let unlisted = cluster.is_some() && row.is_none();
        if let Some(why) = self.why_start_is_withheld(restore, row) {
            return (GuestRestoreState::Waits, RecoveryInstruction::new(message!("Do not start it: {why}."), []));
        }
        if restore.progress.running_since().is_none()
            && let Err(copy) = ensure_not_restored_under_other_id(restore, self.outage, self.facts.view)
        {
            return (GuestRestoreState::NoWay, self.advice_for_restored_copy(restore, row, &copy));
        }
        // Once the guest's own disks are back, they are newer than any backup or replica. A recovery from such a copy
        // then continues only if it is already running.
        let goes_on = |row: &&Guest| {
            self.outage.affects_guest(recovery_info)
                || restore.restore_plan.backup_or_replica_id().is_none()
                || row.lock.is_some()
        };
        if let Some(row) = row.filter(|row| {
            restore.progress.running_since().is_some() || (restore.progress.started_at().is_some() && goes_on(row))
        }) {
            let rest = shell_block_to_finish_recovery(restore, &row.node, self.outage, self.facts);
            return (GuestRestoreState::UnderWay, advice_for_recovery_in_progress(restore, row, rest));
        } else if row.map_or(recovery_info.ha, |row| row.ha) && !unlisted {
            return self.next_action_for_ha(restore);
        } else if !self.outage.affects_guest(recovery_info) {
            return self.next_action_with_own_disks_back(restore, row);
        }
        let (Some(target), true) = (&restore.restore_plan.target, restore.has_restore_method()) else {
            let why = if let RestoreMethod::None { why } = &restore.restore_plan.way {
                capitalize_first(why)
            } else {
                "It has no target".to_owned()
            };
            let text = format!("{why}. Fix that, or repair {node}. To go on without it:");
            return (
                GuestRestoreState::NoWay,
                RecoveryInstruction::suggesting(text, [message!("[pitlane recovery skip {id} --reason WHY]")])
                    .with_action(RecoveryAction::SkipGuest),
            );
        };
        let lock = row.and_then(|row| row.lock.as_deref());
        let first = match lock {
            Some("migrate") => "It was being migrated: first end what is left of it on the other node. ",
            _ if unlisted => "Its file is parked already. ",
            _ => "",
        };
        let steps = recovery_steps(restore, target, !unlisted, lock.is_some(), self.outage, self.facts);
        let guards = guard_settings_for_recovery(restore, &self.facts.loss_in_outage(self.outage), self.facts);
        let block = shell_block_for_steps(recovery_info, target, &steps, &guards);
        // The guest's own disks from before an earlier outage are back, and this block would use an older copy.
        if describe_newer_disks(id, node, self.facts.view).is_some() {
            let text = format!(
                "{first}Only if its own disks are of no use and {node} is confirmed off, remove the # and paste this \
                 as root on {target}:"
            );
            let comments = block.iter().map(|line| format!("# {line}"));
            return (GuestRestoreState::NoWay, RecoveryInstruction::new(text, comments));
        }
        self.comment_out_unsafe_commands(RecoveryInstruction::new(format!("{first}As root on {target}:"), block))
    }

    /// The guest's own file has to go before its node boots and starts it beside the copy.
    fn advice_for_restored_copy(
        &self,
        restore: &GuestRestore,
        listed: Option<&Guest>,
        copy: &Wait,
    ) -> RecoveryInstruction {
        let text = message!("Do not start it: {copy}; {}.", copy.remedy());
        let Some(listed) = listed else { return RecoveryInstruction::new(text, []) };
        let park = park_config(restore, &listed.node, self.outage);
        let commands = StepPrinter::for_guest(&restore.recovery_info, &listed.node).print_step(&park);
        RecoveryInstruction::new(
            text + message!(
                " If it takes over, first park this file as root, or {} starts both at its boot:",
                listed.node
            ),
            commands,
        )
    }

    fn why_start_is_withheld(&self, restore: &GuestRestore, listed_guest: Option<&Guest>) -> Option<String> {
        let outage = self.outage;
        if restore.progress.running_since().is_some() {
            return None;
        }
        if let Err(wait) = ensure_no_former_node_runs_guest(restore.recovery_info.guest, &outage.node, self.facts.view)
        {
            return Some(format!("{wait}. Reboot that node first, or switch it off and confirm that"));
        }
        let has_arrived = restore.progress.started_at().is_some() && listed_guest.is_some_and(|listed| !listed.ha);
        (has_arrived && outage.is_node_offline() && !self.may_run_commands)
            .then(|| format!("there is no evidence that {} is off", outage.node))
    }

    pub(super) fn comment_out_unsafe_commands(
        &self,
        mut advice: RecoveryInstruction,
    ) -> (GuestRestoreState, RecoveryInstruction) {
        if self.may_run_commands {
            return (GuestRestoreState::Ready, advice);
        }
        advice.commands.iter_mut().for_each(|line| *line = Message::from_shell_command(format!("# {line}")));
        (GuestRestoreState::Waits, advice)
    }

    /// The next action for a guest whose own disks are available again. They are newer than any copy.
    fn next_action_with_own_disks_back(
        &self,
        restore: &GuestRestore,
        listed_guest: Option<&Guest>,
    ) -> (GuestRestoreState, RecoveryInstruction) {
        let recovery_info = &restore.recovery_info;
        let node = &self.outage.node;
        if self.facts.view.cluster().is_err() {
            return (GuestRestoreState::Waits, RecoveryInstruction::new("The cluster cannot be read.", []));
        }
        let is_ready_at_home = listed_guest.is_some_and(|listed| &listed.node == node && listed.lock.is_none());
        // No block is needed for a guest that its node starts at boot, or that is meant to stay off.
        if is_ready_at_home && (recovery_info.setup.onboot || !recovery_info.was_running) {
            let start = command_to_start_guest(recovery_info);
            let text = format!("It stays on {node}. If it should run and does not: {start}");
            return (GuestRestoreState::Waits, RecoveryInstruction::new(text, []));
        }
        let Some(steps) = steps_to_start_at_home(restore, listed_guest, self.outage) else {
            let own = config_path(recovery_info, node);
            let mut text = format!(
                "Its newest disks are on {node}, and its file is not. Make sure that it runs nowhere. If it has a parked file, park the present \
                 one and use the oldest. Move the file to {own}, and start it there."
            );
            for disk in recovery_info
                .setup
                .disks
                .iter()
                .filter(|disk| restore.restore_plan.unrecovered_disks.contains(&disk.key))
            {
                text.push_str(&format!(" Before the start, see that {} is {}.", disk.key, disk.volume));
            }
            return (GuestRestoreState::NoWay, RecoveryInstruction::new(text, []));
        };
        let block = shell_block_for_steps(recovery_info, node, &steps, &GuardSettings::default());
        (
            GuestRestoreState::Ready,
            RecoveryInstruction::new(format!("Start it from its own disks. As root on {node}:"), block),
        )
    }
}

/// Advice for a guest whose recovery has begun. `remaining_commands` follow the move or restore; they are `None` if
/// only the start is left.
fn advice_for_recovery_in_progress(
    restore: &GuestRestore,
    listed_guest: &Guest,
    remaining_commands: Option<Vec<String>>,
) -> RecoveryInstruction {
    let id = restore.recovery_info.guest;
    let node = &listed_guest.node;
    let restored = restore.is_from_backup();
    if restore.progress.running_since().is_some() {
        return RecoveryInstruction::new(message!("It is on {node}; pitlane checks it once more."), []);
    } else if restored && listed_guest.lock.is_some() {
        let unlock = message!("{} unlock {id}", listed_guest.kind.cli_command());
        return RecoveryInstruction::new(
            message!("It is being restored on {node}. If no task runs there: {unlock}"),
            [],
        );
    }
    let start = command_to_start_guest(&restore.recovery_info);
    let done = message!("[pitlane recovery done {id}]");
    let finish = match (&remaining_commands, restore.recovery_info.was_running) {
        (None, true) => message!("{start} there"),
        (None, false) => done,
        (Some(_), true) if restore.restore_plan.obstacle.is_none() => message!("paste the rest of its block there"),
        (Some(_), true) => message!("paste the rest of its block there, remove the obstacle, then {start}"),
        (Some(_), false) => message!("paste the rest of its block there, then {done}"),
    };
    let text = if restored {
        message!(
            "It is on {node} and does not run. If the restore ended well: {finish}. If not: [pitlane recovery failed {id} --reason WHY]"
        )
    } else {
        message!(
            "It is on {node} and does not run: {finish}. If a disk is missing: [pitlane recovery failed {id} --reason WHY]"
        )
    };
    RecoveryInstruction::new(text, remaining_commands.unwrap_or_default())
}
