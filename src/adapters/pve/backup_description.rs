//! Reads the guest configuration that is stored in a backup.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use pitlane_model::ids::NodeName;
use pitlane_model::observed::{DriveSetting, GuestDisk, GuestKind, GuestSetup};
use pitlane_model::recovery::BackupDescription;
use pitlane_model::seen::PortError;
use pitlane_model::text::sanitize::sanitize_name;
use serde_json::json;

use super::calls;
use super::client::{MemberRoute, PveClient};
use super::requirements::named_or_bare_property_value;
use super::setup::parse_guest_setup;
use super::wire::{PerlMap, PerlString, RawConfigValue, RawGuestConfig};

/// Proxmox's default for VMs and containers.
const DEFAULT_MEMORY_MIB: u64 = 512;
/// Twice the largest file of the cluster file system, to allow for JSON's escapes.
const TEXT_BYTES_MAX: usize = 2 << 20;
const READ_TIMEOUT: Duration = Duration::from_secs(20);

pub(super) async fn read_backup_description(
    client: &PveClient,
    node: &NodeName,
    kind: GuestKind,
    volume: &str,
) -> Result<BackupDescription, PortError> {
    let mut call = calls::backup_config(node.as_str(), volume);
    call.deadline = Some(READ_TIMEOUT);
    let text = client.send_background_read(&call, &MemberRoute::default(), TEXT_BYTES_MAX).await?;
    parse_backup_description(kind, &text)
}

/// Parses what `pvesm extractconfig` prints.
///
/// # Errors
/// The text is too long, or not the configuration of such a guest.
pub fn parse_backup_description(kind: GuestKind, text: &str) -> Result<BackupDescription, PortError> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(PortError::BadResponse("the configuration in the backup has more than 2 MiB".to_owned()));
    }
    let invalid = |what: &str| PortError::BadResponse(format!("the configuration in the backup has no valid {what}"));
    let config = parse_config_file(text);
    let mut setup = parse_guest_setup(kind, &config);
    if setup.disks.is_empty() && setup.identity.is_empty() && config.get("memory").is_none() {
        return Err(invalid("settings"));
    }
    let memory_mib: u64 = match config.get("memory") {
        None => DEFAULT_MEMORY_MIB,
        Some(setting) => {
            let current = named_or_bare_property_value(setting, "current");
            current.and_then(|mib| mib.parse().ok()).ok_or_else(|| invalid("memory size"))?
        }
    };
    mark_held_disks(&mut setup, &config, text);
    let name = sanitize_name(config.get("name").or(config.get("hostname")).unwrap_or_default());
    Ok(BackupDescription { name, memory: memory_mib.saturating_mul(1 << 20), setup })
}

/// Returns the settings in the form of the API. A restore brings back neither snapshots nor unused volumes, and tags may
/// name a customer.
fn parse_config_file(text: &str) -> RawGuestConfig {
    let mut settings = BTreeMap::new();
    let mut raw_lxc = Vec::new();
    for line in text.lines().take_while(|line| !line.starts_with('[')).filter(|line| !line.starts_with('#')) {
        let Some((key, value)) = line.split_once([':', '=']) else { continue };
        let key = key.trim();
        let value = value.trim();
        if key.starts_with("lxc.") {
            raw_lxc.push([key, value]);
        } else if !key.starts_with("unused") && !["description", "parent", "tags"].contains(&key) {
            settings.insert(key.to_owned(), RawConfigValue::One(PerlString(value.to_owned())));
        }
    }
    settings.insert("lxc".to_owned(), RawConfigValue::Other(json!(raw_lxc)));
    RawGuestConfig(PerlMap(settings))
}

/// A VM's backup has a line `#qmdump#map:scsi0:…` for each disk that it holds. Without such lines, as for a container,
/// the `backup` options decide.
fn mark_held_disks(setup: &mut GuestSetup, config: &RawGuestConfig, text: &str) {
    let mut held: BTreeSet<&str> =
        text.lines().filter_map(|line| line.strip_prefix("#qmdump#map:")?.split(':').next()).collect();
    if held.is_empty() {
        return;
    }
    for disk in &mut setup.disks {
        disk.backed_up = held.remove(disk.key.as_str());
    }
    // A physical disk of the node is restored as an ordinary volume, and needs space like one.
    for key in held {
        if let Some(drive) = config.get(key).map(DriveSetting::parse).filter(|drive| drive.volume.starts_with('/')) {
            let volume = drive.volume.to_owned();
            let bytes = drive.size_bytes();
            setup.disks.push(GuestDisk { key: key.to_owned(), volume, bytes, backed_up: true, replicated: false });
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk_key_gib_held(description: &BackupDescription) -> Vec<(&str, u64, bool)> {
        description.setup.disks.iter().map(|disk| (disk.key.as_str(), disk.bytes >> 30, disk.backed_up)).collect()
    }

    #[test]
    fn a_vm_backup_holds_the_disks_of_its_map_and_no_secret_is_kept() {
        let text = "#note: secret\ncipassword: secret\nargs: -spice password=secret\nhostpci0: 0000:03:00.0\n\
            memory: current=4096\nscsi0: tank:vm-1-disk-0,size=8G\nscsi1: tank:vm-1-disk-1,size=9G\n\
            scsi2: /dev/sdb,size=1T\nsmbios1: uuid=AB\n[special:cloudinit]\nmemory: 1\n\
            #qmdump#map:scsi0:drive-scsi0:tank:raw:\n#qmdump#map:scsi2:drive-scsi2::raw:\n";
        let read = parse_backup_description(GuestKind::Qemu, text).expect("valid");
        assert_eq!(disk_key_gib_held(&read), [("scsi0", 8, true), ("scsi1", 9, false), ("scsi2", 1024, true)]);
        assert_eq!((read.memory, read.setup.identity.uuid.as_deref()), (4 << 30, Some("ab")));
        assert!(read.setup.devices.contains("hostpci0"));
        assert!(!format!("{read:?}").contains("secret"));
    }

    #[test]
    fn a_container_backup_holds_the_mount_points_that_ask_for_it() {
        let text = "rootfs: tank:subvol-2-disk-0,size=8G\nmp0: tank:subvol-2-disk-1,mp=/a,size=9G\n\
            mp1: tank:subvol-2-disk-2,mp=/b,backup=1,size=1G\nmp2: /srv,mp=/c\nlxc.include = /root/more.conf\n";
        let read = parse_backup_description(GuestKind::Lxc, text).expect("valid");
        assert_eq!(disk_key_gib_held(&read), [("rootfs", 8, true), ("mp0", 9, false), ("mp1", 1, true)]);
        assert_eq!(read.memory, 512 << 20);
        assert!(read.setup.devices.contains("mp2"));
        assert!(read.setup.requirements.settings.iter().any(|need| need.setting == "lxc.include"));
    }

    #[test]
    fn other_text_is_not_taken_for_an_empty_guest() {
        for text in ["", "Error: no such snapshot\n", "memory: much\n"] {
            assert!(parse_backup_description(GuestKind::Qemu, text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_description_that_no_cluster_could_hold_is_refused() {
        let text = format!("memory: 512\nname: {}\n", "x".repeat(TEXT_BYTES_MAX));
        let refusal = parse_backup_description(GuestKind::Qemu, &text).expect_err("too long");
        assert!(refusal.to_string().contains("more than 2 MiB"), "{refusal}");
    }
}
