//! The commands that adjust a guest's configuration between its move or restore and its start, so that it starts on its
//! new node and can migrate from there. Each command can be repeated, and none frees a volume that holds data.

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{GuestDisk, GuestKind, storage_name_of_volume};
use pitlane_model::recovery::{GuestRecoveryInfo, GuestRestore, Outage, RestoreMethod};
use pitlane_model::text::sanitize::quote_for_shell;

use super::backups::LostResources;
use super::commands;
use super::facts::RecoveryFacts;

/// The commands for root on `node`, to be run once the guest's configuration file is there.
pub(crate) fn commands_to_adjust_guest_config(
    restore: &GuestRestore,
    node: &NodeName,
    outage: &Outage,
    facts: &RecoveryFacts,
) -> Vec<String> {
    let guest = GuestAdjuster {
        restore,
        recovery_info: &restore.recovery_info,
        node,
        loss: facts.loss_in_outage(outage),
        facts,
    };
    match restore.restore_plan.way {
        RestoreMethod::Restore { .. } => guest.commands_after_restore(outage),
        RestoreMethod::Move | RestoreMethod::Replica { .. } => guest.commands_after_move(),
        RestoreMethod::Ha | RestoreMethod::None { .. } => Vec::new(),
    }
}

struct GuestAdjuster<'a> {
    restore: &'a GuestRestore,
    recovery_info: &'a GuestRecoveryInfo,
    node: &'a NodeName,
    loss: LostResources,
    facts: &'a RecoveryFacts<'a>,
}

impl GuestAdjuster<'_> {
    fn commands_after_move(&self) -> Vec<String> {
        let (recovery_info, id, program) =
            (self.recovery_info, self.recovery_info.guest, self.recovery_info.kind.cli_command());
        let (left_out, kept): (Vec<&GuestDisk>, Vec<_>) =
            recovery_info.setup.disks.iter().partition(|disk| self.restore.restore_plan.without.contains(&disk.key));
        let removed = left_out.iter().filter(|disk| !disk.is_firmware_state());
        let mut all = with_protection_lifted(
            recovery_info,
            removed.map(|disk| format!("{program} set {id} --delete {}", quote_for_shell(&disk.key))).collect(),
        );
        if let Some(storage) = kept.first().map(|disk| disk.storage_name()) {
            for disk in left_out.iter().filter(|disk| disk.is_firmware_state()) {
                let new = volume_with_options(recovery_info, &disk.key, &format!("{storage}:1"));
                all.push(self.command_to_replace_drive(&disk.key, &disk.volume, &new));
            }
            // If the node has the drive's storage, starting the guest regenerates the cloud-init drive.
            let unreachable =
                recovery_info.setup.cloudinit.iter().filter(|(_, volume)| !self.new_node_has_storage_of(volume));
            all.extend(unreachable.map(|(key, old)| {
                self.command_to_replace_drive(key, old, &quote_for_shell(&format!("{storage}:cloudinit")))
            }));
        }
        let left_out = left_out.iter().map(|disk| &disk.volume);
        all.extend(
            left_out.chain(self.unreachable_unused_volumes()).map(|volume| self.command_to_forget_volume(volume)),
        );
        let images = recovery_info.setup.discs.iter().filter(|(_, image)| !self.is_volume_reachable(image));
        all.extend(images.map(|(drive, _)| command_to_eject_cd(recovery_info, drive)));
        all
    }

    /// The restored configuration comes from the backup, which pitlane cannot read, so the commands read it themselves.
    fn commands_after_restore(&self, outage: &Outage) -> Vec<String> {
        let recovery_info = self.recovery_info;
        let whole = recovery_info.setup.disks.iter().filter(|disk| {
            !recovery_info.is_disk_in_backup(disk, self.restore.restore_plan.data)
                && self.is_volume_reachable(&disk.volume)
        });
        let mut all = commands_to_attach_disks(recovery_info, whole);
        if recovery_info.kind == GuestKind::Qemu {
            let kept = recovery_info.setup.discs.values().filter(|image| self.is_volume_reachable(image));
            all.push(command_to_eject_images(&recovery_info.guest.to_string(), kept));
        }
        let (before, after) =
            (commands::first_parked_config_path(self.restore, outage), commands::config_path(recovery_info, self.node));
        all.extend([
            r#"settings() { sed -E '/^\[/,$d; /^(vmgenid|parent|lock):/d' "$1" | sort; }"#.to_owned(),
            "echo 'Settings before the fault (<) and as restored (>):'".to_owned(),
            format!("diff <(settings {before}) <(settings {after}) || true"),
        ]);
        all
    }

    /// The guest's unused volumes that its new node cannot reach. If the guest is restored from a replica, local
    /// volumes are left out, because replication copies unused volumes too.
    fn unreachable_unused_volumes(&self) -> impl Iterator<Item = &String> {
        let is_replica = matches!(self.restore.restore_plan.way, RestoreMethod::Replica { .. });
        self.recovery_info.setup.unused.iter().filter(move |volume| {
            !self.is_volume_reachable(volume)
                && (!is_replica || self.facts.cluster.is_storage_shared(storage_name_of_volume(volume)))
        })
    }

    /// The command that removes an unused volume from the guest's configuration. An entry for a volume that the node
    /// lacks would make migrations and replication fail. The command edits the file, because `--delete unused0` would
    /// also free the volume.
    fn command_to_forget_volume(&self, volume: &str) -> String {
        let script = quote_for_shell(&format!("\\|^unused[0-9]*: {volume}$|d"));
        format!("sed -i {script} {}", commands::config_path(self.recovery_info, self.node))
    }

    /// The command that replaces a drive, which Proxmox allows even on a protected machine. It first looks for the old
    /// volume, so that a second run does not replace the new drive.
    fn command_to_replace_drive(&self, drive_key: &str, old_volume: &str, new_volume: &str) -> String {
        let (id, entry) = (self.recovery_info.guest, quote_for_shell(&format!("{drive_key}: {old_volume}")));
        format!(
            "if qm config {id} | grep -qF {entry}; then qm set {id} --{} {new_volume}; fi",
            quote_for_shell(drive_key)
        )
    }

    fn new_node_has_storage_of(&self, volume: &str) -> bool {
        node_can_use_storage(self.node, storage_name_of_volume(volume), &self.loss, self.facts)
    }

    /// Whether the new node can reach the same volume as the old one.
    fn is_volume_reachable(&self, volume: &str) -> bool {
        self.facts.cluster.is_storage_shared(storage_name_of_volume(volume)) && self.new_node_has_storage_of(volume)
    }
}

/// Whether the node can use the storage after the loss. A storage that a guest serves counts although it is inactive,
/// because the plan waits for that guest.
pub(crate) fn node_can_use_storage(
    node: &NodeName,
    storage: &str,
    loss: &LostResources,
    facts: &RecoveryFacts,
) -> bool {
    let row = facts.nodes.get(node).and_then(|node| node.storages.get(storage));
    row.is_some_and(|row| !row.inactive || facts.servers.contains_key(storage)) && !loss.storages.contains(storage)
}

/// The commands that attach these disks under their old keys, with their old options.
pub(crate) fn commands_to_attach_disks<'d>(
    recovery_info: &GuestRecoveryInfo,
    disks: impl IntoIterator<Item = &'d GuestDisk>,
) -> Vec<String> {
    let (id, program, is_container) =
        (recovery_info.guest, recovery_info.kind.cli_command(), recovery_info.kind == GuestKind::Lxc);
    // A mount point needs its path, which records from earlier releases lack.
    let known =
        disks.into_iter().filter(|disk| !is_container || recovery_info.setup.drive_options.contains_key(&disk.key));
    let commands = known.map(|disk| {
        format!(
            "{program} set {id} --{} {}",
            quote_for_shell(&disk.key),
            volume_with_options(recovery_info, &disk.key, &disk.volume)
        )
    });
    if is_container { with_protection_lifted(recovery_info, commands.collect()) } else { commands.collect() }
}

pub(crate) fn command_to_eject_cd(recovery_info: &GuestRecoveryInfo, drive: &str) -> String {
    format!("qm set {} --{} none,media=cdrom", recovery_info.guest, quote_for_shell(drive))
}

/// A command that empties a restored machine's CD drives, except the cloud-init drive and the `kept` images. A backup
/// may name images that are on another node or were deleted since.
pub(crate) fn command_to_eject_images<'i>(guest_id: &str, kept_images: impl IntoIterator<Item = &'i String>) -> String {
    let kept_images: String = kept_images.into_iter().map(|image| format!(" -e {}", quote_for_shell(image))).collect();
    let others = format!("grep -vF -e ': none,' -e vm-{guest_id}-cloudinit{kept_images}");
    let keys = r"sed -nE 's/^((ide|sata|scsi)[0-9]+): .*media=cdrom.*/\1/p'";
    format!(
        "for key in $(qm config {guest_id} | {others} | {keys}); do qm set {guest_id} \"--$key\" none,media=cdrom; done"
    )
}

/// Wraps the commands so that the guest's protection is lifted while they run and restored however they end. The script
/// asks Proxmox whether the guest is protected, because the saved configuration may be an hour old. A final command
/// restores the protection in case an earlier run was killed.
fn with_protection_lifted(recovery_info: &GuestRecoveryInfo, commands: Vec<String>) -> Vec<String> {
    if commands.is_empty() {
        return commands;
    }
    let (id, program) = (recovery_info.guest, recovery_info.kind.cli_command());
    let set = format!("{program} set {id} --protection");
    let lift = format!("if {program} config {id} | grep -q '^protection: 1'; then trap '{set} 1' EXIT; {set} 0; fi");
    [lift].into_iter().chain(commands).chain(recovery_info.setup.protected.then(|| format!("{set} 1"))).collect()
}

fn volume_with_options(recovery_info: &GuestRecoveryInfo, drive_key: &str, volume: &str) -> String {
    let options = recovery_info.setup.drive_options.get(drive_key).map(|options| format!(",{options}"));
    quote_for_shell(&format!("{volume}{}", options.unwrap_or_default()))
}
