//! Builds the shell commands that locate a guest's backup. In a restore, they run before anything is changed.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{BackupSearch, GuestRecoveryInfo};
use pitlane_model::text::sanitize::quote_for_shell;
use pitlane_model::time::format_timestamp;

/// Returns commands that set `$backup`. They fail if the storage does not list the backup, or if its configuration
/// belongs to another guest.
pub(super) fn commands_to_find_backup(
    recovery_info: &GuestRecoveryInfo,
    search: &BackupSearch,
    node: &NodeName,
) -> Vec<String> {
    let list =
        format!("pvesm list {} --content backup --vmid {}", quote_for_shell(&search.storage), recovery_info.guest);
    let Some(volume) = &search.volume else { return commands_for_newest_backup(recovery_info, search, node, &list) };
    let mut commands = vec![
        format!("backup=$({list} | grep -oF {} | tail -n 1)", quote_for_shell(volume)),
        "test -n \"$backup\"".to_owned(),
    ];
    commands
        .extend(identity_check_command(search, "$backup").map(|check| format!("backup_is_of_this_guest=$({check})")));
    commands
}

/// The commands that set `$backup` to the guest's newest finished backup. Backup names sort by time. The fourth column
/// of `pvesm list` is the size, which is 1 for an unfinished backup.
fn commands_for_newest_backup(
    recovery_info: &GuestRecoveryInfo,
    search: &BackupSearch,
    node: &NodeName,
    list_command: &str,
) -> Vec<String> {
    let backup_storage = &search.storage;
    let (snapshot, archive) = match recovery_info.kind {
        GuestKind::Qemu => ("/vm/", "/vzdump-qemu-"),
        GuestKind::Lxc => ("/ct/", "/vzdump-lxc-"),
    };

    let mut commands = vec![format!(
        "backups=$({list_command} | awk '$4 != 1 {{print $1}}' | grep -E '{snapshot}|{archive}' | sort -r)"
    )];

    // Proxmox Backup Server names snapshots in UTC; vzdump names archives in the node's local time.
    commands.extend(search.not_before.map(|at| {
        format!(
            "backups=$(echo \"$backups\" | awk -v s={} -v a={}\"$(date -d @{} +%Y_%m_%d-%H_%M_%S)\" '$0 >= (/vzdump-/ ? a : s)')",
            quote_for_shell(&format!("{backup_storage}:backup{snapshot}{}/{}", recovery_info.guest, format_timestamp(at))),
            quote_for_shell(&format!("{backup_storage}:backup{archive}{}-", recovery_info.guest)),
            at.as_second()
        )
    }));

    commands.extend(commands_to_avoid_failed_backups(recovery_info.guest, search, node));
    commands.extend([
        match identity_check_command(search, "$one") {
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

/// Removes from `$backups` those that have failed verification, which `pvesm list` does not show, and moves those that
/// have failed a restore test to the end.
fn commands_to_avoid_failed_backups(guest: GuestId, search: &BackupSearch, node: &NodeName) -> Vec<String> {
    let path = quote_for_shell(&format!("/nodes/{node}/storage/{}/content", search.storage));
    let list = format!("pvesh get {path} --content backup --vmid {guest} --output-format json");
    let filter = r#"perl -MJSON::PP -0777 -nE 'say $_->{volid} for grep { $_->{verification}{state} eq "failed" } @{decode_json $_}'"#;
    let mut commands = vec![
        format!("backups_broken=$({list} | {filter} || true)"),
        r#"backups=$(echo "$backups" | grep -vxF "$backups_broken" || true)"#.to_owned(),
    ];
    if !search.avoided.is_empty() {
        let patterns = grep_patterns(&search.avoided);
        commands.push(format!(
            r#"backups=$(echo "$backups" | grep -vxF{patterns} || true; echo "$backups" | grep -xF{patterns} || true)"#
        ));
    }
    commands
}

fn grep_patterns(values: &[String]) -> String {
    values.iter().flat_map(|value| [" -e ".to_owned(), quote_for_shell(value)]).collect()
}

/// Returns a command that succeeds if the backup's configuration contains the guest's UUID or one of its MAC addresses.
fn identity_check_command(search: &BackupSearch, backup: &str) -> Option<String> {
    let values = &search.identifiers;
    let patterns = grep_patterns(values);
    (!values.is_empty()).then(|| format!("pvesm extractconfig \"{backup}\" | grep -iF{patterns}"))
}
