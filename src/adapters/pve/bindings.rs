//! Finds what in a guest's configuration binds it to its node, without any I/O.
//!
//! Proxmox's own check of migration preconditions is not enough. It never covers bind mounts, it is unavailable for
//! locked guests, and 8.x lacks it for containers. A storage that pitlane's token cannot see counts as local, so that
//! the migration is refused rather than tried.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::observed::{ClassifiedSettings, DRIVE_KEY_PREFIXES, DriveSetting, GuestKind, StorageStatus};

use super::wire::RawGuestConfig;

/// The devices, volumes and networks that one guest uses on its node.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct GuestBindings {
    pub devices: BTreeSet<String>,
    /// The size in bytes of each local volume.
    pub local_disks: BTreeMap<String, u64>,
    pub local_cdrom: Option<String>,
    /// The key of the drive that holds `local_cdrom`.
    pub cdrom_drive: Option<String>,
    /// The storages of the guest's disks, both local and shared.
    pub storages: BTreeSet<String>,
    pub macs: BTreeSet<String>,
    pub bridges: BTreeSet<String>,
    /// The hook script, if it is on a storage that is not shared.
    pub hookscript: Option<String>,
    /// The local volumes that are excluded from replication.
    pub unreplicated: BTreeSet<String>,
}

pub(crate) fn find_guest_bindings(
    kind: GuestKind,
    config: &RawGuestConfig,
    storages: &BTreeMap<String, StorageStatus>,
) -> GuestBindings {
    let devices = ClassifiedSettings::new(kind, &config.all_settings()).devices;
    let mut bindings = GuestBindings { devices, ..GuestBindings::default() };
    match kind {
        GuestKind::Qemu => add_vm_bindings(&mut bindings, config, storages),
        GuestKind::Lxc => add_container_bindings(&mut bindings, config, storages),
    }
    for part in config.numbered_keys_and_values("net").flat_map(|(_, value)| value.split(',')) {
        match part.split_once('=') {
            Some(("bridge", bridge)) => drop(bindings.bridges.insert(bridge.to_owned())),
            Some((_, text)) if is_mac_address(text) => drop(bindings.macs.insert(text.to_ascii_lowercase())),
            _ => {}
        }
    }
    let script = config
        .get("hookscript")
        .filter(|script| script.split_once(':').is_none_or(|(storage, _)| is_local_storage(storage, storages)));
    bindings.hookscript = script.map(str::to_owned);
    bindings
}

/// Whether a volume is a generated cloud-init drive, on any storage (`local:120/vm-120-cloudinit.qcow2`). It migrates
/// with the guest and is no obstacle.
pub(crate) fn is_cloudinit_drive(volume: &str) -> bool {
    let name = volume.rsplit([':', '/']).next().unwrap_or(volume);
    let generated = name.strip_prefix("vm-").and_then(|rest| rest.split_once('-'));
    generated.is_some_and(|(id, rest)| {
        id.bytes().all(|b| b.is_ascii_digit()) && (rest == "cloudinit" || rest.starts_with("cloudinit."))
    })
}

fn add_vm_bindings(bindings: &mut GuestBindings, config: &RawGuestConfig, storages: &BTreeMap<String, StorageStatus>) {
    for family in DRIVE_KEY_PREFIXES {
        for (key, value) in config.numbered_keys_and_values(family) {
            let drive = DriveSetting::parse(value);
            if drive.is_cdrom() {
                bindings.add_cdrom(key, &drive, storages);
            } else {
                bindings.add_disk(key, &drive, storages);
            }
        }
    }
}

fn add_container_bindings(
    bindings: &mut GuestBindings,
    config: &RawGuestConfig,
    storages: &BTreeMap<String, StorageStatus>,
) {
    let rootfs = config.get("rootfs").map(|value| ("rootfs", value));
    for (key, value) in rootfs.into_iter().chain(config.numbered_keys_and_values("mp")) {
        bindings.add_disk(key, &DriveSetting::parse(value), storages);
    }
}

impl GuestBindings {
    fn add_disk(&mut self, key: &str, drive: &DriveSetting<'_>, storages: &BTreeMap<String, StorageStatus>) {
        self.storages.extend(drive.storage_name().map(str::to_owned));
        match drive.storage_name() {
            Some(storage) if is_local_storage(storage, storages) => {
                self.local_disks.insert(drive.volume.to_owned(), drive.size_bytes());
                if drive.bool_option("replicate") == Some(false) {
                    self.unreplicated.insert(drive.volume.to_owned());
                }
            }
            Some(_) => {}
            // A path on the node: a bind mount, or a passed-through device.
            None if drive.volume.starts_with('/') && !drive.has_option_value("shared", "1") => {
                self.devices.insert(key.to_owned());
            }
            None => {}
        }
    }

    fn add_cdrom(&mut self, key: &str, drive: &DriveSetting<'_>, storages: &BTreeMap<String, StorageStatus>) {
        let local = match drive.storage_name() {
            Some(storage) => is_local_storage(storage, storages) && !is_cloudinit_drive(drive.volume),
            None => drive.volume != "none",
        };
        if local {
            self.local_cdrom = Some(drive.volume.to_owned());
            self.cdrom_drive = Some(key.to_owned());
        }
    }
}

/// Whether the text is a MAC address, as in `virtio=BC:24:11:00:00:01` or `hwaddr=…`.
fn is_mac_address(text: &str) -> bool {
    text.len() == 17 && text.split(':').count() == 6 && text.split(':').all(|two| u8::from_str_radix(two, 16).is_ok())
}

fn is_local_storage(storage: &str, storages: &BTreeMap<String, StorageStatus>) -> bool {
    !storages.get(storage).is_some_and(|storage| storage.shared)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cloudinit_drive_is_known_by_its_name_on_any_storage() {
        for volume in [
            "local-lvm:vm-101-cloudinit",
            "local:120/vm-120-cloudinit.qcow2",
            "tank:vm-7-cloudinit",
            "nas:images/9/vm-9-cloudinit.raw",
        ] {
            assert!(is_cloudinit_drive(volume), "{volume}");
        }
        for volume in ["local:iso/cloudinit.iso", "local:iso/vm-cloudinit.iso", "local:vm-1-disk-0", "none"] {
            assert!(!is_cloudinit_drive(volume), "{volume}");
        }
    }

    fn config_from_json(json: &str) -> RawGuestConfig {
        serde_json::from_str(json).expect("a configuration")
    }

    fn shared_and_local_storages() -> BTreeMap<String, StorageStatus> {
        let storage = |shared| StorageStatus { shared, free: None, inactive: false };
        [("ceph".to_owned(), storage(true)), ("local".to_owned(), storage(false))].into()
    }

    #[test]
    fn a_guest_on_shared_storage_without_devices_has_no_bindings() {
        let json = r#"{"scsi0":"ceph:vm-1-disk-0,size=32G","ide2":"none,media=cdrom","serial0":"socket","usb0":"spice",
            "net0":"virtio=BC:24:11:00:00:01,bridge=vmbr0","cpu":"host,flags=+aes","ide3":"local:vm-1-cloudinit,media=cdrom","memory":"64"}"#;
        let bindings = find_guest_bindings(GuestKind::Qemu, &config_from_json(json), &shared_and_local_storages());
        assert!(bindings.devices.is_empty() && bindings.local_disks.is_empty() && bindings.local_cdrom.is_none());
        assert_eq!(bindings.storages, ["ceph".to_owned()].into());
        assert_eq!(bindings.macs, ["bc:24:11:00:00:01".to_owned()].into());
    }

    #[test]
    fn disks_discs_and_devices_of_the_machine_are_found() {
        let json = r#"{"scsi0":"local:1/vm-1-disk-0.qcow2,size=1536M","efidisk0":"local:1/efi.raw,size=528K",
            "ide2":"local:iso/debian.iso,media=cdrom,size=1G","hostpci0":"0000:01:00","usb1":"host=1-2","virtio1":"/dev/sdb"}"#;
        let bindings = find_guest_bindings(GuestKind::Qemu, &config_from_json(json), &shared_and_local_storages());
        let disks = [("local:1/efi.raw".to_owned(), 528 << 10), ("local:1/vm-1-disk-0.qcow2".to_owned(), 1536 << 20)];
        assert_eq!(bindings.local_disks, disks.into());
        assert_eq!(bindings.local_cdrom.as_deref(), Some("local:iso/debian.iso"));
        assert_eq!(bindings.devices.into_iter().collect::<Vec<_>>(), ["hostpci0", "usb1", "virtio1"]);
    }

    #[test]
    fn a_container_is_tied_by_bind_mounts_but_not_by_shared_ones() {
        let json = r#"{"rootfs":"ceph:vm-2-disk-0,size=8G","mp0":"/srv/data,mp=/data","mp1":"/mnt/nfs,mp=/n,shared=1","dev0":"/dev/ttyUSB0"}"#;
        let bindings = find_guest_bindings(GuestKind::Lxc, &config_from_json(json), &shared_and_local_storages());
        assert_eq!(bindings.devices.into_iter().collect::<Vec<_>>(), ["dev0", "mp0"]);
        assert!(bindings.local_disks.is_empty());
    }

    #[test]
    fn a_storage_we_cannot_see_counts_as_local() {
        let bindings = find_guest_bindings(
            GuestKind::Lxc,
            &config_from_json(r#"{"rootfs":"hidden:vm-2-disk-0,size=8G"}"#),
            &shared_and_local_storages(),
        );
        assert_eq!(bindings.local_disks, [("hidden:vm-2-disk-0".to_owned(), 8 << 30)].into());
    }
}
