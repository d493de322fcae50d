//! Prints each step of a recovery or restore test as shell commands.

use std::collections::BTreeMap;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::{DiskEntry, GuestRecoveryInfo, MigrationMode, RestoreStep};
use pitlane_model::text::sanitize::quote_for_shell;

use super::disk_report::print_commands_to_report_disks;
use super::find_backup::commands_to_find_backup;
use super::{command_to_assert_offline, quoted_guest_api_path};
use crate::features::recovery::plan::config_path;

pub(crate) struct StepPrinter<'a> {
    pub(super) recovery_info: &'a GuestRecoveryInfo,
    /// The node on which the commands are run.
    pub(super) node: &'a NodeName,
    /// The guest on which the commands act: the guest itself, or its test copy.
    pub(super) id: GuestId,
    /// `qm` or `pct`.
    pub(super) program: &'static str,
}

impl<'a> StepPrinter<'a> {
    pub(crate) fn for_guest(recovery_info: &'a GuestRecoveryInfo, node: &'a NodeName) -> Self {
        Self::for_copy(recovery_info, node, recovery_info.guest)
    }

    pub(crate) fn for_copy(recovery_info: &'a GuestRecoveryInfo, node: &'a NodeName, copy: GuestId) -> Self {
        Self { recovery_info, node, id: copy, program: recovery_info.kind.cli_command() }
    }

    pub(crate) fn print_steps(&self, steps: &[RestoreStep]) -> Vec<String> {
        steps.iter().flat_map(|step| self.print_step(step)).collect()
    }

    pub(crate) fn print_step(&self, step: &RestoreStep) -> Vec<String> {
        let Self { recovery_info, id, program, .. } = self;
        let path = |node| config_path(recovery_info, node);
        let status = |node| format!("{}/status", quoted_guest_api_path(recovery_info, node));
        match step {
            RestoreStep::AssertNodeOffline { node } => vec![command_to_assert_offline(node)],
            RestoreStep::AssertDiskUnchanged { node, key, volume } => {
                vec![format!(
                    "grep -m1 ^{}: {} | grep -qF {} || {{ {}; }}",
                    quote_for_shell(key),
                    path(node),
                    quote_for_shell(volume),
                    print_commands_to_report_disks(*id)
                )]
            }
            RestoreStep::FindBackup(search) => commands_to_find_backup(recovery_info, search, self.node),
            RestoreStep::AssertReplicaConsistent { job, datasets } => compare_replica_snapshots(job, datasets),
            RestoreStep::Stop { node } => vec![format!("pvesh create {}/stop || true", status(node))],
            RestoreStep::AssertStopped { node } => {
                vec![format!(
                    "pvesh get {}/current --output-format json | grep -q '\"status\":\"stopped\"'",
                    status(node)
                )]
            }
            RestoreStep::DisableReplication { job } => vec![format!("pvesr disable {}", quote_for_shell(job))],
            RestoreStep::ParkConfig { node, suffix } => move_file(&path(node), &self.parked_path(node, suffix)),
            RestoreStep::UnparkConfig { node, suffix } => move_file(&self.parked_path(node, suffix), &path(node)),
            RestoreStep::MoveConfig { from, to } => vec![format!("mv {} {}", path(from), path(to))],
            RestoreStep::ClearCloudinit { storage } | RestoreStep::FreeOldCloudinit { storage } => {
                self.free_cloudinit_drive(storage)
            }
            RestoreStep::Restore { storage } => vec![self.restore_backup(storage)],
            RestoreStep::Unlock => vec![format!("{program} unlock {id}")],
            RestoreStep::DetachDisks { keys, protected } => {
                let commands = keys.iter().map(|key| format!("{program} set {id} --delete {}", quote_for_shell(key)));
                self.with_protection_lifted(commands, *protected)
            }
            RestoreStep::AttachDisks { disks, protected } => self.attach_disks(disks, *protected),
            RestoreStep::ReplaceDrive { old_volume, new } => {
                let old = quote_for_shell(&format!("{}: {old_volume}", new.key));
                vec![format!("if qm config {id} | grep -qF {old}; then {}; fi", self.set_disk(new))]
            }
            RestoreStep::ForgetVolume { volume } => {
                vec![format!(
                    "sed -i {} {}",
                    quote_for_shell(&format!("\\|^unused[0-9]*: {volume}$|d")),
                    path(self.node)
                )]
            }
            RestoreStep::EjectCd { key } => vec![format!("qm set {id} --{} none,media=cdrom", quote_for_shell(key))],
            RestoreStep::EjectImages { kept } => vec![self.eject_images(kept)],
            RestoreStep::ShowChanges { outage, parked_on } => self.show_changes(outage, parked_on.as_ref()),
            RestoreStep::Start | RestoreStep::StartCopy => vec![format!("{program} start {id}")],
            RestoreStep::RestoreCopy { storage } => vec![
                format!("storage={}", quote_for_shell(storage)),
                format!("time {} --unique 1", self.restore_backup(storage)),
            ],
            RestoreStep::IsolateCopy => self.isolate_copy(),
            // A person looks at the copy's console instead.
            RestoreStep::AskAgent { .. } => Vec::new(),
            RestoreStep::RemoveCopy => vec![format!("{program} stop {id} || true"), format!("{program} destroy {id}")],
            RestoreStep::Migrate { to, how, storages } => vec![self.migration_command(to, *how, storages)],
        }
    }

    /// The file of the guest on which the commands act.
    pub(super) fn config_file_on(&self, node: &NodeName) -> String {
        let folder = if self.recovery_info.kind == GuestKind::Lxc { "lxc" } else { "qemu-server" };
        quote_for_shell(&format!("/etc/pve/nodes/{node}/{folder}/{}.conf", self.id))
    }

    fn parked_path(&self, node: &NodeName, suffix: &str) -> String {
        format!("{}.parked-{suffix}", config_path(self.recovery_info, node))
    }

    /// The drive is freed only if no guest has the ID, because it could be in use.
    fn free_cloudinit_drive(&self, storage: &str) -> Vec<String> {
        let id = self.id;
        let storage = quote_for_shell(storage);
        let listed = format!("pvesm list {storage} --vmid {id} | grep -oE '^\\S+vm-{id}-cloudinit\\S*'");
        vec![
            format!("test -z \"$(find /etc/pve/nodes -name {id}.conf)\""),
            format!("for volume in $({listed}); do pvesm free \"$volume\"; done"),
        ]
    }

    /// This never overwrites an existing guest, because Proxmox would delete that guest's disks and replicas before
    /// copying any data.
    fn restore_backup(&self, storage: &str) -> String {
        let id = self.id;
        let storage = quote_for_shell(storage);
        match self.recovery_info.kind {
            GuestKind::Qemu => format!("qmrestore \"$backup\" {id} --storage {storage}"),
            GuestKind::Lxc => format!("pct restore {id} \"$backup\" --storage {storage}"),
        }
    }

    /// Proxmox refuses new mount points of a protected container, but not new disks of a protected VM.
    fn attach_disks(&self, disks: &[DiskEntry], protected: bool) -> Vec<String> {
        let commands = disks.iter().map(|disk| self.set_disk(disk));
        match self.recovery_info.kind {
            GuestKind::Qemu => commands.collect(),
            GuestKind::Lxc => self.with_protection_lifted(commands, protected),
        }
    }

    fn set_disk(&self, disk: &DiskEntry) -> String {
        let options = disk.options.as_ref().map(|options| format!(",{options}")).unwrap_or_default();
        let value = quote_for_shell(&format!("{}{options}", disk.volume));
        format!("{} set {} --{} {value}", self.program, self.id, quote_for_shell(&disk.key))
    }

    /// Lifts the guest's protection while the commands run, and sets it again however they end. It asks Proxmox whether
    /// the guest is protected, because the saved configuration may be an hour old. A final command sets the protection in
    /// case an earlier run was killed.
    fn with_protection_lifted(&self, commands: impl Iterator<Item = String>, protected: bool) -> Vec<String> {
        let Self { id, program, .. } = self;
        let set = format!("{program} set {id} --protection");
        let lift =
            format!("if {program} config {id} | grep -q '^protection: 1'; then trap '{set} 1' EXIT; {set} 0; fi");
        [lift].into_iter().chain(commands).chain(protected.then(|| format!("{set} 1"))).collect()
    }

    fn eject_images(&self, kept_images: &[String]) -> String {
        let id = self.id;
        let kept: String = kept_images.iter().map(|image| format!(" -e {}", quote_for_shell(image))).collect();
        let others = format!("grep -vF -e ': none,' -e vm-{id}-cloudinit{kept}");
        let keys = r"sed -nE 's/^((ide|sata|scsi)[0-9]+): .*media=cdrom.*/\1/p'";
        format!("for key in $(qm config {id} | {others} | {keys}); do qm set {id} \"--$key\" none,media=cdrom; done")
    }

    /// The file from before the fault; see [`RestoreStep::ShowChanges`].
    pub(super) fn oldest_parked_path(&self, outage: &str, parked_on: Option<&NodeName>) -> String {
        match parked_on {
            Some(node) => self.parked_path(node, &format!("{outage}-0")),
            None => {
                let file = self.recovery_info.relative_config_path();
                format!("\"$(ls -tr /etc/pve/nodes/*/{file}.parked-{outage}-* | head -n 1)\"")
            }
        }
    }

    fn show_changes(&self, outage: &str, parked_on: Option<&NodeName>) -> Vec<String> {
        let before = self.oldest_parked_path(outage, parked_on);
        vec![
            r#"settings() { sed -E '/^\[/,$d; /^(vmgenid|parent|lock):/d' "$1" | sort; }"#.to_owned(),
            "echo 'Settings before the fault (<) and as restored (>):'".to_owned(),
            format!("diff <(settings {before}) <(settings {}) || true", config_path(self.recovery_info, self.node)),
        ]
    }

    fn migration_command(&self, to: &NodeName, mode: MigrationMode, storages: &BTreeMap<String, String>) -> String {
        let flags = match mode {
            MigrationMode::Offline => "",
            MigrationMode::Online => " --online",
            MigrationMode::OnlineWithLocalDisks => " --online --with-local-disks",
            MigrationMode::Restart => " --restart",
        };
        let command = format!("{} migrate {} {}{flags}", self.program, self.id, quote_for_shell(to.as_str()));
        if storages.is_empty() {
            return command;
        }
        let option = if self.recovery_info.kind == GuestKind::Qemu { "targetstorage" } else { "target-storage" };
        let pairs: Vec<_> = storages.iter().map(|(from, to)| format!("{from}:{to}")).collect();
        format!("{command} --{option} {}", quote_for_shell(&pairs.join(",")))
    }
}

/// Tests for the target first, because `mv -n` reports success even when it moves nothing.
fn move_file(from: &str, to: &str) -> Vec<String> {
    vec![format!("test ! -e {to}"), format!("mv {from} {to}")]
}

/// A snapshot's name contains its time. Replication sends the disks one after another, so a failure in between leaves
/// them with data from different times.
fn compare_replica_snapshots(job: &str, datasets: &[String]) -> Vec<String> {
    let datasets: Vec<_> = datasets.iter().map(|dataset| quote_for_shell(dataset)).collect();
    let Some((first, others)) = datasets.split_first() else { return Vec::new() };
    let snapshots = quote_for_shell(&format!("@__replicate_{job}_.*"));
    let mut all = vec![
        format!("copied() {{ zfs list -H -t snapshot -o name \"$1\" | grep -o {snapshots} | sort | tail -n 1; }}"),
        format!("test -n \"$(copied {first})\""),
    ];
    all.extend(others.iter().map(|other| format!("test \"$(copied {first})\" = \"$(copied {other})\"")));
    all
}
