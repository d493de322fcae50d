//! Every key, sub-key and enumerated value in the configuration of a guest of Proxmox VE 8 and 9, with what it needs of
//! a node. A test holds the table against the API's schema.

use super::SettingClass::{ByValue, Compared, Device, DevicePath, Harmless, OneOf, Parsed, Properties, Unchecked};
use super::{Rows, values};

pub(super) const ANY_GUEST: Rows = &[
    ("cpulimit cpuunits description digest meta nameserver onboot protection searchdomain snaptime tags", Harmless),
    ("cores hookscript lock parent template", Compared),
    ("startup", Properties("order", &[("order up down", Harmless)])),
    ("unused[n]", Properties("volume", &[("file volume", Parsed(values::need_of_unused_volume))])),
];

pub(super) const VM: Rows = &[
    ("acpi allow-ksm autostart balloon bootdisk freeze keephugepages keyboard localtime name", Harmless),
    ("migrate_downtime migrate_speed numa reboot shares smp startdate tablet tdf vmgenid vmstatestorage", Harmless),
    ("cipassword ciupgrade ciuser cloudinit sshkeys", Harmless),
    // Only a hibernated VM has these, and it stays on its node.
    ("running-nets-host-mtu runningcpu runningmachine vmstate", Harmless),
    ("kvm sockets vcpus", Compared),
    ("cdrom efidisk[n] ide[n] sata[n] scsi[n] tpmstate[n] virtio[n]", Properties("file", DRIVE)),
    ("affinity", Parsed(values::need_of_affinity)),
    ("agent", Properties("enabled", AGENT)),
    ("amd-sev intel-tdx", Properties("type", MEMORY_ENCRYPTION)),
    ("arch", ByValue(&[("x86_64", Harmless), ("aarch64", Unchecked("the ARM firmware"))])),
    ("args", Unchecked("the files, devices or QEMU features")),
    (
        "audio[n]",
        Properties("", &[("device", OneOf("ich9-intel-hda intel-hda AC97")), ("driver", OneOf("spice none"))]),
    ),
    ("bios", OneOf("seabios ovmf")),
    ("boot", Properties("legacy", &[("legacy order", Harmless)])),
    ("cicustom", Properties("", &[("meta network user vendor", Compared)])),
    ("citype", OneOf("configdrive2 nocloud opennebula")),
    ("cpu", Properties("cputype", CPU)),
    ("hostpci[n]", Properties("host", PCI_DEVICE)),
    ("hotplug", Properties("", &[("0 1 cloudinit cpu disk memory network usb", Harmless)])),
    ("hugepages", ByValue(&[("any 2 1024", Parsed(values::need_of_huge_pages))])),
    ("ipconfig[n]", Properties("", &[("gw gw6 ip ip6", Harmless)])),
    ("ivshmem parallel[n]", Device),
    ("machine", Properties("type", MACHINE)),
    ("memory", Properties("current", &[("current", Compared)])),
    ("net[n]", Properties("model", VM_CARD)),
    ("numa[n]", Properties("", NUMA_NODE)),
    ("ostype", OneOf("other wxp w2k w2k3 w2k8 wvista win7 win8 win10 win11 l24 l26 solaris")),
    ("rng[n]", Properties("source", &[("source", ByValue(ENTROPY_SOURCE)), ("max_bytes period", Harmless)])),
    ("scsihw", OneOf("lsi lsi53c810 virtio-scsi-pci virtio-scsi-single megasas pvscsi")),
    ("serial[n]", ByValue(&[("socket", Harmless), ("*", Device)])),
    ("smbios1", Properties("", &[("base64 family manufacturer product serial sku uuid version", Harmless)])),
    ("spice_enhancements", Properties("", &[("foldersharing", Harmless), ("videostreaming", OneOf("off all filter"))])),
    ("usb[n]", Properties("host", USB_DEVICE)),
    ("vga", Properties("type", DISPLAY)),
    ("virtiofs[n]", Properties("dirid", SHARED_DIRECTORY)),
    ("watchdog", Properties("model", WATCHDOG)),
];

const DRIVE: Rows = &[
    ("file volume backup replicate shared size", Compared),
    ("media", ByValue(&[("cdrom disk", Compared)])),
    ("detect_zeroes iothread model pre-enrolled-keys product queues ro scsiblock serial snapshot ssd", Harmless),
    ("vendor wwn cyls heads secs trans", Harmless),
    ("bps bps_max_length bps_rd bps_rd_length bps_rd_max_length bps_wr bps_wr_length bps_wr_max_length", Harmless),
    ("iops iops_max iops_max_length iops_rd iops_rd_length iops_rd_max iops_rd_max_length", Harmless),
    ("iops_wr iops_wr_length iops_wr_max iops_wr_max_length", Harmless),
    ("mbps mbps_max mbps_rd mbps_rd_max mbps_wr mbps_wr_max", Harmless),
    ("aio", OneOf("native threads io_uring")),
    ("cache", OneOf("none writethrough writeback directsync unsafe")),
    ("discard", OneOf("ignore on")),
    ("efitype", OneOf("2m 4m")),
    ("format", OneOf("raw cow qcow qed qcow2 vmdk cloop")),
    ("ms-cert", OneOf("2011 2023 2023w 2023k")),
    ("rerror werror", OneOf("enospc ignore report stop")),
    ("version", OneOf("v1.2 v2.0")),
];

const AGENT: Rows = &[
    ("enabled freeze-fs freeze-fs-on-backup fstrim_cloned_disks guest-fsfreeze", Harmless),
    ("type", OneOf("virtio isa")),
];

const MEMORY_ENCRYPTION: Rows = &[
    ("type", Unchecked("the memory encryption")),
    ("allow-smt attestation kernel-hashes no-debug no-key-sharing vsock-cid vsock-port", Harmless),
];

const CPU: Rows = &[
    ("cputype", ByValue(CPU_MODEL)),
    ("flags", Compared),
    ("hidden hv-vendor-id level reported-model", Harmless),
    ("guest-phys-bits phys-bits", Unchecked("the physical address width")),
];

const CPU_MODEL: Rows = &[
    ("host max custom-* kvm32 kvm64 qemu32 qemu64 x86-64-v2 x86-64-v2-AES x86-64-v3 x86-64-v4", Compared),
    ("486 pentium* coreduo core2duo Conroe Penryn Nehalem* Westmere* SandyBridge* IvyBridge* Haswell*", Compared),
    ("Broadwell* Skylake* Cascadelake* Cooperlake* Icelake* KnightsMill SapphireRapids* GraniteRapids*", Compared),
    ("SierraForest* ClearwaterForest* athlon phenom Opteron_G* EPYC*", Compared),
    ("*", Unchecked("the processor model")),
];

const PCI_DEVICE: Rows = &[
    ("host mapping", Device),
    ("mdev", Compared),
    ("device-id legacy-igd pcie rombar sub-device-id sub-vendor-id vendor-id x-vga", Harmless),
    ("driver", ByValue(&[("vfio", Harmless), ("keep", Unchecked("the device driver"))])),
    ("romfile", Unchecked("the ROM file in /usr/share/kvm")),
];

const MACHINE: Rows = &[
    ("type", ByValue(&[("pc pc-* pc+* q35 q35+* virt virt-*", Compared), ("*", Unchecked("the machine type"))])),
    ("aw-bits enable-s3 enable-s4", Harmless),
    ("viommu", OneOf("intel virtio")),
];

const CARD_MODELS: &str = "virtio e1000 e1000-82540em e1000-82544gc e1000-82545em e1000e i82551 i82557b i82559er \
    ne2k_isa ne2k_pci pcnet rtl8139 vmxnet3";

const VM_CARD: Rows = &[
    ("bridge mtu tag trunks", Compared),
    ("firewall link_down macaddr queues rate", Harmless),
    // Proxmox writes the model as the sub-key of the MAC address.
    (CARD_MODELS, Harmless),
    ("model", OneOf(CARD_MODELS)),
    ("host-tunnel", ByValue(&[("0 off no false", Harmless), ("*", Unchecked("the kernel's tunnel offload"))])),
];

const NUMA_NODE: Rows = &[
    ("cpus memory", Harmless),
    ("hostnodes", Parsed(values::need_of_numa_nodes)),
    ("policy", OneOf("preferred bind interleave")),
];

const ENTROPY_SOURCE: Rows =
    &[("/dev/urandom /dev/random", Harmless), ("/dev/hwrng", Unchecked("the hardware random number generator"))];

const USB_DEVICE: Rows =
    &[("host", ByValue(&[("spice", Harmless), ("*", Device)])), ("mapping", Device), ("usb3", Harmless)];

const DISPLAY: Rows =
    &[("type", ByValue(DISPLAY_TYPE)), ("clipboard", ByValue(&[("vnc", Compared)])), ("memory", Harmless)];

const DISPLAY_TYPE: Rows = &[
    ("cirrus none qxl qxl2 qxl3 qxl4 serial[n] std virtio vmware", Harmless),
    ("virtio-gl", Unchecked("the GPU and the OpenGL libraries")),
];

const SHARED_DIRECTORY: Rows = &[
    ("dirid", Device),
    ("cache", OneOf("auto always metadata never")),
    ("direct-io expose-acl expose-xattr", Harmless),
];

const WATCHDOG: Rows =
    &[("model", OneOf("i6300esb ib700")), ("action", OneOf("reset shutdown poweroff pause debug none"))];

pub(super) const CONTAINER: Rows = &[
    ("console debug entrypoint env hostname swap timezone tty unprivileged", Harmless),
    ("memory", Compared),
    ("arch", ByValue(&[("amd64 i386", Harmless), ("arm64 armhf riscv32 riscv64", Unchecked("the CPU emulation"))])),
    ("cmode", OneOf("shell console tty")),
    ("dev[n]", Properties("path", &[("path", DevicePath), ("deny-write gid mode uid", Harmless)])),
    ("features", Properties("", &[("force_rw_sys fuse keyctl mknod mount nesting", Harmless)])),
    ("mp[n] rootfs", Properties("volume", MOUNT_POINT)),
    ("net[n]", Properties("", CONTAINER_CARD)),
    ("ostype", OneOf("debian devuan ubuntu centos fedora opensuse archlinux alpine gentoo nixos unmanaged")),
];

const MOUNT_POINT: Rows = &[
    ("volume", Parsed(values::need_of_mounted_volume)),
    ("backup replicate shared size", Compared),
    ("acl idmap keepattrs mountoptions mp quota ro", Harmless),
];

const CONTAINER_CARD: Rows = &[
    ("bridge mtu tag trunks", Compared),
    ("firewall gw gw6 host-managed hwaddr ip ip6 link_down name rate", Harmless),
    ("type", OneOf("veth")),
];

/// The keys that Proxmox passes to LXC unchanged. It checks none of them before a migration.
pub(super) const RAW_LXC: Rows = &[
    ("lxc.mount.entry", Parsed(values::need_of_mount)),
    ("lxc.include lxc.mount.fstab lxc.rootfs.mount lxc.rootfs.path lxc.seccomp.profile", Parsed(values::need_of_path)),
    // The start hook runs inside the container.
    ("lxc.hook.start lxc.hook.version", Harmless),
    ("lxc.hook.* lxc.net.[n].script.*", Parsed(values::need_of_hook)),
    ("lxc.net.[n].link", Parsed(values::need_of_node_resource)),
    ("lxc.net.[n].type", OneOf("empty ipvlan macvlan none phys veth vlan")),
    ("lxc.net.[n].flags lxc.net.[n].hwaddr lxc.net.[n].ipv4.* lxc.net.[n].ipv6.* lxc.net.[n].name", Harmless),
    ("lxc.net.[n].ipvlan.* lxc.net.[n].l2proxy lxc.net.[n].macvlan.mode lxc.net.[n].veth.pair", Harmless),
    ("lxc.net.[n].mtu lxc.net.[n].veth.* lxc.net.[n].vlan.id", Unchecked("the network setup")),
    ("lxc.idmap", Parsed(values::need_of_id_map)),
    ("lxc.apparmor.profile", ByValue(APPARMOR_PROFILE)),
    ("lxc.cgroup.cpuset.cpus lxc.cgroup2.cpuset.cpus", Parsed(values::need_of_cpuset)),
    ("lxc.cgroup.cpuset.mems lxc.cgroup2.cpuset.mems", Parsed(values::need_of_numa_nodes)),
    ("lxc.cgroup.blkio.* lxc.cgroup2.io.*", Unchecked("the block device numbers")),
    ("lxc.cgroup.hugetlb.* lxc.cgroup2.hugetlb.*", Unchecked("the huge pages")),
    // A permission for a device does not need the device. The mount that brings it in does.
    ("lxc.cgroup.devices.* lxc.cgroup2.devices.*", Harmless),
    ("lxc.cgroup.cpu.* lxc.cgroup.memory.* lxc.cgroup.pids.* lxc.cgroup.dir* lxc.cgroup.relative", Harmless),
    ("lxc.cgroup2.cpu.* lxc.cgroup2.memory.* lxc.cgroup2.pids.*", Harmless),
    ("lxc.console.logfile lxc.console.path lxc.log.file", Unchecked("the directory")),
    ("lxc.namespace.share.* lxc.seccomp.notify.*", Unchecked("the process")),
    ("lxc.selinux.*", Unchecked("the SELinux policy")),
    ("lxc.apparmor.allow_incomplete lxc.apparmor.allow_nesting lxc.apparmor.raw lxc.cap.drop lxc.cap.keep", Harmless),
    ("lxc.arch lxc.autodev lxc.autodev.tmpfs.size lxc.environment lxc.environment.* lxc.ephemeral", Harmless),
    ("lxc.console.buffer.size lxc.console.rotate lxc.console.size lxc.log.level lxc.log.syslog", Harmless),
    ("lxc.execute.cmd lxc.group lxc.init.* lxc.keyring.session lxc.monitor.* lxc.mount.auto", Harmless),
    ("lxc.namespace.clone lxc.namespace.keep lxc.no_new_privs lxc.prlimit.* lxc.proc.* lxc.pty.max", Harmless),
    ("lxc.rootfs.options lxc.seccomp.allow_nesting lxc.signal.* lxc.start.* lxc.sysctl.*", Harmless),
    ("lxc.time.offset.* lxc.tty.dir lxc.tty.max lxc.uts.name", Harmless),
];

const APPARMOR_PROFILE: Rows = &[
    ("generated unchanged unconfined lxc-container-default lxc-container-default-cgns", Harmless),
    ("lxc-container-default-with-mounting lxc-container-default-with-nesting", Harmless),
    ("*", Unchecked("the AppArmor profile")),
];
