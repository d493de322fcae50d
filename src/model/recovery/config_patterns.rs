//! Perl regular expressions for one line of a guest's configuration. The printed commands give them to `grep -P`, and
//! the script has them in `Rules.pm`. Both put them in single quotes. `\K` marks where the wanted value begins.

/// The patterns with their names in the script.
pub const ALL_BY_NAME: [(&str, &str); 10] = [
    ("vm_disk_size", VM_DISK_SIZE),
    ("container_disk_size", CONTAINER_DISK_SIZE),
    ("memory_mib", MEMORY_MIB),
    ("disk_volume", DISK_VOLUME),
    ("host_setting", HOST_SETTING),
    ("shared_path", SHARED_PATH),
    ("harmless_vm_key", HARMLESS_VM_KEY),
    ("harmless_container_key", HARMLESS_CONTAINER_KEY),
    ("harmless_value", HARMLESS_VALUE),
    ("unremovable_key", UNREMOVABLE_KEY),
];

/// The size of a disk that the restore of a VM creates.
pub const VM_DISK_SIZE: &str =
    r"^(ide|sata|scsi|virtio|efidisk|tpmstate)\d+: (?!.*(media=cdrom|backup=(0|no|off|false))).*,size=\K[\d.]+[KMGT]?";

/// The restore of a container also creates the mount points that its backup lacks.
pub const CONTAINER_DISK_SIZE: &str = r"^(rootfs|mp\d+): (?!/).*,size=\K[\d.]+[KMGT]?";

pub const MEMORY_MIB: &str = r"^memory: (current=)?\K\d+";

/// The volume of a disk on a storage. CD and cloud-init drives hold no data.
pub const DISK_VOLUME: &str = concat!(
    r"^(rootfs|(ide|sata|scsi|virtio|efidisk|tpmstate|mp)\d+): (?!.*(media=cdrom|-cloudinit))",
    r"(.*\b(file|volume)=)?\K[\w.-]+:[^,]+",
);

/// A setting that uses a device, a file or another resource of the node.
pub const HOST_SETTING: &str = concat!(
    r"^((hostpci|usb|parallel|virtiofs|dev)\d+|hookscript|args|cicustom|ivshmem|affinity|hugepages):",
    r"|^lxc\.(?!idmap|arch|uts|environment|init|signal|prlimit)",
    r"|^(ide|sata|scsi|virtio|mp|serial)\d+: (.*,)?(file=|volume=)?/",
);

/// A physical disk or a directory that is the same on all nodes.
pub const SHARED_PATH: &str = r"^(ide|sata|scsi|virtio|mp)\d+: (?=.*\bshared=1)(.*,)?(file=|volume=)?/";

/// A test copy keeps only what is known to stay inside the guest, so a setting that a later Proxmox adds is removed.
pub const HARMLESS_VM_KEY: &str = concat!(
    r"^(acpi|agent|allow-ksm|amd-sev|arch|audio|balloon|bios|boot|bootdisk|cipassword|citype|ciupgrade|ciuser|cores",
    r"|cpu|cpulimit|cpuunits|hotplug|intel-tdx|ipconfig|keyboard|kvm|localtime|lock|machine|memory|meta|name",
    r"|nameserver|numa|ostype|reboot|scsihw|searchdomain|shares|smbios|smp|sockets|spice_enhancements|sshkeys",
    r"|startdate|tablet|tdf|template|vcpus|vga|vmgenid|watchdog)\d*:",
);

pub const HARMLESS_CONTAINER_KEY: &str = concat!(
    r"^(arch|cmode|console|cores|cpulimit|cpuunits|entrypoint|env|features|hostname|lock|memory|nameserver|ostype",
    r"|searchdomain|swap|template|timezone|tty|unprivileged",
    r"|lxc\.(idmap|arch|uts\.name|environment(\.runtime)?|(init|signal|prlimit)\.[a-z]+))\s*[:=]",
);

/// Notes, and settings that are harmless only with these values.
pub const HARMLESS_VALUE: &str = concat!(
    r"^(#.*|(onboot|protection): 0|tags: pitlane-restore-test|serial\d+: socket|rng\d+: (source=)?/dev/urandom(,.*)?",
    r"|(ide|sata|scsi)\d+: none,media=cdrom)$",
);

/// A copy that would lose such a line is not started. Raw mounts, cards and hooks are part of how a container works,
/// and none boots without its root disk.
pub const UNREMOVABLE_KEY: &str = r"^(lxc\.(mount|net|hook|include)|rootfs)";
