use super::BackupMatch::{Certain, Changed, Guessed};
use super::VolumeFate::{Intact, Lost, Restored};
use super::*;
use crate::observed::{DriveSetting, GuestSetup};
use crate::recovery::BackupDescription;
use crate::time::Time;

const BACKUP: &str = "pbs:backup/vm/101/1970-01-01T00:00:00Z";

/// Each disk is written as `KEY VOLUME SIZE [excluded]`.
fn setup_with(disks: &str) -> GuestSetup {
    let parse = |disk: &str| {
        let words: Vec<_> = disk.split(' ').collect();
        GuestDisk {
            key: words[0].to_owned(),
            volume: words[1].to_owned(),
            bytes: words[2].parse().unwrap(),
            backed_up: words.len() == 3,
            replicated: true,
        }
    };
    GuestSetup { disks: disks.split(", ").map(parse).collect(), ..GuestSetup::default() }
}

fn guest_with(disks_in_backup: &str, disks_now: &str) -> GuestRecoveryInfo {
    let stored = serde_json::json!({
        "guest": 101, "name": "db", "kind": GuestKind::Qemu, "node": "pve1", "runs": true, "ha": false,
        "template": false, "memory": 1, "setup": setup_with(disks_now), "replicas": [], "backups": [], "paged": {},
    });
    let mut guest: GuestRecoveryInfo = serde_json::from_value(stored).unwrap();
    let description = BackupDescription { setup: setup_with(disks_in_backup), ..BackupDescription::default() };
    guest.descriptions.insert(BACKUP.to_owned(), description);
    guest
}

/// Only the storage `nas` survives.
fn fates_in_restore(guest: &GuestRecoveryInfo) -> Vec<VolumeFate> {
    let method = RestoreMethod::Restore { from: "pbs".into(), volume: Some(BACKUP.into()), to: "tank".into() };
    let plan = RestorePlan::new(method, None, DataState::AsOf(Time::UNIX_EPOCH));
    guest.volume_fates(&plan, |disk| disk.storage_name() == "nas").into_iter().map(|(_, fate)| fate).collect()
}

#[test]
fn a_disk_is_restored_only_if_the_backup_holds_its_volume() {
    let cases = [
        ("scsi0 tank:a 8", "scsi0 tank:a 8, scsi1 tank:b 8, scsi2 nas:c 8", vec![Restored(Certain), Lost, Intact]),
        ("scsi0 tank:a 8", "scsi0 tank:b 8", vec![Lost]),
        ("scsi0 tank:a 8", "scsi0 tank:a 4", vec![Lost]),
        ("scsi0 tank:a 8", "scsi0 tank:a 9", vec![Restored(Changed)]),
        ("scsi0 nas:a 8", "scsi0 tank:a 8", vec![Restored(Changed)]),
        ("scsi0 nas:a 8", "scsi0 nas:b 8", vec![Intact]),
        ("rootfs nas:a 8", "rootfs nas:b 8", vec![Lost]),
        ("efidisk0 nas:a 4", "efidisk0 tank:a 1", vec![Restored(Changed)]),
        ("scsi0 tank:a 8 excluded", "scsi0 tank:a 8", vec![Lost]),
        ("scsi0 nas:a 8 excluded", "scsi0 nas:a 8", vec![Intact]),
        ("scsi0 tank:a 8", "scsi0 tank:a 8 excluded", vec![Restored(Certain)]),
        ("scsi0 nas:a 8", "scsi0 nas:a 8 excluded", vec![Intact]),
        ("scsi0 tank:a 8, scsi1 tank:b 9", "scsi0 tank:b 9, scsi1 tank:a 8", vec![Restored(Changed); 2]),
        ("scsi0 tank:a 8", "scsi0 nas:b 8, scsi1 tank:a 8", vec![Lost, Restored(Changed)]),
    ];
    for (in_backup, now, expected) in cases {
        assert_eq!(fates_in_restore(&guest_with(in_backup, now)), expected, "{in_backup}, then {now}");
    }
}

#[test]
fn a_renumbered_volume_is_not_taken_for_the_disk_that_had_its_name() {
    let cases = [
        ("scsi0 tank:a 8, efidisk0 tank:b 1", "scsi0 tank:b 8, efidisk0 tank:a 1", vec![Restored(Changed); 2]),
        (
            "scsi0 tank:b 8, scsi1 tank:c 50 excluded",
            "scsi0 tank:a 8, scsi1 tank:b 50 excluded",
            vec![Restored(Changed), Lost],
        ),
        ("scsi1 tank:a 8, scsi2 tank:b 8 excluded", "scsi2 tank:a 8 excluded", vec![Lost]),
        ("scsi1 tank:a 8, scsi2 tank:b 50 excluded", "scsi2 tank:a 60 excluded", vec![Lost]),
        (
            "scsi0 tank:a 8, scsi1 tank:b 8 excluded",
            "scsi0 tank:b 8 excluded, scsi1 tank:a 8",
            vec![Lost, Restored(Changed)],
        ),
        ("scsi0 tank:vm-101-disk-1 8", "scsi0 tank:vm-101-disk-0 8", vec![Restored(Changed)]),
        ("scsi0 tank:vm-101-disk-1 8", "scsi0 tank:vm-101-disk-2 8", vec![Lost]),
    ];
    for (in_backup, now, expected) in cases {
        assert_eq!(fates_in_restore(&guest_with(in_backup, now)), expected, "{in_backup}, then {now}");
    }
}

#[test]
fn a_new_volume_with_the_name_of_a_deleted_one_is_not_in_the_backup() {
    let mut guest = guest_with("scsi0 tank:a 8", "scsi0 tank:a 8");
    guest.history.volume_origins.insert("tank:a".to_owned(), VolumeOrigin::Created(Time::MAX));
    assert_eq!(fates_in_restore(&guest), [Lost]);
    guest.history.volume_origins.insert("tank:a".to_owned(), VolumeOrigin::Created(Time::MIN));
    assert_eq!(fates_in_restore(&guest), [Restored(Certain)]);
}

#[test]
fn a_guess_makes_no_volume_outdated() {
    let mut guest = guest_with("scsi0 tank:a 8", "scsi0 tank:a 8");
    guest.descriptions.clear();
    let fates = fates_in_restore(&guest);
    assert_eq!(fates, [Restored(Guessed)]);
    assert!(!fates[0].is_outdated());
}

#[test]
fn an_empty_mount_point_at_the_path_of_an_intact_one_is_in_the_way() {
    let mut restored = setup_with("mp1 tank:a 8 excluded, mp2 tank:b 8 excluded");
    restored.drive_options = [("mp1".into(), "mp=/data/".into()), ("mp2".into(), "mp=/data/logs".into())].into();
    let mut guest = guest_with("mp1 tank:a 8 excluded", "mp0 nas:a 8 excluded");
    guest.setup.drive_options.insert("mp0".into(), "acl=1,mp=/data".into());
    assert_eq!(guest.find_mounts_in_the_way(&[&guest.setup.disks[0]], &restored), ["mp1"]);
    assert!(guest.find_mounts_in_the_way(&[&guest.setup.disks[0]], &guest.setup).is_empty());
}

#[test]
fn a_disk_whose_key_holds_other_restored_data_needs_a_free_key() {
    let guest = guest_with("scsi0 tank:a 8", "scsi0 nas:b 8, scsi1 tank:a 8");
    let backup = guest.backup_content(Some(BACKUP), DataState::Unknown);
    assert!(guest.would_displace_restored_disk(&guest.setup.disks[0], &backup, DataState::Unknown));
    assert_eq!(backup.setup.find_free_key_like("scsi0").as_deref(), Some("scsi1"));
    assert_eq!(backup.setup.find_free_key_like("rootfs"), None);
}

#[test]
fn a_backup_with_another_name_address_or_mount_path_makes_no_volume_outdated() {
    let changes: [fn(&mut BackupDescription); 3] = [
        |backup| backup.name = "payroll".into(),
        |backup| backup.setup.identity.macs = ["aa".into()].into(),
        |backup| backup.setup.drive_options = [("mp0".into(), "mp=/old".into())].into(),
    ];
    for change in changes {
        let mut guest = guest_with("mp0 tank:a 8", "mp0 tank:a 8");
        guest.setup.drive_options.insert("mp0".into(), "mp=/new".into());
        assert_eq!(fates_in_restore(&guest), [Restored(Certain)]);
        change(guest.descriptions.get_mut(BACKUP).unwrap());
        assert_eq!(fates_in_restore(&guest), [Restored(Changed)]);
    }
}

#[test]
fn a_restored_volume_displaces_a_shared_path_by_key_or_mount_path() {
    let mut guest = guest_with("rootfs tank:a 8", "rootfs tank:a 8");
    guest.kind = GuestKind::Lxc;
    guest.setup.add_shared_path("mp0", &DriveSetting::parse("/mnt/nas,mp=/data/,shared=1"));
    for (key, path, is_displaced) in [("mp0", "/srv", true), ("mp1", "/data", true), ("mp1", "/srv", false)] {
        let mut restored = GuestSetup::default();
        restored.add_disk(key, &DriveSetting::parse(&format!("tank:b,mp={path}")));
        assert_eq!(guest.find_displaced_shared_path(&restored).is_some(), is_displaced, "{key} at {path}");
    }
}
