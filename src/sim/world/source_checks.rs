//! The checks that Proxmox makes on the source of a migration: mapped devices, the VNC clipboard, and volumes owned by
//! other guests.

use pitlane_model::ids::{GuestId, NodeName};
use pitlane_model::observed::GuestKind;

use super::migration_progress::SimMigration;
use super::{SimCluster, SimGuest};

/// The first QEMU machine version with which a guest that uses the VNC clipboard can be migrated live.
const CLIPBOARD_MOVES_SINCE: [u32; 2] = [10, 1];

impl SimCluster {
    /// Returns the error with which the migration task aborts at once because of mapped devices or the clipboard, if
    /// any.
    pub(super) fn device_migration_refusal_message(
        &self,
        id: GuestId,
        guest: &SimGuest,
        target: &NodeName,
    ) -> Option<String> {
        if guest.is_active() && guest.has_shared_directory() {
            return Some("can't migrate VM which uses local devices: virtiofs".to_owned());
        }
        let missing = self.device_keys_without_mapping(guest, target);
        if !missing.is_empty() {
            return Some(format!("can't migrate to '{target}': missing mapped devices {}", missing.join(", ")));
        }
        let fixed = guest.hardware.mapped.iter().filter(|(_, name)| !self.is_mapping_live_migratable(name));
        let fixed: Vec<String> = fixed.map(|(key, name)| format!("{key}:{name}")).collect();
        if guest.is_active() && !fixed.is_empty() {
            let devices = fixed.join(", ");
            return Some(format!("can't live migrate running VM which uses following mapped devices: {devices}"));
        }
        self.is_blocked_by_clipboard(id, guest).then(|| {
            "VMs with 'clipboard' set to 'vnc' are not live migratable with QEMU/machine versions older than 10.1!"
                .to_owned()
        })
    }

    /// Returns whether the guest is shut down before the migration aborts. Proxmox checks the owners of a container's
    /// volumes only after it has stopped the container.
    pub(super) fn is_guest_stopped_before_abort(&self, migration: &SimMigration) -> bool {
        let id = migration.call.guest;
        let has_foreign_volume =
            self.guests.get(&id).is_some_and(|guest| find_foreign_volume_and_refusal_reason(id, guest).is_some());
        migration.was_running && migration.call.kind == GuestKind::Lxc && has_foreign_volume
    }

    /// Returns the `local_resources` list of Proxmox's migration preconditions. Devices that are passed through without
    /// a resource mapping are left out.
    pub(crate) fn local_resource_names(&self, id: GuestId, guest: &SimGuest) -> Vec<String> {
        let directory = (guest.is_active() && guest.has_shared_directory()).then(|| "virtiofs".to_owned());
        let is_listed = |(key, name): &(&String, &String)| {
            !key.starts_with("hostpci") || guest.is_active() && !self.is_mapping_live_migratable(name)
        };
        let mapped = guest.hardware.mapped.iter().filter(is_listed).map(|(key, _)| key.clone());
        let clipboard = self.is_blocked_by_clipboard(id, guest).then(|| "clipboard=vnc".to_owned());
        directory.into_iter().chain(mapped).chain(clipboard).collect()
    }

    pub(crate) fn is_mapping_live_migratable(&self, name: &str) -> bool {
        self.mappings.get(name).is_some_and(|mapping| mapping.live)
    }

    fn is_blocked_by_clipboard(&self, id: GuestId, guest: &SimGuest) -> bool {
        let is_old = || match &guest.machine {
            Some(machine) => {
                let version = machine.split('+').next().and_then(|name| name.rsplit('-').next());
                let numbers = version.unwrap_or_default().split('.').map_while(|number| number.parse().ok());
                numbers.collect::<Vec<u32>>() < CLIPBOARD_MOVES_SINCE.to_vec()
            }
            None => self.last_start_node(id).is_some_and(|node| node.runs_proxmox_version_8()),
        };
        guest.hardware.vnc_clipboard && guest.is_active() && is_old()
    }
}

/// Finds a local volume of the guest that, judging by its name, belongs to another guest. Also returns Proxmox's reason
/// for not migrating the volume.
pub(super) fn find_foreign_volume_and_refusal_reason(id: GuestId, guest: &SimGuest) -> Option<(&str, String)> {
    guest.local_disks.keys().find_map(|volume| {
        let name = volume.rsplit([':', '/']).next()?;
        let owner = name.split('-').nth(1)?.parse().ok().filter(|owner| GuestId(*owner) != id)?;
        let why = match guest.kind {
            GuestKind::Qemu => format!("owned by other VM (owner = VM {owner})"),
            GuestKind::Lxc => format!("owned by other guest (owner = {owner})"),
        };
        Some((volume.as_str(), why))
    })
}
