//! What in a guest's configuration ties it to its machine. Pure.
//!
//! Proxmox's own preconditions are not enough: 8.x has none for containers, a locked guest has none at all, and none of them
//! look at bind mounts. A storage that our token cannot see counts as local: moving is then refused rather than tried.

use std::collections::{BTreeMap, BTreeSet};

use pitlane_model::observed::{GuestKind, Storage};

use super::wire::GuestConfig;

/// The keys of a virtual machine's disks and discs, without their numbers.
pub(super) const DRIVES: [&str; 6] = ["ide", "sata", "scsi", "virtio", "efidisk", "tpmstate"];

/// The ties of one guest.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Bindings {
    pub devices: BTreeSet<String>,
    /// Volume → bytes.
    pub local_disks: BTreeMap<String, u64>,
    pub local_cdrom: Option<String>,
    /// The drive that holds it.
    pub cdrom_drive: Option<String>,
    /// Storages under its disks, local and shared.
    pub storages: BTreeSet<String>,
    pub macs: BTreeSet<String>,
    pub bridges: BTreeSet<String>,
    /// On storage that is not shared.
    pub hookscript: Option<String>,
    /// Local volumes that replication leaves out.
    pub unreplicated: BTreeSet<String>,
}

pub fn of(kind: GuestKind, config: &GuestConfig, storages: &BTreeMap<String, Storage>) -> Bindings {
    let mut bound = Bindings::default();
    match kind {
        GuestKind::Qemu => qemu(&mut bound, config, storages),
        GuestKind::Lxc => lxc(&mut bound, config, storages),
    }
    for part in config.numbered("net").flat_map(|(_, value)| value.split(',')) {
        match part.split_once('=') {
            Some(("bridge", bridge)) => drop(bound.bridges.insert(bridge.to_owned())),
            Some((_, text)) if is_mac(text) => drop(bound.macs.insert(text.to_ascii_lowercase())),
            _ => {}
        }
    }
    let script = config
        .get("hookscript")
        .filter(|script| script.split_once(':').is_none_or(|(storage, _)| is_local(storage, storages)));
    bound.hookscript = script.map(str::to_owned);
    bound
}

/// The generated drive of a machine made from a cloud image, wherever it lies (`local:120/vm-120-cloudinit.qcow2`). It is copied
/// along, and is no obstacle.
pub fn is_cloudinit(volume: &str) -> bool {
    let name = volume.rsplit([':', '/']).next().unwrap_or(volume);
    let generated = name.strip_prefix("vm-").and_then(|rest| rest.split_once('-'));
    generated.is_some_and(|(id, rest)| {
        id.bytes().all(|b| b.is_ascii_digit()) && (rest == "cloudinit" || rest.starts_with("cloudinit."))
    })
}

fn qemu(bound: &mut Bindings, config: &GuestConfig, storages: &BTreeMap<String, Storage>) {
    for family in ["hostpci", "usb", "serial", "parallel", "virtiofs"] {
        let tied = config.numbered(family).filter(|(_, value)| !harmless(family, value));
        bound.devices.extend(tied.map(|(key, _)| key.to_owned()));
    }
    if config.get("ivshmem").is_some() {
        bound.devices.insert("ivshmem".to_owned());
    }
    for family in DRIVES {
        for (key, value) in config.numbered(family) {
            let drive = Drive::read(value);
            if drive.is_cdrom() {
                bound.cdrom(key, &drive, storages);
            } else {
                bound.disk(key, &drive, storages);
            }
        }
    }
}

/// A serial port on a socket and a USB port of the remote console are QEMU's own.
fn harmless(family: &str, value: &str) -> bool {
    match family {
        "serial" => value == "socket",
        "usb" => value.split(',').any(|part| part == "spice" || part == "host=spice"),
        _ => false,
    }
}

/// Devices that the kernel of every node has.
const EVERYWHERE: [&str; 2] = ["/dev/net/tun", "/dev/fuse"];

/// `/dev/net/tun,mode=0666` or `path=/dev/net/tun`.
fn device_path(value: &str) -> &str {
    let parts = || value.split(',').map(str::trim);
    parts().find_map(|part| part.strip_prefix("path=")).or_else(|| parts().next()).unwrap_or_default()
}

fn lxc(bound: &mut Bindings, config: &GuestConfig, storages: &BTreeMap<String, Storage>) {
    let rootfs = config.get("rootfs").map(|value| ("rootfs", value));
    for (key, value) in rootfs.into_iter().chain(config.numbered("mp")) {
        bound.disk(key, &Drive::read(value), storages);
    }
    let bound_to = |(_, value): &(&str, &str)| !EVERYWHERE.contains(&device_path(value));
    bound.devices.extend(config.numbered("dev").filter(bound_to).map(|(key, _)| key.to_owned()));
}

impl Bindings {
    fn disk(&mut self, key: &str, drive: &Drive<'_>, storages: &BTreeMap<String, Storage>) {
        self.storages.extend(drive.storage().map(str::to_owned));
        match drive.storage() {
            Some(storage) if is_local(storage, storages) => {
                self.local_disks.insert(drive.volume.to_owned(), drive.size());
                if drive.flag("replicate") == Some(false) {
                    self.unreplicated.insert(drive.volume.to_owned());
                }
            }
            Some(_) => {}
            // A path of the machine: a bind mount, or a device handed through.
            None if drive.volume.starts_with('/') && !drive.option_is("shared", "1") => {
                self.devices.insert(key.to_owned());
            }
            None => {}
        }
    }

    fn cdrom(&mut self, key: &str, drive: &Drive<'_>, storages: &BTreeMap<String, Storage>) {
        let local = match drive.storage() {
            Some(storage) => is_local(storage, storages) && !is_cloudinit(drive.volume),
            None => drive.volume != "none",
        };
        if local {
            self.local_cdrom = Some(drive.volume.to_owned());
            self.cdrom_drive = Some(key.to_owned());
        }
    }
}

/// `virtio=BC:24:11:00:00:01` and `hwaddr=…` carry one; `bridge=vmbr0` does not.
fn is_mac(text: &str) -> bool {
    text.len() == 17
        && text.split(':').count() == 6
        && text.split(':').all(|two| u8::from_str_radix(two, 16).is_ok())
}

fn is_local(storage: &str, storages: &BTreeMap<String, Storage>) -> bool {
    !storages.get(storage).is_some_and(|storage| storage.shared)
}

/// `local-lvm:vm-103-disk-0,size=32G`
pub(super) struct Drive<'a> {
    pub(super) volume: &'a str,
    options: Vec<(&'a str, &'a str)>,
}

impl<'a> Drive<'a> {
    pub(super) fn read(value: &'a str) -> Drive<'a> {
        let mut parts = value.split(',');
        let first = parts.next().unwrap_or_default();
        let volume = first.strip_prefix("file=").or(first.strip_prefix("volume=")).unwrap_or(first);
        Drive { volume, options: parts.filter_map(|part| part.split_once('=')).collect() }
    }

    pub(super) fn flag(&self, name: &str) -> Option<bool> {
        let (_, value) = self.options.iter().find(|(option, _)| *option == name)?;
        Some(["1", "on", "yes", "true"].iter().any(|yes| value.eq_ignore_ascii_case(yes)))
    }

    fn option_is(&self, name: &str, value: &str) -> bool {
        self.options.iter().any(|(n, v)| *n == name && *v == value)
    }

    pub(super) fn is_cdrom(&self) -> bool {
        self.volume == "cdrom" || self.option_is("media", "cdrom")
    }

    pub(super) fn storage(&self) -> Option<&'a str> {
        self.volume.split_once(':').filter(|_| !self.volume.starts_with('/')).map(|(storage, _)| storage)
    }

    /// `size=32G` in bytes; 0 where the configuration does not say.
    pub(super) fn size(&self) -> u64 {
        let Some((_, text)) = self.options.iter().find(|(name, _)| *name == "size") else { return 0 };
        let digits = text.trim_end_matches(|c: char| c.is_ascii_alphabetic());
        let power = match text.as_bytes()[digits.len()..].first().map(u8::to_ascii_uppercase) {
            None => 0,
            Some(b'K') => 1,
            Some(b'M') => 2,
            Some(b'G') => 3,
            Some(b'T') => 4,
            Some(_) => return 0,
        };
        let size = digits.parse::<f64>().unwrap_or(0.0) * 1024f64.powi(power);
        size.max(0.0) as u64
    }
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
            assert!(is_cloudinit(volume), "{volume}");
        }
        for volume in ["local:iso/cloudinit.iso", "local:iso/vm-cloudinit.iso", "local:vm-1-disk-0", "none"] {
            assert!(!is_cloudinit(volume), "{volume}");
        }
    }

    fn config(json: &str) -> GuestConfig {
        serde_json::from_str(json).expect("a configuration")
    }

    fn storages() -> BTreeMap<String, Storage> {
        let storage = |shared| Storage { shared, free: None, inactive: false };
        [("ceph".to_owned(), storage(true)), ("local".to_owned(), storage(false))].into()
    }

    #[test]
    fn a_guest_on_shared_storage_without_devices_is_free() {
        let json = r#"{"scsi0":"ceph:vm-1-disk-0,size=32G","ide2":"none,media=cdrom","serial0":"socket","usb0":"spice",
            "net0":"virtio=BC:24:11:00:00:01,bridge=vmbr0","cpu":"host,flags=+aes","ide3":"local:vm-1-cloudinit,media=cdrom","memory":"64"}"#;
        let bound = of(GuestKind::Qemu, &config(json), &storages());
        assert!(bound.devices.is_empty() && bound.local_disks.is_empty() && bound.local_cdrom.is_none());
        assert_eq!(bound.storages, ["ceph".to_owned()].into());
        assert_eq!(bound.macs, ["bc:24:11:00:00:01".to_owned()].into());
    }

    #[test]
    fn disks_discs_and_devices_of_the_machine_are_found() {
        let json = r#"{"scsi0":"local:1/vm-1-disk-0.qcow2,size=1536M","efidisk0":"local:1/efi.raw,size=528K",
            "ide2":"local:iso/debian.iso,media=cdrom,size=1G","hostpci0":"0000:01:00","usb1":"host=1-2","virtio1":"/dev/sdb"}"#;
        let bound = of(GuestKind::Qemu, &config(json), &storages());
        let disks =
            [("local:1/efi.raw".to_owned(), 528 << 10), ("local:1/vm-1-disk-0.qcow2".to_owned(), 1536 << 20)];
        assert_eq!(bound.local_disks, disks.into());
        assert_eq!(bound.local_cdrom.as_deref(), Some("local:iso/debian.iso"));
        assert_eq!(bound.devices.into_iter().collect::<Vec<_>>(), ["hostpci0", "usb1", "virtio1"]);
    }

    #[test]
    fn a_container_is_tied_by_bind_mounts_but_not_by_shared_ones() {
        let json = r#"{"rootfs":"ceph:vm-2-disk-0,size=8G","mp0":"/srv/data,mp=/data","mp1":"/mnt/nfs,mp=/n,shared=1","dev0":"/dev/ttyUSB0"}"#;
        let bound = of(GuestKind::Lxc, &config(json), &storages());
        assert_eq!(bound.devices.into_iter().collect::<Vec<_>>(), ["dev0", "mp0"]);
        assert!(bound.local_disks.is_empty());
    }

    #[test]
    fn a_storage_we_cannot_see_counts_as_local() {
        let bound = of(GuestKind::Lxc, &config(r#"{"rootfs":"hidden:vm-2-disk-0,size=8G"}"#), &storages());
        assert_eq!(bound.local_disks, [("hidden:vm-2-disk-0".to_owned(), 8 << 30)].into());
    }
}
