//! The blocks of shell commands that a person pastes. A block checks that it runs on the right node, and stops at the
//! first failure.
//!
//! In: a list of steps. Out: text that needs nothing but Proxmox VE. It may use `plan` and `steps`.

mod disk_report;
mod find_backup;
mod guard_printer;
mod isolate_copy;
mod step_printer;
#[cfg(test)]
mod tests;

pub(super) use disk_report::parse_disk_report;
use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{GuardSettings, GuestRecoveryInfo, GuestRestore, Outage, RestoreStep};
use pitlane_model::text::sanitize::quote_for_shell;
pub(super) use step_printer::StepPrinter;

use super::plan::RecoveryFacts;
use super::steps::{guard_settings_for_recovery, steps_to_adjust_guest_config, steps_to_finish_recovery};

/// Wraps the commands into one block for root's shell on `node`.
pub(crate) fn wrap_commands_in_shell_block(node: &NodeName, commands: impl IntoIterator<Item = String>) -> Vec<String> {
    let here = format!("test \"$(hostname -s)\" = {}", quote_for_shell(node.as_str()));
    let mut block = vec!["( set -e; trap 'echo \"STOPPED at: $BASH_COMMAND\"' ERR".to_owned()];
    block.extend([here].into_iter().chain(commands).map(|command| format!("  {command}")));
    block.push(")".to_owned());
    block
}

/// The block for root's shell on `node` that runs the steps for this guest.
pub(crate) fn shell_block_for_steps(
    recovery_info: &GuestRecoveryInfo,
    node: &NodeName,
    steps: &[RestoreStep],
    guards: &GuardSettings,
) -> Vec<String> {
    wrap_commands_in_shell_block(node, StepPrinter::for_guest(recovery_info, node).print_guarded_steps(steps, guards))
}

/// The block for [`steps::steps_to_finish_recovery`], or `None` if the guest only has to be started.
pub(crate) fn shell_block_to_finish_recovery(
    restore: &GuestRestore,
    node: &NodeName,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Option<Vec<String>> {
    let needs_adjustment = restore.restore_plan.target.as_ref() == Some(node)
        && !steps_to_adjust_guest_config(restore, node, outage, facts).is_empty();
    needs_adjustment.then(|| {
        shell_block_for_steps(
            &restore.recovery_info,
            node,
            &steps_to_finish_recovery(restore, node, outage, facts),
            &guard_settings_for_recovery(restore, &facts.loss_in_outage(outage), facts),
        )
    })
}

/// The guest's path in the API, for `pvesh`.
pub(crate) fn quoted_guest_api_path(recovery_info: &GuestRecoveryInfo, node: &NodeName) -> String {
    let guest_type = if recovery_info.kind == GuestKind::Lxc { "lxc" } else { "qemu" };
    quote_for_shell(&format!("/nodes/{node}/{guest_type}/{}", recovery_info.guest))
}

pub(super) fn command_to_start_guest(recovery_info: &GuestRecoveryInfo) -> String {
    format!("{} start {}", recovery_info.kind.cli_command(), recovery_info.guest)
}

/// A node that was removed from the cluster is not listed at all. If the list cannot be read, grep prints no count.
pub(crate) fn command_to_assert_offline(node: &NodeName) -> String {
    let online = quote_for_shell(&format!("\"{node}\": .*\"online\": 1"));
    format!("test \"$(grep -c {online} /etc/pve/.members)\" = 0")
}

pub(crate) fn command_to_set_ha_state(recovery_info: &GuestRecoveryInfo, state: &str) -> String {
    format!(
        "ha-manager set {}:{} --state {state}",
        if recovery_info.kind == GuestKind::Lxc { "ct" } else { "vm" },
        recovery_info.guest
    )
}
