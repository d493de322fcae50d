//! Converts a guest's configuration and the backup jobs to the types that the recovery catalog stores.

use std::collections::BTreeMap;

use pitlane_model::customers::parse_customer_id_from_notes;
use pitlane_model::ids::GuestId;
use pitlane_model::observed::{BackupJob, DRIVE_KEY_PREFIXES, DriveSetting, GuestKind, GuestSetup, JobGuests};

use super::bindings;
use super::views::is_flag_set;
use super::wire::{BackupJobRow, PerlBool, PerlString, RawGuestConfig};

pub(crate) fn parse_guest_setup(kind: GuestKind, config: &RawGuestConfig) -> GuestSetup {
    let startup = || config.get("startup").unwrap_or_default().split(',');
    let startup_secs = |prefix: &str| startup().find_map(|part| part.strip_prefix(prefix)?.parse::<u32>().ok());
    let network = config.numbered_keys_and_values("net").chain(config.numbered_keys_and_values("ipconfig"));
    let mut setup = GuestSetup {
        identity: super::identity::identity_from_config(kind, config),
        devices: bindings::find_guest_bindings(kind, config, &BTreeMap::new()).devices,
        hookscript: config.get("hookscript").map(str::to_owned),
        requirements: super::requirements::parse_requirements(kind, config),
        onboot: config.is_option_enabled("onboot"),
        protected: config.is_option_enabled("protection"),
        has_snapshots: config.get("parent").is_some(),
        unused: config
            .numbered_keys_and_values("unused")
            .map(|(_, value)| DriveSetting::parse(value).volume.to_owned())
            .collect(),
        start_order: startup().find_map(|part| part.trim_start_matches("order=").parse().ok()),
        start_delay_secs: startup_secs("up="),
        shutdown_secs: startup_secs("down="),
        network: network.map(|(key, value)| (key.to_owned(), value.to_owned())).collect(),
        tags: config.get("tags").iter().flat_map(|tags| tags.split([';', ',', ' '])).map(str::to_lowercase).collect(),
        customer: config.get("description").and_then(parse_customer_id_from_notes),
        ..GuestSetup::default()
    };
    let numbered = DRIVE_KEY_PREFIXES.iter().chain(&["mp"]).flat_map(|family| config.numbered_keys_and_values(family));
    for (key, value) in config.get("rootfs").map(|value| ("rootfs", value)).into_iter().chain(numbered) {
        let drive = DriveSetting::parse(value);
        let key = key.to_owned();
        let volume = drive.volume.to_owned();
        if bindings::is_cloudinit_drive(&volume) {
            setup.cloudinit = Some((key, volume));
        } else if drive.is_cdrom() {
            setup.discs.extend((volume != "none").then_some((key, volume)));
        } else if drive.storage_name().is_some() {
            setup.add_disk(&key, &drive);
        } else if drive.has_option_value("shared", "1") {
            setup.add_shared_path(&key, &drive);
        }
    }
    setup
}

/// Converts a backup job. Its guests are selected as vzdump does: those of its pool if it names one, otherwise those in
/// its list, otherwise all.
pub(crate) fn backup_job_from_row(row: &BackupJobRow) -> BackupJob {
    let ids = |list: &Option<PerlString>| {
        list.iter().flat_map(|list| list.split([',', ';', ' '])).filter_map(|id| id.parse().ok().map(GuestId)).collect()
    };
    BackupJob {
        id: row.id.0.clone(),
        enabled: row.enabled != Some(PerlBool(false)),
        storage: row.storage.as_ref().map(|name| name.0.clone()),
        node: row.node.as_deref().map(Into::into),
        guests: match &row.pool {
            Some(pool) => JobGuests::Pool(pool.0.clone()),
            None if row.vmid.is_none() && (is_flag_set(row.all) || row.exclude.is_some()) => {
                JobGuests::AllBut(ids(&row.exclude))
            }
            None => JobGuests::Listed(ids(&row.vmid)),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk_key_gib_backed_up_replicated(setup: &GuestSetup) -> Vec<(&str, u64, bool, bool)> {
        setup.disks.iter().map(|disk| (disk.key.as_str(), disk.bytes >> 30, disk.backed_up, disk.replicated)).collect()
    }

    #[test]
    fn disks_say_whether_backups_and_replicas_have_them() {
        let read = |kind, json| parse_guest_setup(kind, &serde_json::from_str(json).expect("a configuration"));
        let vm = read(
            GuestKind::Qemu,
            r#"{"scsi0":"tank:vm-1-disk-0,size=32G","scsi1":"tank:vm-1-disk-1,backup=no,replicate=0,size=1T","unused0":"tank:vm-1-disk-2",
            "ide2":"local:iso/a.iso,media=cdrom","ide3":"tank:vm-1-cloudinit,media=cdrom","startup":"up=30,order=2",
            "protection":1,"parent":"before-upgrade"}"#,
        );
        assert_eq!(disk_key_gib_backed_up_replicated(&vm), [("scsi0", 32, true, true), ("scsi1", 1024, false, false)]);
        assert_eq!((vm.backup_bytes(), vm.start_order, vm.discs.len()), (32 << 30, Some(2), 1));
        assert_eq!(vm.cloudinit, Some(("ide3".to_owned(), "tank:vm-1-cloudinit".to_owned())));
        assert_eq!(vm.unused, ["tank:vm-1-disk-2".to_owned()].into());
        assert_eq!(vm.drive_options, [("scsi1".to_owned(), "backup=no,replicate=0".to_owned())].into());
        assert!(vm.protected && vm.has_snapshots);
        let ct = read(
            GuestKind::Lxc,
            r#"{"rootfs":"tank:subvol-2-disk-0,size=8G","mp0":"tank:subvol-2-disk-1,mp=/a,size=9G","mp1":"tank:subvol-2-disk-2,mp=/b,backup=1,size=1G",
            "mp2":"/srv,mp=/c","net0":"name=eth0,bridge=vmbr0,ip=192.0.2.7/24,ip6=auto"}"#,
        );
        assert_eq!(
            disk_key_gib_backed_up_replicated(&ct),
            [("rootfs", 8, true, true), ("mp0", 9, false, true), ("mp1", 1, true, true)]
        );
        assert_eq!((ct.network_option_values("ip").collect(), ct.devices.len()), (vec!["192.0.2.7/24"], 1));
    }

    #[test]
    fn the_startup_option_gives_the_order_and_both_times() {
        for (json, expected) in [
            (r#"{"startup":"order=1,up=5,down=20"}"#, (Some(1), Some(5), Some(20))),
            (r#"{"startup":"down=600,3"}"#, (Some(3), None, Some(600))),
            (r#"{"startup":"up=30"}"#, (None, Some(30), None)),
            ("{}", (None, None, None)),
        ] {
            let setup = parse_guest_setup(GuestKind::Qemu, &serde_json::from_str(json).expect(json));
            assert_eq!((setup.start_order, setup.start_delay_secs, setup.shutdown_secs), expected, "{json}");
        }
    }

    #[test]
    fn a_job_takes_a_pool_a_list_or_all() {
        for (json, enabled, guests) in [
            (
                r#"{"id":"a","vmid":"100,101","enabled":0}"#,
                false,
                JobGuests::Listed([GuestId(100), GuestId(101)].into()),
            ),
            (r#"{"id":"a","exclude":100}"#, true, JobGuests::AllBut([GuestId(100)].into())),
            (r#"{"id":"a","all":1}"#, true, JobGuests::AllBut([].into())),
            (r#"{"id":"a","pool":"acme","all":0}"#, true, JobGuests::Pool("acme".into())),
        ] {
            let job = backup_job_from_row(&serde_json::from_str(json).expect(json));
            assert_eq!((job.enabled, job.guests), (enabled, guests), "{json}");
        }
    }
}
