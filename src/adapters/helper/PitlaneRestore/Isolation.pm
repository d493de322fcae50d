# Decides which lines of its configuration a test copy may have. Only settings that are known to stay inside the guest are
# kept, so one that a later Proxmox adds is removed too.
package PitlaneRestore::Isolation;
use v5.36;
use Exporter qw(import);

use PitlaneRestore::GuestConfig qw(drive_volume is_cd_drive is_cloudinit_volume);
use PitlaneRestore::JobValidation qw($DISK_KEY);
use PitlaneRestore::Rules qw(%PATTERNS);

our @EXPORT_OK = qw($COPY_TAG find_foreign_volumes find_isolation_breaches find_unremovable_settings is_volume_of_copy isolated_config_text);

our $COPY_TAG = 'pitlane-restore-test';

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
    return grep { /$PATTERNS{unremovable_key}/ } find_isolation_breaches($copy, $config);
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
    return 1 if $line =~ $PATTERNS{harmless_value};
    my ($key, $value) = split_line($line);
    return $key ne 'vmstate' && is_volume_of_copy($copy, drive_volume($value)) if $key =~ /\A(?:$VOLUME_KEY)\z/;
    return scalar $line =~ $PATTERNS{ $copy->{kind} eq 'lxc' ? 'harmless_container_key' : 'harmless_vm_key' };
}

sub split_line($line) { return $line =~ /^([^\s:=]+)\s*[:=]\s*(.*?)\s*$/a ? ($1, $2) : ('a line that cannot be parsed', '') }

1;
