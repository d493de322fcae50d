//! Builds the shell commands that locate a guest's backup. In a restore, they run before anything is changed.

use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::GuestRecoveryInfo;
use pitlane_model::text::sanitize::quote_for_shell;
use pitlane_model::time::{Time, format_timestamp};

/// Returns commands that set `$backup`. They fail if the storage does not list the backup, or if its configuration
/// belongs to another guest. `volume` is `None` if pitlane cannot list backups.
pub(crate) fn commands_to_find_backup(
    recovery_info: &GuestRecoveryInfo,
    backup_storage: &str,
    volume: Option<&String>,
) -> Vec<String> {
    let list =
        format!("pvesm list {} --content backup --vmid {}", quote_for_shell(backup_storage), recovery_info.guest);
    let Some(volume) = volume else { return commands_for_newest_backup(recovery_info, backup_storage, &list) };
    let mut commands = vec![
        format!("backup=$({list} | grep -oF {} | tail -n 1)", quote_for_shell(volume)),
        "test -n \"$backup\"".to_owned(),
    ];
    commands.extend(
        identity_check_command(recovery_info, "$backup").map(|check| format!("backup_is_of_this_guest=$({check})")),
    );
    commands
}

/// The commands that set `$backup` to the guest's newest finished backup. Backup names sort by time. The fourth column
/// of `pvesm list` is the size, which is 1 for an unfinished backup.
fn commands_for_newest_backup(
    recovery_info: &GuestRecoveryInfo,
    backup_storage: &str,
    list_command: &str,
) -> Vec<String> {
    let (snapshot, archive) = match recovery_info.kind {
        GuestKind::Qemu => ("/vm/", "/vzdump-qemu-"),
        GuestKind::Lxc => ("/ct/", "/vzdump-lxc-"),
    };
    let mut commands = vec![format!(
        "backups=$({list_command} | awk '$4 != 1 {{print $1}}' | grep -E '{snapshot}|{archive}' | sort -r)"
    )];
    // Proxmox Backup Server names snapshots in UTC; vzdump names archives in the node's local time.
    commands.extend(earliest_backup_time(recovery_info).map(|at| {
        format!(
            "backups=$(echo \"$backups\" | awk -v s={} -v a={}\"$(date -d @{} +%Y_%m_%d-%H_%M_%S)\" '$0 >= (/vzdump-/ ? a : s)')",
            quote_for_shell(&format!("{backup_storage}:backup{snapshot}{}/{}", recovery_info.guest, format_timestamp(at))),
            quote_for_shell(&format!("{backup_storage}:backup{archive}{}-", recovery_info.guest)),
            at.as_second()
        )
    }));
    commands.extend([
        match identity_check_command(recovery_info, "$one") {
            Some(check) => {
                format!("backup=$(for one in $backups; do if {check} >/dev/null; then echo \"$one\"; break; fi; done)")
            }
            None => "backup=$(echo \"$backups\" | head -n 1)".to_owned(),
        },
        "test -n \"$backup\"".to_owned(),
        r#"echo "Backup: $backup, $(pvesm extractconfig "$backup" | grep -m1 -E '^(name|hostname):')""#.to_owned(),
    ]);
    commands
}

/// The earliest time at which a backup can belong to this guest. This is the time at which pitlane saw the guest
/// appear, but only if the guest reuses another guest's ID or has no UUID or MAC address to check. Otherwise there is
/// no limit, because the guest may have been restored from an older backup.
fn earliest_backup_time(recovery_info: &GuestRecoveryInfo) -> Option<Time> {
    let identity = &recovery_info.setup.identity;
    let is_new = recovery_info.history.predecessor.is_some() || identity.uuid_or_macs().is_empty();
    identity.ctime.max(recovery_info.history.absent_at.filter(|_| is_new))
}

/// Returns a command that succeeds if the backup's configuration contains the guest's UUID or one of its MAC addresses.
fn identity_check_command(recovery_info: &GuestRecoveryInfo, backup: &str) -> Option<String> {
    let mut values = recovery_info.setup.identity.uuid_or_macs();
    values.extend(&recovery_info.history.former_macs);
    let patterns: String = values.iter().flat_map(|value| [" -e ".to_owned(), quote_for_shell(value)]).collect();
    (!values.is_empty()).then(|| format!("pvesm extractconfig \"{backup}\" | grep -iF{patterns}"))
}
