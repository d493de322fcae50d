//! The recovery commands that a person pastes. A block may be pasted late, twice or on the wrong node, so it checks its
//! preconditions and stops at the first failure. Moving the guest's configuration file is the interlock: the cluster
//! file system lets only one person do it.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{GuestRecoveryInfo, GuestRestore, Outage, RestoreMethod};
use pitlane_model::text::sanitize::quote_for_shell;

use super::adjustments;
use super::facts::RecoveryFacts;
use super::find_backup::commands_to_find_backup;

const PARKED_TIME_FORMAT: &str = "%Y%m%d%H%M";

/// Wraps the commands into one block for root's shell on `node`.
pub(crate) fn wrap_commands_in_shell_block(node: &NodeName, commands: impl IntoIterator<Item = String>) -> Vec<String> {
    let here = format!("test \"$(hostname -s)\" = {}", quote_for_shell(node.as_str()));
    let mut block = vec!["( set -e; trap 'echo \"STOPPED at: $BASH_COMMAND\"' ERR".to_owned()];
    block.extend([here].into_iter().chain(commands).map(|command| format!("  {command}")));
    block.push(")".to_owned());
    block
}

/// Returns the shell block that recovers one guest. `is_listed` means that the guest's configuration file is still in
/// the directory of the node `restore.folder`. `has_stale_lock` means that a task died and left the guest locked.
pub(crate) fn recovery_shell_block(
    restore: &GuestRestore,
    target: &NodeName,
    is_listed: bool,
    has_stale_lock: bool,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Vec<String> {
    let (recovery_info, id, program) =
        (&restore.recovery_info, restore.recovery_info.guest, restore.recovery_info.kind.cli_command());
    let (old, lost) =
        (config_path(recovery_info, &restore.folder), facts.lost_disks(recovery_info, &facts.loss_in_outage(outage)));
    let mut all = Vec::from_iter(outage.is_node_offline().then(|| command_to_assert_offline(&outage.node)));
    // Check that the lost disks are still in the guest's configuration. A disk may have been moved to a safer storage
    // since pitlane saved that configuration.
    let checked =
        lost.iter().enumerate().filter(|(n, disk)| *n == 0 || restore.restore_plan.without.contains(&disk.key));
    all.extend(checked.filter(|_| is_listed && restore.failed.is_empty()).map(|(_, disk)| {
        format!("grep -m1 ^{}: {old} | grep -qF {}", quote_for_shell(&disk.key), quote_for_shell(&disk.volume))
    }));
    match &restore.restore_plan.way {
        RestoreMethod::Restore { from, volume, .. } => {
            all.extend(commands_to_find_backup(recovery_info, from, volume.as_ref()))
        }
        RestoreMethod::Replica { job } => {
            all.extend(commands_to_assert_same_snapshot(recovery_info, job, &restore.restore_plan.without, facts))
        }
        _ => {}
    }
    if is_listed && !(outage.is_node_offline() && restore.folder == outage.node) {
        all.extend(commands_to_ensure_stopped(recovery_info, &restore.folder, restore.folder == outage.node));
    }
    all.extend(commands_to_disable_replication(recovery_info));
    if let RestoreMethod::Restore { to, .. } = &restore.restore_plan.way {
        all.extend(commands_to_park_config(restore, &restore.folder, outage).into_iter().filter(|_| is_listed));
        all.extend(commands_to_free_cloudinit_volume(recovery_info, to));
        all.push(command_to_restore_backup(recovery_info.kind, &id.to_string(), to));
        // Check again that the failed node is offline. The restore may have taken hours, and if the node is back, its
        // disks are newer than the backup.
        all.extend(outage.is_node_offline().then(|| command_to_assert_offline(&outage.node)));
    } else {
        all.extend((&restore.folder != target).then(|| format!("mv {old} {}", config_path(recovery_info, target))));
        all.extend(has_stale_lock.then(|| format!("{program} unlock {id}")));
    }
    all.extend(adjust_and_start_commands(restore, target, outage, facts));
    wrap_commands_in_shell_block(target, all)
}

/// Returns the commands that finish a recovery whose shell block stopped after the guest had reached `node`. Returns
/// `None` if the guest only has to be started.
pub(crate) fn shell_block_to_finish_recovery(
    restore: &GuestRestore,
    node: &NodeName,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Option<Vec<String>> {
    if restore.restore_plan.target.as_ref() != Some(node)
        || adjustments::commands_to_adjust_guest_config(restore, node, outage, facts).is_empty()
    {
        return None;
    }
    let checks = outage.is_node_offline().then(|| command_to_assert_offline(&outage.node)).into_iter();
    let checks = checks.chain(commands_to_ensure_stopped(&restore.recovery_info, node, false));
    Some(wrap_commands_in_shell_block(node, checks.chain(adjust_and_start_commands(restore, node, outage, facts))))
}

fn adjust_and_start_commands(
    restore: &GuestRestore,
    node: &NodeName,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Vec<String> {
    let mut all = adjustments::commands_to_adjust_guest_config(restore, node, outage, facts);
    all.extend(
        (restore.recovery_info.runs && restore.restore_plan.obstacle.is_none())
            .then(|| command_to_start_guest(&restore.recovery_info)),
    );
    all
}

/// The commands that delete an old cloud-init drive before a restore. A restore creates that drive under a fixed name,
/// and fails if the storage already has one. It is deleted only if no guest has the ID, because it could be in use.
fn commands_to_free_cloudinit_volume(recovery_info: &GuestRecoveryInfo, storage: &str) -> Vec<String> {
    if recovery_info.setup.cloudinit.is_none() {
        return Vec::new();
    }
    let (id, storage) = (recovery_info.guest, quote_for_shell(storage));
    let listed = format!("pvesm list {storage} --vmid {id} | grep -oE '^\\S+vm-{id}-cloudinit\\S*'");
    vec![
        format!("test -z \"$(find /etc/pve/nodes -name {id}.conf)\""),
        format!("for volume in $({listed}); do pvesm free \"$volume\"; done"),
    ]
}

pub(crate) fn config_path(recovery_info: &GuestRecoveryInfo, node: &NodeName) -> String {
    quote_for_shell(&format!("/etc/pve/nodes/{node}/{}", relative_config_path(recovery_info)))
}

fn relative_config_path(recovery_info: &GuestRecoveryInfo) -> String {
    let folder = if recovery_info.kind == GuestKind::Lxc { "lxc" } else { "qemu-server" };
    format!("{folder}/{}.conf", recovery_info.guest)
}

/// The guest's path in the API, for `pvesh`.
pub(crate) fn quoted_guest_api_path(recovery_info: &GuestRecoveryInfo, node: &NodeName) -> String {
    let guest_type = if recovery_info.kind == GuestKind::Lxc { "lxc" } else { "qemu" };
    quote_for_shell(&format!("/nodes/{node}/{guest_type}/{}", recovery_info.guest))
}

/// The path to which the guest's configuration file is renamed to free its ID. Each attempt gets its own name, so that
/// no such file replaces another.
pub(crate) fn parked_config_path(
    recovery_info: &GuestRecoveryInfo,
    node: &NodeName,
    outage: &Outage,
    failed_attempts: usize,
) -> String {
    format!(
        "{}.parked-{}-{failed_attempts}",
        config_path(recovery_info, node),
        outage.since.strftime(PARKED_TIME_FORMAT)
    )
}

/// The path of the parked (renamed) file that holds the guest's configuration from before the failure. Failed attempts
/// may have parked several files; the oldest is the right one.
pub(crate) fn first_parked_config_path(restore: &GuestRestore, outage: &Outage) -> String {
    if restore.failed.is_empty() {
        return parked_config_path(&restore.recovery_info, &restore.folder, outage, 0);
    }
    let (file, at) = (relative_config_path(&restore.recovery_info), outage.since.strftime(PARKED_TIME_FORMAT));
    format!("\"$(ls -tr /etc/pve/nodes/*/{file}.parked-{at}-* | head -n 1)\"")
}

/// Renames the configuration file away from `ID.conf`, which frees the ID and keeps the node from starting the guest.
pub(crate) fn commands_to_park_config(restore: &GuestRestore, node: &NodeName, outage: &Outage) -> [String; 2] {
    commands_to_move_file(
        &config_path(&restore.recovery_info, node),
        &parked_config_path(&restore.recovery_info, node, outage, restore.failed.len()),
    )
}

/// The commands that move a file without overwriting another. They test for the target first, because `mv -n` reports
/// success even when it moves nothing.
pub(crate) fn commands_to_move_file(from: &str, to: &str) -> [String; 2] {
    [format!("test ! -e {to}"), format!("mv {from} {to}")]
}

pub(super) fn command_to_start_guest(recovery_info: &GuestRecoveryInfo) -> String {
    format!("{} start {}", recovery_info.kind.cli_command(), recovery_info.guest)
}

/// Disables the guest's replication jobs. After the move they would reverse direction, and their first run would
/// overwrite the old disks.
pub(crate) fn commands_to_disable_replication(recovery_info: &GuestRecoveryInfo) -> impl Iterator<Item = String> {
    recovery_info.replicas.iter().map(|job| format!("pvesr disable {}", quote_for_shell(&job.job)))
}

pub(crate) fn command_to_assert_offline(node: &NodeName) -> String {
    format!("grep -q {} /etc/pve/.members", quote_for_shell(&format!("\"{node}\": .*\"online\": 0")))
}

/// The commands that make sure that the guest is stopped. They check its status, because the stop's own result is
/// unreliable: it fails for a stopped container, and succeeds for a machine that hangs on its disks.
pub(crate) fn commands_to_ensure_stopped(
    recovery_info: &GuestRecoveryInfo,
    node: &NodeName,
    stop_first: bool,
) -> Vec<String> {
    let status = format!("{}/status", quoted_guest_api_path(recovery_info, node));
    let check = format!("pvesh get {status}/current --output-format json | grep -q '\"status\":\"stopped\"'");
    stop_first.then(|| format!("pvesh create {status}/stop || true")).into_iter().chain([check]).collect()
}

/// Returns commands that check that all replicated disks have the same snapshot. A snapshot's name contains its time.
/// Replication sends the disks one after another, so a failure in between leaves them with data from different times.
fn commands_to_assert_same_snapshot(
    recovery_info: &GuestRecoveryInfo,
    replication_job_id: &str,
    omitted_disks: &[String],
    facts: &RecoveryFacts,
) -> Vec<String> {
    let datasets = recovery_info
        .setup
        .disks
        .iter()
        .filter(|disk| !omitted_disks.contains(&disk.key) && !facts.cluster.is_storage_shared(disk.storage_name()))
        .map(|disk| {
            let pool = facts.cluster.stores.get(disk.storage_name()).and_then(|store| store.pool.as_deref());
            quote_for_shell(&format!(
                "{}/{}",
                pool.unwrap_or(disk.storage_name()),
                disk.volume.rsplit([':', '/']).next().unwrap_or_default()
            ))
        });
    let datasets: Vec<_> = datasets.collect();
    let Some((first, others)) = datasets.split_first() else { return Vec::new() };
    let snapshots = quote_for_shell(&format!("@__replicate_{replication_job_id}_.*"));
    let mut all = vec![
        format!("copied() {{ zfs list -H -t snapshot -o name \"$1\" | grep -o {snapshots} | sort | tail -n 1; }}"),
        format!("test -n \"$(copied {first})\""),
    ];
    all.extend(others.iter().map(|other| format!("test \"$(copied {first})\" = \"$(copied {other})\"")));
    all
}

/// Returns the command that restores the backup under a free guest ID. It never overwrites an existing guest, because
/// Proxmox would delete that guest's disks and replicas before copying any data.
pub(crate) fn command_to_restore_backup(kind: GuestKind, guest_id: &str, target_storage: &str) -> String {
    match kind {
        GuestKind::Qemu => format!("qmrestore \"$backup\" {guest_id} --storage {}", quote_for_shell(target_storage)),
        GuestKind::Lxc => format!("pct restore {guest_id} \"$backup\" --storage {}", quote_for_shell(target_storage)),
    }
}

pub(crate) fn command_to_set_ha_state(recovery_info: &GuestRecoveryInfo, state: &str) -> String {
    format!(
        "ha-manager set {}:{} --state {state}",
        if recovery_info.kind == GuestKind::Lxc { "ct" } else { "vm" },
        recovery_info.guest
    )
}
