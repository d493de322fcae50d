//! The single next action for a guest that is not back yet.

use pitlane_model::api::recovery::{GuestRestoreState, RecoveryAction, RecoveryInstruction};
use pitlane_model::ids::NodeName;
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
        let cluster = self.facts.view.cluster().if_known("no recovery command is offered without the cluster");
        let listed = cluster.and_then(|cluster| cluster.guests.get(&recovery_info.guest));
        // Proxmox does not list a guest whose configuration file is parked (renamed).
        let is_parked = cluster.is_some() && listed.is_none();

        if let Some(why) = self.why_start_is_withheld(restore, listed) {
            return (GuestRestoreState::Waits, RecoveryInstruction::new(message!("Do not start it: {why}."), []));
        }
        if restore.progress.running_since().is_none()
            && let Err(copy) = ensure_not_restored_under_other_id(restore, self.outage, self.facts.view)
        {
            return (GuestRestoreState::NoWay, self.advice_for_restored_copy(restore, listed, &copy));
        }

        if let Some(guest) = listed
            && self.is_recovery_under_way(restore, guest)
        {
            let rest = shell_block_to_finish_recovery(restore, &guest.node, self.outage, self.facts);
            return (GuestRestoreState::UnderWay, advice_for_recovery_in_progress(restore, guest, rest));
        }

        let is_managed_by_ha = listed.map_or(recovery_info.ha, |guest| guest.ha);
        if is_managed_by_ha && !is_parked {
            return self.next_action_for_ha(restore);
        }
        if !self.outage.affects_guest(recovery_info) {
            return self.next_action_with_own_disks_back(restore, listed);
        }

        match &restore.restore_plan.target {
            Some(target) if restore.has_restore_method() => {
                self.next_action_by_plan(restore, target, listed, is_parked)
            }
            _ => (GuestRestoreState::NoWay, self.advice_without_plan(restore)),
        }
    }

    fn is_recovery_under_way(&self, restore: &GuestRestore, listed: &Guest) -> bool {
        if restore.progress.running_since().is_some() {
            return true;
        }
        if restore.progress.started_at().is_none() {
            return false;
        }

        // Once the guest's own disks are back, they are newer than any backup or replica. A recovery from such a copy
        // then continues only if it is already running.
        let are_own_disks_back = !self.outage.affects_guest(&restore.recovery_info);
        if are_own_disks_back && restore.restore_plan.backup_or_replica_id().is_some() {
            return listed.lock.is_some();
        }
        true
    }

    fn advice_without_plan(&self, restore: &GuestRestore) -> RecoveryInstruction {
        let id = restore.recovery_info.guest;
        let node = &self.outage.node;
        let why = if let RestoreMethod::None { why } = &restore.restore_plan.way {
            capitalize_first(why)
        } else {
            "It has no target".to_owned()
        };

        let text = format!("{why}. Fix that, or repair {node}. To go on without it:");
        RecoveryInstruction::suggesting(text, [message!("[pitlane recovery skip {id} --reason WHY]")])
            .with_action(RecoveryAction::SkipGuest)
    }

    /// The commands that recover the guest on `target`.
    fn next_action_by_plan(
        &self,
        restore: &GuestRestore,
        target: &NodeName,
        listed: Option<&Guest>,
        is_parked: bool,
    ) -> (GuestRestoreState, RecoveryInstruction) {
        let recovery_info = &restore.recovery_info;
        let node = &self.outage.node;
        let lock = listed.and_then(|guest| guest.lock.as_deref());
        let preface = match lock {
            Some("migrate") => "It was being migrated: first end what is left of it on the other node. ",
            _ if is_parked => "Its file is parked already. ",
            _ => "",
        };

        let steps = recovery_steps(restore, target, !is_parked, lock.is_some(), self.outage, self.facts);
        let guards = guard_settings_for_recovery(restore, &self.facts.loss_in_outage(self.outage), self.facts);
        let block = shell_block_for_steps(recovery_info, target, &steps, &guards);

        // The guest's own disks from before an earlier outage are back, and this block would use an older copy.
        if describe_newer_disks(recovery_info.guest, node, self.facts.view).is_some() {
            let text = format!(
                "{preface}Only if its own disks are of no use and {node} is confirmed off, remove the # and paste this \
                 as root on {target}:"
            );
            let comments = block.iter().map(|line| format!("# {line}"));
            return (GuestRestoreState::NoWay, RecoveryInstruction::new(text, comments));
        }
        self.comment_out_unsafe_commands(RecoveryInstruction::new(format!("{preface}As root on {target}:"), block))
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
