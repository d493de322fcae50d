//! Prints the commands that cut a test copy off from production, and those that remove it.

use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::RestoreStep;
use pitlane_model::recovery::config_patterns::{
    HARMLESS_CONTAINER_KEY, HARMLESS_VALUE, HARMLESS_VM_KEY, UNREMOVABLE_KEY,
};
use pitlane_model::recovery::copy_guards::{COPY_TAG, copy_removal_guards};

use super::guard_printer::CURRENT_SECTION;
use super::step_printer::StepPrinter;

impl StepPrinter<'_> {
    /// The test may have stopped because another guest has the ID, or somebody may have put the copy to use since.
    pub(crate) fn print_copy_removal(&self, storage: &str) -> Vec<String> {
        let file = self.config_file_on(self.node);
        let mut commands =
            vec!["# The guest must be a test copy, without a network card and without other disks.".to_owned()];
        commands.extend(copy_removal_guards(&file, self.id, storage));
        commands.extend(self.assert_not_managed_by_ha());
        commands.extend(self.print_step(&RestoreStep::RemoveCopy));
        commands
    }

    /// Keeps only harmless settings, and the copy's own disks on `$storage`, which its restore has set. The file is
    /// edited directly, because Proxmox frees an unused volume when its key is deleted.
    pub(super) fn isolate_copy(&self) -> Vec<String> {
        let Self { id, program, .. } = self;
        let file = self.config_file_on(self.node);
        let keys = if self.recovery_info.kind == GuestKind::Lxc { HARMLESS_CONTAINER_KEY } else { HARMLESS_VM_KEY };
        vec![
            "# The copy keeps only harmless settings and its own disks.".to_owned(),
            format!(r"{program} set {id} --onboot 0 --protection 0 --tags {COPY_TAG}"),
            // Proxmox itself has to remove the cards, so that SDN releases their new addresses.
            format!(
                r#"for key in $(grep -oP '^net\d+' <({CURRENT_SECTION} {file})); do {program} set {id} --delete "$key"; done"#
            ),
            format!(r"harmless_key='{keys}'"),
            format!(r"harmless_value='{HARMLESS_VALUE}'"),
            format!(
                r#"own_disk="^(rootfs|[a-z]+\d+): \Q$storage\E:({id}/)?(vm|base|subvol|basevol)-{id}-[\w.+-]+(,|$)""#
            ),
            // CD drives stay, but empty, so that the other drives keep their names in the guest.
            format!(
                r"config=$({CURRENT_SECTION} {file} | sed -E '/vm-{id}-cloudinit/!s/^((ide|sata|scsi)[0-9]+): .*media=cdrom.*/\1: none,media=cdrom/')"
            ),
            format!(r#"echo "$config" | grep -P "$harmless_key|$harmless_value|$own_disk" >{file}"#),
            format!(r#"test -z "$(echo "$config" | grep -vP "$own_disk" | grep -P '{UNREMOVABLE_KEY}')""#),
        ]
    }
}
