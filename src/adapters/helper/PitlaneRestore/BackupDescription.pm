# Reads the guest configuration in a backup for pitlane. It changes nothing, and leaves out whatever may be a secret.
package PitlaneRestore::BackupDescription;
use v5.36;
use Exporter qw(import);

use PitlaneRestore::Commands qw(describe_failure try_command);
use PitlaneRestore::GuestConfig qw(parse_config);
use PitlaneRestore::JobValidation qw($STORAGE_NAME $VOLUME is_matching_text);
use PitlaneRestore::System qw(refuse_job);

our @EXPORT_OK = qw(describe_backup);

# Shorter than the time for the whole request, so that a command that hangs is killed.
my $READ_SECONDS = 15;

# The settings, without their numbers, whose values say what a guest needs of a node. Of all others only the name is shown.
my %IS_SHOWN = map { $_ => 1 } qw(
    affinity agent amd-sev arch audio bios cdrom cicustom citype cmode cores cpu dev efidisk features hookscript hostname hostpci hotplug
    hugepages ide intel-tdx ipconfig ivshmem kvm machine memory meta mp name net numa onboot ostype parallel protection rng rootfs sata
    scsi scsihw serial sockets startup tpmstate usb vcpus vga virtio virtiofs watchdog);
my $SHOWN_LXC_KEY = qr/\Alxc\.(?:apparmor\.profile|cgroup2?\.|idmap|include|mount\.fstab|net\.|rootfs\.(?:mount|path)|seccomp\.profile)/;

sub describe_backup($input) {
    my $volume = $input =~ s/\n\z//r;
    if (!is_matching_text($volume, $VOLUME) || $volume !~ m{\A$STORAGE_NAME:backup/}) {
        refuse_job('not-allowed', 'that is not the volume ID of a backup');
    }
    my @command = (qw(pvesm extractconfig), $volume);
    my $result = try_command($READ_SECONDS, @command);
    # The request's own alarm gives the exit code for a timeout.
    kill ALRM => $$ if !defined $result->{code};
    die describe_failure({ %$result, output => '' }, @command), "\n" if $result->{code} // 1;

    my @settings = map { /\A([a-z][\w.-]*)\s*[:=]\s*(.*)/a ? [$1, $2] : () } @{ parse_config($result->{output})->{lines} };
    my @held_disks = $result->{output} =~ /^(#qmdump#map:\S+)$/mg;
    return join '', map { "$_\n" } (map { "$_->[0]: " . shown_value(@$_) } @settings), @held_disks;
}

sub shown_value($key, $value) {
    return join ',', grep { /\Auuid=/ } split /,/, $value if $key eq 'smbios1';
    return program_of_command($value) if $key =~ /\Alxc\.(?:hook|net\.\d+\.script)\./;
    return mount_without_credentials($value) if $key eq 'lxc.mount.entry';
    return $IS_SHOWN{ $key =~ s/\d+\z//r } || $key =~ $SHOWN_LXC_KEY ? $value : '';
}

sub program_of_command($command) { return $command =~ m{\A((?:(?:\S*/)?(?:sh|bash|env)\s+)*[^\s=]+)} ? $1 : '' }

sub mount_without_credentials($entry) {
    my ($source, $target, $type, $options) = split ' ', $entry;
    return join ' ', grep { defined } $source, $target, $type, join ',', grep { /\A(?:r?bind|optional)\z/ } split /,/, $options // '';
}

1;
