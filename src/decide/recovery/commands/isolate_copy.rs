//! Prints the commands that cut a test copy off from production.

use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::config_patterns::{
    HARMLESS_CONTAINER_KEY, HARMLESS_VALUE, HARMLESS_VM_KEY, UNREMOVABLE_KEY,
};

use super::StepPrinter;
use super::guard_printer::CURRENT_SECTION;

impl StepPrinter<'_> {
    /// Keeps only harmless settings, and the copy's own disks on `$storage`, which its restore has set. The file is
    /// edited directly, because Proxmox frees an unused volume when its key is deleted.
    pub(super) fn isolate_copy(&self) -> Vec<String> {
        let Self { id, program, .. } = self;
        let file = self.config_file_on(self.node);
        let keys = if self.recovery_info.kind == GuestKind::Lxc { HARMLESS_CONTAINER_KEY } else { HARMLESS_VM_KEY };
        vec![
            format!(r"{program} set {id} --onboot 0 --protection 0"),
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
