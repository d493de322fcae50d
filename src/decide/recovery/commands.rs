//! The recovery commands that a person pastes. A block may be pasted late, twice or on the wrong node, so it checks its
//! preconditions and stops at the first failure. Moving the guest's configuration file is the interlock: the cluster
//! file system lets only one person do it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{GuestRecoveryInfo, GuestRestore, Outage, RestoreMethod};
use pitlane_model::text::sanitize::shell_word;

use super::adjustments;
use super::facts::RecoveryFacts;
use super::find_backup::find_backup_commands;

const PARKED_TIME_FORMAT: &str = "%Y%m%d%H%M";

/// Wraps the commands into one block for root's shell on `node`.
pub(crate) fn shell_block(node: &NodeName, commands: impl IntoIterator<Item = String>) -> Vec<String> {
    let here = format!("test \"$(hostname -s)\" = {}", shell_word(node.as_str()));
    let mut block = vec!["( set -e; trap 'echo \"STOPPED at: $BASH_COMMAND\"' ERR".to_owned()];
    block.extend([here].into_iter().chain(commands).map(|command| format!("  {command}")));
    block.push(")".to_owned());
    block
}

/// The block that recovers one guest. `listed` means that its configuration file is still in the folder of
/// `line.folder`; `locked`, that a dead task left its lock.
pub(crate) fn recovery_block(
    restore: &GuestRestore,
    target: &NodeName,
    listed: bool,
    locked: bool,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Vec<String> {
    let (recovery_info, id, program) =
        (&restore.recovery_info, restore.recovery_info.guest, restore.recovery_info.kind.cli_command());
    let (old, lost) =
        (config_path(recovery_info, &restore.folder), facts.lost_disks(recovery_info, &facts.loss_in_outage(outage)));
    let mut all = Vec::from_iter(outage.is_node_offline().then(|| assert_offline_command(&outage.node)));
    // A disk may have been moved to a safer storage since the configuration was saved.
    let checked =
        lost.iter().enumerate().filter(|(n, disk)| *n == 0 || restore.restore_plan.without.contains(&disk.key));
    all.extend(checked.filter(|_| listed && restore.failed.is_empty()).map(|(_, disk)| {
        format!("grep -m1 ^{}: {old} | grep -qF {}", shell_word(&disk.key), shell_word(&disk.volume))
    }));
    match &restore.restore_plan.way {
        RestoreMethod::Restore { from, volume, .. } => {
            all.extend(find_backup_commands(recovery_info, from, volume.as_ref()))
        }
        RestoreMethod::Replica { job } => {
            all.extend(assert_same_snapshot_commands(recovery_info, job, &restore.restore_plan.without, facts))
        }
        _ => {}
    }
    if listed && !(outage.is_node_offline() && restore.folder == outage.node) {
        all.extend(ensure_stopped_commands(recovery_info, &restore.folder, restore.folder == outage.node));
    }
    all.extend(disable_replication_commands(recovery_info));
    if let RestoreMethod::Restore { to, .. } = &restore.restore_plan.way {
        all.extend(park_commands(restore, &restore.folder, outage).into_iter().filter(|_| listed));
        all.extend(free_cloudinit_commands(recovery_info, to));
        all.push(restore_command(recovery_info.kind, &id.to_string(), to));
        // Check again that the node is offline: the restore may have taken hours, and its own disks are newer.
        all.extend(outage.is_node_offline().then(|| assert_offline_command(&outage.node)));
    } else {
        all.extend((&restore.folder != target).then(|| format!("mv {old} {}", config_path(recovery_info, target))));
        all.extend(locked.then(|| format!("{program} unlock {id}")));
    }
    all.extend(adjust_and_start_commands(restore, target, outage, facts));
    shell_block(target, all)
}

/// The rest of a block that stopped after the guest had reached `node`. `None` if only the start is left.
pub(crate) fn remaining_block(
    restore: &GuestRestore,
    node: &NodeName,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Option<Vec<String>> {
    if restore.restore_plan.target.as_ref() != Some(node)
        || adjustments::adjustment_commands(restore, node, outage, facts).is_empty()
    {
        return None;
    }
    let checks = outage.is_node_offline().then(|| assert_offline_command(&outage.node)).into_iter();
    let checks = checks.chain(ensure_stopped_commands(&restore.recovery_info, node, false));
    Some(shell_block(node, checks.chain(adjust_and_start_commands(restore, node, outage, facts))))
}

fn adjust_and_start_commands(
    restore: &GuestRestore,
    node: &NodeName,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Vec<String> {
    let mut all = adjustments::adjustment_commands(restore, node, outage, facts);
    all.extend(
        (restore.recovery_info.runs && restore.restore_plan.obstacle.is_none())
            .then(|| start_command(&restore.recovery_info)),
    );
    all
}

/// A restore creates the cloud-init drive under a fixed name, and fails if the storage already has one: the guest's own
/// on a shared storage, or one from an earlier recovery. It is freed only if no guest has the ID, because it could be
/// in use.
fn free_cloudinit_commands(recovery_info: &GuestRecoveryInfo, storage: &str) -> Vec<String> {
    if recovery_info.setup.cloudinit.is_none() {
        return Vec::new();
    }
    let (id, storage) = (recovery_info.guest, shell_word(storage));
    let listed = format!("pvesm list {storage} --vmid {id} | grep -oE '^\\S+vm-{id}-cloudinit\\S*'");
    vec![
        format!("test -z \"$(find /etc/pve/nodes -name {id}.conf)\""),
        format!("for volume in $({listed}); do pvesm free \"$volume\"; done"),
    ]
}

pub(crate) fn config_path(recovery_info: &GuestRecoveryInfo, node: &NodeName) -> String {
    shell_word(&format!("/etc/pve/nodes/{node}/{}", relative_config_path(recovery_info)))
}

fn relative_config_path(recovery_info: &GuestRecoveryInfo) -> String {
    let folder = if recovery_info.kind == GuestKind::Lxc { "lxc" } else { "qemu-server" };
    format!("{folder}/{}.conf", recovery_info.guest)
}

/// The guest's path in the API, for `pvesh`.
pub(crate) fn api_path(recovery_info: &GuestRecoveryInfo, node: &NodeName) -> String {
    let half = if recovery_info.kind == GuestKind::Lxc { "lxc" } else { "qemu" };
    shell_word(&format!("/nodes/{node}/{half}/{}", recovery_info.guest))
}

/// Each try gets its own name, so that no parked file replaces another.
pub(crate) fn parked_path(recovery_info: &GuestRecoveryInfo, node: &NodeName, outage: &Outage, tries: usize) -> String {
    format!("{}.parked-{}-{tries}", config_path(recovery_info, node), outage.since.strftime(PARKED_TIME_FORMAT))
}

/// The parked file with the configuration from before the failure. After failed tries there may be several parked
/// files.
pub(crate) fn first_parked_path(restore: &GuestRestore, outage: &Outage) -> String {
    if restore.failed.is_empty() {
        return parked_path(&restore.recovery_info, &restore.folder, outage, 0);
    }
    let (file, at) = (relative_config_path(&restore.recovery_info), outage.since.strftime(PARKED_TIME_FORMAT));
    format!("\"$(ls -tr /etc/pve/nodes/*/{file}.parked-{at}-* | head -n 1)\"")
}

/// Renames the configuration file away from `ID.conf`, which frees the ID and keeps the node from starting the guest.
pub(crate) fn park_commands(restore: &GuestRestore, node: &NodeName, outage: &Outage) -> [String; 2] {
    move_file_commands(
        &config_path(&restore.recovery_info, node),
        &parked_path(&restore.recovery_info, node, outage, restore.failed.len()),
    )
}

/// Tests for the target first, because `mv -n` reports success even when it moves nothing.
pub(crate) fn move_file_commands(from: &str, to: &str) -> [String; 2] {
    [format!("test ! -e {to}"), format!("mv {from} {to}")]
}

pub fn start_command(recovery_info: &GuestRecoveryInfo) -> String {
    format!("{} start {}", recovery_info.kind.cli_command(), recovery_info.guest)
}

/// Disables the guest's replication jobs. After the move they would reverse direction, and their first run would
/// overwrite the old disks.
pub(crate) fn disable_replication_commands(recovery_info: &GuestRecoveryInfo) -> impl Iterator<Item = String> {
    recovery_info.replicas.iter().map(|job| format!("pvesr disable {}", shell_word(&job.job)))
}

pub(crate) fn assert_offline_command(node: &NodeName) -> String {
    format!("grep -q {} /etc/pve/.members", shell_word(&format!("\"{node}\": .*\"online\": 0")))
}

/// Checks the guest's status, because the stop's own result is unreliable: it fails for a stopped container, and
/// succeeds for a machine that hangs on its disks.
pub(crate) fn ensure_stopped_commands(recovery_info: &GuestRecoveryInfo, node: &NodeName, stop: bool) -> Vec<String> {
    let status = format!("{}/status", api_path(recovery_info, node));
    let check = format!("pvesh get {status}/current --output-format json | grep -q '\"status\":\"stopped\"'");
    stop.then(|| format!("pvesh create {status}/stop || true")).into_iter().chain([check]).collect()
}

/// Checks that all replicated disks have the same snapshot, whose name holds its time. Disks are sent one after
/// another, so a failure in between leaves them at different times.
fn assert_same_snapshot_commands(
    recovery_info: &GuestRecoveryInfo,
    job: &str,
    without: &[String],
    facts: &RecoveryFacts,
) -> Vec<String> {
    let datasets = recovery_info
        .setup
        .disks
        .iter()
        .filter(|disk| !without.contains(&disk.key) && !facts.cluster.is_shared(disk.storage_name()))
        .map(|disk| {
            let pool = facts.cluster.stores.get(disk.storage_name()).and_then(|store| store.pool.as_deref());
            shell_word(&format!(
                "{}/{}",
                pool.unwrap_or(disk.storage_name()),
                disk.volume.rsplit([':', '/']).next().unwrap_or_default()
            ))
        });
    let datasets: Vec<_> = datasets.collect();
    let Some((first, others)) = datasets.split_first() else { return Vec::new() };
    let snapshots = shell_word(&format!("@__replicate_{job}_.*"));
    let mut all = vec![
        format!("copied() {{ zfs list -H -t snapshot -o name \"$1\" | grep -o {snapshots} | sort | tail -n 1; }}"),
        format!("test -n \"$(copied {first})\""),
    ];
    all.extend(others.iter().map(|other| format!("test \"$(copied {first})\" = \"$(copied {other})\"")));
    all
}

/// Restores into a free ID. The option that overwrites a guest would free its old disks and replicas before the first
/// byte is copied.
pub(crate) fn restore_command(kind: GuestKind, id: &str, to: &str) -> String {
    match kind {
        GuestKind::Qemu => format!("qmrestore \"$backup\" {id} --storage {}", shell_word(to)),
        GuestKind::Lxc => format!("pct restore {id} \"$backup\" --storage {}", shell_word(to)),
    }
}

pub(crate) fn set_ha_state_command(recovery_info: &GuestRecoveryInfo, state: &str) -> String {
    format!(
        "ha-manager set {}:{} --state {state}",
        if recovery_info.kind == GuestKind::Lxc { "ct" } else { "vm" },
        recovery_info.guest
    )
}
