//! Prints the commands that give a recovered guest one of its old disks again.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDisk, GuestSetup};
use pitlane_model::recovery::{GuestRestore, RestoreStep};
use pitlane_model::text::sanitize::quote_for_shell;

use crate::features::recovery::plan::config_path;
use crate::features::recovery::printed::{StepPrinter, wrap_commands_in_shell_block};
use crate::features::recovery::steps::{step_to_attach_disks, step_to_free_mount_paths};

/// `None` if the disk cannot be attached without hiding the restored data of another one.
pub(super) fn print_block_to_attach(
    disk: &GuestDisk,
    restore: &GuestRestore,
    current: &GuestSetup,
    node: &NodeName,
) -> Option<Vec<String>> {
    let old = &restore.recovery_info;
    let config = format!("{} config {}", old.kind.cli_command(), old.guest);
    let mut commands = vec![
        format!("test -e {}", config_path(old, node)),
        format!("test -z \"$({config} | grep -v ^unused | grep -F {})\"", quote_for_shell(&disk.volume)),
    ];

    let mut attach = step_to_attach_disks(old, [disk])?;
    let detach = step_to_free_mount_paths(old, &[disk], current);
    let is_place_taken = restore
        .backup_content()
        .is_some_and(|backup| old.would_displace_restored_disk(disk, &backup, restore.restore_plan.data));
    if is_place_taken && let RestoreStep::AttachDisks { disks, .. } = &mut attach {
        if old.setup.mount_path(&disk.key).is_some_and(|path| current.has_mount_at(path)) {
            // The old disk would hide the restored data at that path.
            return None;
        }
        let key = current.find_free_key_like(&disk.key)?;
        commands.push(format!("test -z \"$({config} | grep ^{key}:)\""));
        disks.first_mut()?.key = key;
    }

    let printer = StepPrinter::for_guest(old, node);
    commands.extend(detach.iter().chain([&attach]).flat_map(|step| printer.print_step(step)));
    Some(wrap_commands_in_shell_block(node, commands))
}
