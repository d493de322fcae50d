//! The commands with which a block finds its backup.

use crate::model::observed::GuestKind;
use crate::model::plain::shell_word as word;
use crate::model::recovery::Will;

/// Sets `$backup`, and fails before anything is changed if the storage does not list it. Names of backups sort by their time.
pub fn find_backup(will: &Will, from: &str, volume: Option<&String>) -> Vec<String> {
    let wanted = match (volume, will.kind) {
        (Some(volume), _) => format!("grep -oF {}", word(volume)),
        (None, GuestKind::Qemu) => "grep -oE '^\\S+(/vm/|/vzdump-qemu-)\\S+' | sort".to_owned(),
        (None, GuestKind::Lxc) => "grep -oE '^\\S+(/ct/|/vzdump-lxc-)\\S+' | sort".to_owned(),
    };
    vec![
        format!(
            "backup=$(pvesm list {} --content backup --vmid {} | {wanted} | tail -n 1)",
            word(from),
            will.guest
        ),
        "test -n \"$backup\"".to_owned(),
    ]
}
