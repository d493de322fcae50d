# Decides which lines of its configuration a test copy may have. Only settings that are known to stay inside the guest are
# kept, so one that a later Proxmox adds is removed too.
package PitlaneRestore::Isolation;
use v5.36;
use Exporter qw(import);

use PitlaneRestore::GuestConfig qw(drive_volume is_cd_drive is_cloudinit_volume);
use PitlaneRestore::JobValidation qw($DISK_KEY);

our @EXPORT_OK = qw($COPY_TAG find_foreign_volumes find_isolation_breaches find_unremovable_settings is_volume_of_copy isolated_config_text);

our $COPY_TAG = 'pitlane-restore-test';

my %IS_HARMLESS = (
    qemu => { map { $_ => 1 } qw(acpi agent allow-ksm amd-sev arch audio balloon bios boot bootdisk cipassword citype ciupgrade ciuser
        cores cpu cpulimit cpuunits hotplug intel-tdx ipconfig keyboard kvm localtime lock machine memory meta name nameserver numa ostype
        reboot scsihw searchdomain shares smbios smp sockets spice_enhancements sshkeys startdate tablet tdf template vcpus vga vmgenid watchdog) },
    lxc => { map { $_ => 1 } qw(arch cmode console cores cpulimit cpuunits entrypoint env features hostname lock memory nameserver ostype
        searchdomain swap template timezone tty unprivileged) },
);
my %HARMLESS_VALUES = (
    onboot => qr/0/, protection => qr/0/, tags => qr/\Q$COPY_TAG\E/, serial => qr/socket/, rng => qr{(?:source=)?/dev/urandom(?:,.*)?},
);
my $HARMLESS_RAW_KEY = qr/lxc\.(?:idmap|arch|uts\.name|environment(?:\.runtime)?|(?:init|signal|prlimit)\.[a-z]+)/;
my $VOLUME_KEY = qr/$DISK_KEY|rootfs|unused\d+|vmstate/;

sub is_volume_of_copy($copy, $volume) {
    return scalar $volume =~ m{\A\Q$copy->{storage}\E:(?:$copy->{id}/)?(?:vm|base|subvol|basevol)-$copy->{id}-[\w.+-]+\z}a;
}

# The keys through which the copy could affect production.
sub find_isolation_breaches($copy, $config) {
    my @keys = map { (split_line($_))[0] } grep { !is_harmless_line($copy, $_) } @{ $config->{lines} };
    return (@keys, $config->{sections} =~ /\A(\[.*)/);
}

# Raw mounts, cards and hooks are part of how a container works, and no guest boots without its root disk.
sub find_unremovable_settings($copy, $config) {
    return grep { /^(?:lxc\.(?:mount|net|hook|include)|rootfs$)/ } find_isolation_breaches($copy, $config);
}

# The volumes in any section of the file that destroying the copy must not free. Proxmox never frees CD images.
sub find_foreign_volumes($copy, $config) {
    my @drives = map { /^(?:$VOLUME_KEY):\s*(.*)/ } @{ $config->{lines} }, split /\n/, $config->{sections};
    return grep { !is_volume_of_copy($copy, $_) } map { drive_volume($_) } grep { !is_cd_drive($_) || is_cloudinit_volume(drive_volume($_)) } @drives;
}

# The configuration without its breaches. CD drives stay, but empty, so that the other drives keep their names in the guest.
sub isolated_config_text($copy, $config) {
    my @lines = map { is_harmless_line($copy, $_) ? $_ : /^((?:ide|sata|scsi)\d+):\s*(.*)/ && is_cd_drive($2) ? "$1: none,media=cdrom" : () }
        @{ $config->{lines} };
    return join '', map { "$_\n" } @lines;
}

sub is_harmless_line($copy, $line) {
    return 1 if $line =~ /^#/;
    my ($key, $value) = split_line($line);
    if ($key =~ /\A(?:$VOLUME_KEY)\z/) {
        my $volume = drive_volume($value);
        return $key ne 'vmstate' && (is_volume_of_copy($copy, $volume) || $volume eq 'none' && is_cd_drive($value));
    }
    return $copy->{kind} eq 'lxc' if $key =~ /\A$HARMLESS_RAW_KEY\z/;
    my $name = $key =~ s/\d+\z//r;
    return $HARMLESS_VALUES{$name} ? scalar $value =~ /\A$HARMLESS_VALUES{$name}\z/ : $IS_HARMLESS{ $copy->{kind} }{$name};
}

sub split_line($line) { return $line =~ /^([^\s:=]+)\s*[:=]\s*(.*?)\s*$/a ? ($1, $2) : ('a line that cannot be parsed', '') }

1;
