//! Prints steps with their guards. The commands need nothing but Proxmox VE.

use std::collections::BTreeSet;

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;
use pitlane_model::recovery::config_patterns::{
    CONTAINER_DISK_SIZE, DISK_VOLUME, HOST_SETTING, MEMORY_MIB, SHARED_PATH, VM_DISK_SIZE,
};
use pitlane_model::recovery::{GuardSettings, RestoreStep, StepGuard};
use pitlane_model::text::sanitize::quote_for_shell;

use super::disk_report::{print_command_to_collect_disks, print_commands_to_report_disks};
use super::step_printer::StepPrinter;

/// Prints a configuration without its snapshots and pending changes.
pub(super) const CURRENT_SECTION: &str = r"sed '/^\[/,$d'";
/// `recovery failed` keeps the backup if its reason quotes this refusal.
const OR_REPORT_NO_ROOM: &str =
    "|| { echo 'No room; the data is not at fault. Make room, or see the current plan.'; false; }";

impl StepPrinter<'_> {
    /// Each guard is printed once, before the first step that has it.
    pub(crate) fn print_guarded_steps(&self, steps: &[RestoreStep], settings: &GuardSettings) -> Vec<String> {
        let disables_all_jobs = steps.iter().any(|step| step.guards().contains(&StepGuard::ReplicationDisabled));
        let mut printed_guards = BTreeSet::new();
        let mut commands = Vec::new();

        if let Some(node) = steps.iter().find_map(|step| node_of_checked_disks(step, settings)) {
            let file = self.config_file_on(node);
            // A block that is pasted twice must not report that the disks are gone.
            commands.push(format!("test -e {file}"));
            commands.push(print_command_to_collect_disks(&format!("{CURRENT_SECTION} {file}")));
        }

        for step in steps {
            for guard in step.guards() {
                if printed_guards.insert(*guard) {
                    commands.extend(self.print_guard(*guard, step, steps, settings));
                }
            }
            commands.extend(self.assert_attached_disks_current(step, steps));
            // A planned job that has been deleted since must not stop the block.
            if !(disables_all_jobs && matches!(step, RestoreStep::DisableReplication { .. })) {
                commands.extend(self.print_step(step));
            }
        }
        commands
    }

    fn print_guard(
        &self,
        guard: StepGuard,
        step: &RestoreStep,
        steps: &[RestoreStep],
        settings: &GuardSettings,
    ) -> Vec<String> {
        let storage = steps.iter().find_map(RestoreStep::restore_storage).map(quote_for_shell);
        let file = self.config_file_on(match step {
            RestoreStep::MoveConfig { from: node, .. } | RestoreStep::ParkConfig { node, .. } => node,
            _ => self.node,
        });

        match guard {
            StepGuard::NotManagedByHa => self.assert_not_managed_by_ha(),
            StepGuard::DisksMovable => check_for_unplanned_disks(&file, self.id, settings),
            StepGuard::BackupFits => {
                storage.map_or_else(Vec::new, |storage| self.assert_backup_fits(&storage, settings))
            }
            StepGuard::MemoryFits if steps.iter().any(RestoreStep::is_start) => {
                self.assert_memory_fits(&format!("{CURRENT_SECTION} {file}"), "guest_mib", settings)
            }
            // A guest that the block does not start needs no memory.
            StepGuard::MemoryFits => Vec::new(),
            StepGuard::ReplicationDisabled => self.disable_all_replication(),
            StepGuard::HostSettingsCurrent => match step {
                RestoreStep::ShowChanges { outage, parked_on } => {
                    let mut commands = self.update_host_settings(&file, outage, parked_on.as_ref());
                    commands.extend(self.add_shared_paths(&file, outage, parked_on.as_ref()));
                    commands
                }
                _ => Vec::new(),
            },
            StepGuard::CopyIdUnused => storage.map_or_else(Vec::new, |storage| self.assert_copy_id_unused(&storage)),
        }
    }

    /// HA has let go of a guest once its state is `ignored` and the HA manager has dropped it from its own status.
    pub(crate) fn assert_not_managed_by_ha(&self) -> Vec<String> {
        let id = self.id;
        vec![
            "# HA must not manage the guest.".to_owned(),
            format!(
                r"ha_resource=$(grep -sPzo '(?m)^(vm|ct): *{id}\b.*(\n\h.*)*' /etc/pve/ha/resources.cfg | tr -d '\0')"
            ),
            r#"test -z "$ha_resource" || grep -qP '^\h+state ignored' <<<"$ha_resource""#.to_owned(),
            format!(r#"test -z "$ha_resource" || test -z "$(grep -sE '"(vm|ct):{id}"' /etc/pve/ha/manager_status)""#),
        ]
    }

    /// A storage that reports no size is not checked. `pvesm status` has the total and the free KiB in columns 4 and 6.
    fn assert_backup_fits(&self, storage: &str, settings: &GuardSettings) -> Vec<String> {
        let size = if self.recovery_info.kind == GuestKind::Lxc { CONTAINER_DISK_SIZE } else { VM_DISK_SIZE };
        let reserve = settings.keep_free_space_mib;
        let needed = if settings.is_storage_overbooked { "0" } else { r#""$disks_mib""# };
        let mut commands = vec![
            "# The disks must fit on the storage.".to_owned(),
            format!(r#"config=$(pvesm extractconfig "$backup" | {CURRENT_SECTION})"#),
            format!(r#"sizes=$(echo "$config" | grep -oP '{size}' || echo 0)"#),
            r"disks_mib=$(LC_ALL=C numfmt --from=iec --to-unit=Mi $sizes | awk '{sum += $1} END {print sum}')"
                .to_owned(),
            format!(
                r#"space_mib=$(pvesm status --storage {storage} | awk '$4 + 0 {{print int($6 / 1024) - {reserve}}}'); test "${{space_mib:-$disks_mib}}" -ge {needed} {OR_REPORT_NO_ROOM}"#
            ),
        ];
        commands.extend(self.assert_memory_fits("echo \"$config\"", "backup_mib", settings));
        commands
    }

    /// `variable` gets the memory of the configuration that `print_config` prints. Proxmox's default is 512 MiB.
    fn assert_memory_fits(&self, print_config: &str, variable: &str, settings: &GuardSettings) -> Vec<String> {
        let Some(margin) = settings.memory_margin_mib else { return Vec::new() };
        let node = quote_for_shell(self.node.as_str());
        vec![
            "# The memory must fit on this node.".to_owned(),
            format!(r"{variable}=$({print_config} | grep -oP '{MEMORY_MIB}' || echo 512)"),
            format!(
                r"free_memory_mib=$(pvesh get /nodes/{node}/status --output-format json | perl -MJSON::PP -0ne '$m = decode_json($_)->{{memory}} and print int(($m->{{total}} - $m->{{used}}) / 2**20)')"
            ),
            format!(
                r#"test -z "$free_memory_mib" || test "$free_memory_mib" -ge $(( {variable} + {margin} )) {OR_REPORT_NO_ROOM}"#
            ),
        ]
    }

    fn disable_all_replication(&self) -> Vec<String> {
        let id = self.id;
        vec![format!(
            r#"for job in $(grep -soP '^\w+: *\K{id}-\d+' /etc/pve/replication.cfg); do pvesr disable "$job"; done"#
        )]
    }

    /// The source of a disk that was moved after the last reading may still exist, with outdated data.
    fn assert_attached_disks_current(&self, step: &RestoreStep, steps: &[RestoreStep]) -> Vec<String> {
        let RestoreStep::AttachDisks { disks, .. } = step else { return Vec::new() };
        let parked = steps.iter().find_map(|other| match other {
            RestoreStep::ShowChanges { outage, parked_on } => Some(self.oldest_parked_path(outage, parked_on.as_ref())),
            _ => None,
        });
        let Some(parked) = parked else { return Vec::new() };
        let mut commands =
            vec!["# If this stops, the disk has moved: attach what the parked file names, and go on.".to_owned()];
        for disk in disks {
            let key = quote_for_shell(&disk.key);
            let volume = quote_for_shell(&disk.volume);
            commands.push(format!("{CURRENT_SECTION} {parked} | grep ^{key}: | grep -qwF {volume}"));
        }
        commands
    }

    /// The file is edited directly, because `pct` cannot remove raw `lxc.*` lines.
    fn update_host_settings(&self, file: &str, outage: &str, parked_on: Option<&NodeName>) -> Vec<String> {
        let parked = self.oldest_parked_path(outage, parked_on);
        vec![
            "# Keep only those devices and paths of the node that the parked file has too.".to_owned(),
            format!(r"host_setting='{HOST_SETTING}'"),
            format!(r#"host_keys=$(grep -P "$host_setting" {file} | sed 's/[:= ].*/[:= ]/; s/^/^/')"#),
            format!(r#"test -z "$host_keys" || parked=$({CURRENT_SECTION} {parked})"#),
            format!(
                r#"test -z "$host_keys" || config=$(echo "$parked" | grep -P "$host_setting" | grep "$host_keys"; grep -vP "$host_setting" {file})"#
            ),
            format!(r#"test -z "$host_keys" || echo "$config" >{file}"#),
        ]
    }

    fn add_shared_paths(&self, file: &str, outage: &str, parked_on: Option<&NodeName>) -> Vec<String> {
        if self.recovery_info.kind != GuestKind::Lxc && self.recovery_info.setup.shared_paths.is_empty() {
            return Vec::new();
        }
        let parked = self.oldest_parked_path(outage, parked_on);
        vec![
            "# Add the shared disks and bind mounts that the restore has left out.".to_owned(),
            format!(r"taken=$(grep -oP '^(rootfs|[a-z]+\d+):|\bmp=[^,]+' {file} | sed 's/^mp=.*/&,/')"),
            format!(r#"mounts=$({CURRENT_SECTION} {parked} | grep -P '{SHARED_PATH}' | grep -vF "$taken" || true)"#),
            format!(r#"test -z "$mounts" || {{ config=$(cat {file}); printf '%s\n' "$mounts" "$config" >{file}; }}"#),
        ]
    }

    /// A volume with the ID on another storage is dropped from the copy by its isolation.
    fn assert_copy_id_unused(&self, storage: &str) -> Vec<String> {
        let id = self.id;
        vec![
            "# Nothing may refer to the ID of the copy.".to_owned(),
            format!(
                r#"test -z "$(grep -lsw {id} /etc/pve/{{ha/resources,replication,jobs,user}}.cfg; find /etc/pve/ -name '{id}.*')""#
            ),
            format!(r#"test -z "$(pvesm list {storage} --vmid {id} | grep -E ' (images|rootdir) ')""#),
        ]
    }
}

/// The node that has the guest's file, if the step compares its disks with the plan.
fn node_of_checked_disks<'s>(step: &'s RestoreStep, settings: &GuardSettings) -> Option<&'s NodeName> {
    match step {
        RestoreStep::AssertDiskUnchanged { node, .. } => Some(node),
        RestoreStep::MoveConfig { from: node, .. } | RestoreStep::ParkConfig { node, .. } => {
            settings.movable_disks.is_some().then_some(node)
        }
        _ => None,
    }
}

fn check_for_unplanned_disks(file: &str, guest: GuestId, settings: &GuardSettings) -> Vec<String> {
    let Some(movable) = &settings.movable_disks else { return Vec::new() };
    let volumes = movable.volumes.iter().map(|volume| quote_for_shell(volume));
    let storages = movable.storages.iter().map(|storage| format!("{}:*", quote_for_shell(storage)));
    let patterns: Vec<_> = volumes.chain(storages).collect();
    let planned = if patterns.is_empty() { "''".to_owned() } else { patterns.join(" | ") };
    let reaction = print_commands_to_report_disks(guest);
    vec![
        "# The plan must allow for each disk.".to_owned(),
        format!(r"disks=$({CURRENT_SECTION} {file} | grep -oP '{DISK_VOLUME}' || true)"),
        format!("for disk in $disks; do case $disk in {planned} ) ;; *) {reaction} ;; esac; done"),
    ]
}
