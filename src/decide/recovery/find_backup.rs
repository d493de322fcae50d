//! The commands with which a block finds its backup. They run before anything is changed.

use pitlane_model::observed::GuestKind;
use pitlane_model::plain::shell_word as word;
use pitlane_model::recovery::Will;
use pitlane_model::time::{Time, to_the_second};

/// Sets `$backup`, and fails if the storage does not list it or its configuration is another guest's. `volume` is `None` where
/// pitlane cannot list backups.
pub fn find_backup(will: &Will, from: &str, volume: Option<&String>) -> Vec<String> {
    let list = format!("pvesm list {} --content backup --vmid {}", word(from), will.guest);
    let Some(volume) = volume else { return find_newest(will, from, &list) };
    let mut commands = vec![
        format!("backup=$({list} | grep -oF {} | tail -n 1)", word(volume)),
        "test -n \"$backup\"".to_owned(),
    ];
    commands
        .extend(identity_check(will, "$backup").map(|check| format!("backup_is_of_this_guest=$({check})")));
    commands
}

/// Names of backups sort by their time. The fourth column is the size, which is 1 for an unfinished one.
fn find_newest(will: &Will, from: &str, list: &str) -> Vec<String> {
    let (snapshot, archive) = match will.kind {
        GuestKind::Qemu => ("/vm/", "/vzdump-qemu-"),
        GuestKind::Lxc => ("/ct/", "/vzdump-lxc-"),
    };
    let mut commands = vec![format!(
        "backups=$({list} | awk '$4 != 1 {{print $1}}' | grep -E '{snapshot}|{archive}' | sort -r)"
    )];
    // A backup server names snapshots in UTC; vzdump names archives in the node's own time.
    commands.extend(not_before(will).map(|at| {
        format!(
            "backups=$(echo \"$backups\" | awk -v s={} -v a={}\"$(date -d @{} +%Y_%m_%d-%H_%M_%S)\" '$0 >= (/vzdump-/ ? a : s)')",
            word(&format!("{from}:backup{snapshot}{}/{}", will.guest, to_the_second(at))),
            word(&format!("{from}:backup{archive}{}-", will.guest)),
            at.as_second()
        )
    }));
    commands.extend([
        match identity_check(will, "$one") {
            Some(check) => format!(
                "backup=$(for one in $backups; do if {check} >/dev/null; then echo \"$one\"; break; fi; done)"
            ),
            None => "backup=$(echo \"$backups\" | head -n 1)".to_owned(),
        },
        "test -n \"$backup\"".to_owned(),
        r#"echo "Backup: $backup, $(pvesm extractconfig "$backup" | grep -m1 -E '^(name|hostname):')""#
            .to_owned(),
    ]);
    commands
}

/// A guest that pitlane saw appear may have been restored from an older backup; where that can be checked, it is.
fn not_before(will: &Will) -> Option<Time> {
    let identity = &will.setup.identity;
    let is_new = will.history.predecessor.is_some() || identity.unique_values().is_empty();
    identity.ctime.max(will.history.absent_at.filter(|_| is_new))
}

/// Succeeds if the backup's configuration has the guest's UUID, or else one of its MAC addresses.
fn identity_check(will: &Will, backup: &str) -> Option<String> {
    let mut values = will.setup.identity.unique_values();
    values.extend(&will.history.former_macs);
    let patterns: String = values.iter().flat_map(|value| [" -e ".to_owned(), word(value)]).collect();
    (!values.is_empty()).then(|| format!("pvesm extractconfig \"{backup}\" | grep -iF{patterns}"))
}
