use super::GuestKind::{Lxc, Qemu};
use super::*;

const SCHEMA_SETTINGS: &str = include_str!("../../../../tests/data/guest-settings.txt");

fn needs_of(kind: GuestKind, config: &str) -> Vec<SettingNeed> {
    let settings: Vec<_> = config.lines().map(|line| line.trim().split_once(':').expect("a key")).collect();
    Vec::from_iter(ClassifiedSettings::new(kind, &settings).needs)
}

#[test]
fn the_table_has_every_key_sub_key_and_value_of_the_schema() {
    let lines: Vec<_> = SCHEMA_SETTINGS.lines().filter(|line| !line.starts_with('#')).collect();
    assert!(lines.len() > 100);
    for line in lines {
        let mut words = line.split(' ');
        let kind = if words.next() == Some("qemu") { Qemu } else { Lxc };
        let key = words.next().expect("a key");
        assert!(find_class_of_key(kind, key).is_some(), "{key}");
        for value in words {
            let needs = needs_of(kind, &format!("{key}: {value}"));
            assert!(needs.iter().all(|need| need.kind != SettingNeedKind::Unknown), "{key}: {value}");
        }
    }
}

#[test]
fn unknown_keys_sub_keys_and_values_are_named_without_free_text() {
    for (kind, line, setting) in [
        (Qemu, "accelerator0: secret", "accelerator0"),
        (Qemu, "scsi: nas:vm-1-disk-0", "scsi"),
        (Qemu, "net1: virtio=BC:24:11:00:00:01,vdpa=1", "net1.vdpa"),
        (Qemu, "scsi0: nas:vm-1-disk-0,aio=spdk", "scsi0.aio=spdk"),
        (Qemu, "vga: venus,memory=64", "vga=venus"),
        (Qemu, "affinity: all", "affinity"),
        (Lxc, "bios: ovmf", "bios"),
        (Lxc, "lxc.landlock: 1", "lxc.landlock"),
    ] {
        assert_eq!(needs_of(kind, line), [SettingNeed { setting: setting.to_owned(), kind: SettingNeedKind::Unknown }]);
    }
}

#[test]
fn ordinary_guests_need_nothing() {
    let vm = "agent: 1,fstrim_cloned_disks=1
        boot: order=scsi0;ide2;net0
        cpu: host,flags=+aes;-pcid
        efidisk0: nas:vm-1-disk-0,efitype=4m,ms-cert=2023,pre-enrolled-keys=1,size=4M
        ipconfig0: ip=dhcp
        numa0: cpus=0-1,hostnodes=0,policy=bind
        rng0: source=/dev/urandom
        smbios1: uuid=1,base64=1,serial=YQ==
        startup: 2,up=30
        vga: serial0";
    assert_eq!(needs_of(Qemu, vm), []);
    let container = "features: nesting=1,mount=nfs;cifs
        dev0: /dev/net/tun,mode=0666
        lxc.apparmor.profile: unconfined
        lxc.cap.drop:
        lxc.cgroup2.devices.allow: a
        lxc.idmap: u 0 100000 65536
        lxc.mount.entry: tmpfs tmp tmpfs defaults
        lxc.mount.entry: /dev/net/tun dev/net/tun none bind,create=file";
    assert_eq!(needs_of(Lxc, container), []);
}

#[test]
fn the_serial_mounts_of_the_community_scripts_are_one_warning() {
    let mut container = "features: nesting=1".to_owned();
    for device in ["serial/by-id", "ttyUSB0", "ttyUSB1", "ttyACM0", "ttyACM1"] {
        container += &format!("\nlxc.mount.entry: /dev/{device}  dev/{device}  none bind,optional");
    }
    let needs = needs_of(Lxc, &container);
    let [need] = needs.as_slice() else { panic!("{needs:?}") };
    assert!(matches!(need.kind, SettingNeedKind::Unchecked(_)));
    assert!(need.is_declared_in(&["lxc.mount.entry=serial".to_owned()].into()));
}

#[test]
fn raw_keys_name_what_they_use_of_the_node() {
    for (line, name, is_tie) in [
        ("lxc.mount.entry: /dev/ttyUSB0 dev/ttyUSB0 none bind,optional", "/dev/ttyUSB0", true),
        ("lxc.hook.pre-start: /bin/sh /root/load.sh", "/root/load.sh", true),
        ("lxc.net.1.link: enp3s0", "enp3s0", true),
        ("lxc.include: /etc/lxc/gpu.conf", "/etc/lxc/gpu.conf", true),
        ("lxc.hook.autodev: sh -c 'modprobe coral'", "lxc.hook.autodev", false),
        ("lxc.idmap: u 1000 1000 1", "lxc.idmap", false),
    ] {
        let needs = needs_of(Lxc, line);
        assert_eq!((needs[0].name_to_declare(), needs[0].is_tie_to_node()), (name, is_tie));
    }
}

#[test]
fn a_declared_directory_covers_only_the_paths_below_it() {
    let needs = needs_of(Lxc, "dev0: /dev/dri/card0");
    for (offer, is_covered) in [("/dev/dri/card0", true), ("/dev/dri/", true), ("/dev/dr", false), ("", false)] {
        assert_eq!(needs[0].is_declared_in(&[offer.to_owned()].into()), is_covered, "{offer}");
    }
}

#[test]
fn unlisted_models_machines_and_included_files_are_named() {
    for (kind, key, known, other, name) in [
        (Qemu, "cpu", "EPYC-Rome", "Futurelake", "cpu=Futurelake"),
        (Qemu, "machine", "pc-q35-9.2+pve1", "microvm", "machine=microvm"),
        (Qemu, "hotplug", "disk,usb", "disk,gpu", "hotplug.gpu"),
        (Lxc, "lxc.include", "/usr/share/lxc/config/nesting.conf", "/usr/share/lxc/config/own.conf", "lxc.include"),
    ] {
        assert_eq!(needs_of(kind, &format!("{key}: {known}")), []);
        assert_eq!(needs_of(kind, &format!("{key}: {other}"))[0].setting, name);
    }
}

#[test]
fn a_path_on_a_storage_needs_that_storage() {
    for line in ["mp0: /mnt/pve/nas/media,mp=/media,shared=1", "lxc.mount.entry: /mnt/pve/nas media none bind"] {
        assert_eq!(needs_of(Lxc, line)[0].mounted_storage(&"pve1".into(), None), Some("nas"));
    }
}

#[test]
fn whatever_proxmox_notes_in_meta_needs_nothing() {
    for kind in [Qemu, Lxc] {
        assert_eq!(needs_of(kind, "meta: ctime=1765302092,rtime=1794320571482,uid=a1b2c3d4e5f6g7h8i9j0,later=1"), []);
    }
}
