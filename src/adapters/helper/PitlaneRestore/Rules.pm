# The rules that this script shares with the printed commands. The tables are generated from step_guard.rs and config_patterns.rs
# in src/model/recovery, which explain them. To rewrite them, run the test the_scripts_rules with PITLANE_BLESS=1.
package PitlaneRestore::Rules;
use v5.36;
use Exporter qw(import);

our @EXPORT_OK = qw(%GUARDS_OF_STEP %PATTERNS);

our %GUARDS_OF_STEP = (
    'stop' => ['not-managed-by-ha'],
    'disable-replication' => ['not-managed-by-ha'],
    'park-config' => ['not-managed-by-ha', 'disks-movable', 'backup-fits', 'replication-disabled'],
    'move-config' => ['not-managed-by-ha', 'disks-movable', 'memory-fits', 'replication-disabled'],
    'restore' => ['not-managed-by-ha', 'backup-fits'],
    'show-changes' => ['host-settings-current'],
    'start' => ['memory-fits'],
    'restore-copy' => ['backup-fits', 'copy-id-unused'],
    'start-copy' => ['memory-fits'],
);
our %PATTERNS = (
    vm_disk_size => qr'^(ide|sata|scsi|virtio|efidisk|tpmstate)\d+: (?!.*(media=cdrom|backup=(0|no|off|false))).*,size=\K[\d.]+[KMGT]?'a,
    container_disk_size => qr'^(rootfs|mp\d+): (?!/).*,size=\K[\d.]+[KMGT]?'a,
    memory_mib => qr'^memory: (current=)?\K\d+'a,
    disk_volume => qr'^(rootfs|(ide|sata|scsi|virtio|efidisk|tpmstate|mp)\d+): (?!.*(media=cdrom|-cloudinit))(.*\b(file|volume)=)?\K[\w.-]+:[^,]+'a,
    host_setting => qr'^((hostpci|usb|parallel|virtiofs|dev)\d+|hookscript|args|cicustom|ivshmem|affinity|hugepages):|^lxc\.(?!idmap|arch|uts|environment|init|signal|prlimit)|^(ide|sata|scsi|virtio|mp|serial)\d+: (.*,)?(file=|volume=)?/'a,
    shared_path => qr'^(ide|sata|scsi|virtio|mp)\d+: (?=.*\bshared=1)(.*,)?(file=|volume=)?/'a,
    harmless_vm_key => qr'^(acpi|agent|allow-ksm|amd-sev|arch|audio|balloon|bios|boot|bootdisk|cipassword|citype|ciupgrade|ciuser|cores|cpu|cpulimit|cpuunits|hotplug|intel-tdx|ipconfig|keyboard|kvm|localtime|lock|machine|memory|meta|name|nameserver|numa|ostype|reboot|scsihw|searchdomain|shares|smbios|smp|sockets|spice_enhancements|sshkeys|startdate|tablet|tdf|template|vcpus|vga|vmgenid|watchdog)\d*:'a,
    harmless_container_key => qr'^(arch|cmode|console|cores|cpulimit|cpuunits|entrypoint|env|features|hostname|lock|memory|nameserver|ostype|searchdomain|swap|template|timezone|tty|unprivileged|lxc\.(idmap|arch|uts\.name|environment(\.runtime)?|(init|signal|prlimit)\.[a-z]+))\s*[:=]'a,
    harmless_value => qr'^(#.*|(onboot|protection): 0|tags: pitlane-restore-test|serial\d+: socket|rng\d+: (source=)?/dev/urandom(,.*)?|(ide|sata|scsi)\d+: none,media=cdrom)$'a,
    unremovable_key => qr'^(lxc\.(mount|net|hook|include)|rootfs)'a,
);

1;
