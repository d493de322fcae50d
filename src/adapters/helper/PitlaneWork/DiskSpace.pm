# Whether the file systems and EFI partitions have room for an upgrade.
package PitlaneWork::DiskSpace;
use v5.36;
use Exporter qw(import);
use List::Util qw(max pairs sum0 uniq);

use PitlaneWork::Files qw($ROOT read_bytes_at read_or_empty);
use PitlaneWork::Packages qw($KERNEL_PACKAGE);
use PitlaneWork::Tools qw(capture_output);

our @EXPORT_OK = qw(space_refusal);

my $MB = 1024 * 1024;

sub space_refusal($offers, $installed, $download) {
    return '' if !%$offers;
    my $unpacked = sum0 map { ($_->{'Installed-Size'} // '') =~ /^(\d+)/ } values %$offers;
    # A new kernel is taken to be a quarter larger than the largest here. Any package may have an initrd written beside the old one.
    my ($image, $initrd) = map { 1.25 * max 16 * $MB, map { -s || 0 } glob "$ROOT/boot/$_-*" } qw(vmlinuz initrd.img);
    my $kernels = ($image + $initrd) * grep { /$KERNEL_PACKAGE/ && !$installed->{$_} } keys %$offers;
    my @needs = ('/' => 256 * $MB + 1024 * $unpacked, '/var' => 128 * $MB, '/var/cache/apt/archives' => $download,
        '/boot' => $kernels + $initrd, '/boot/efi' => 4 * $MB);
    my (%by_device, @places);
    for (grep { -d "$ROOT$_->[0]" } pairs @needs) {
        my ($path, $bytes) = @$_;
        my ($blocks, $size) = split ' ', capture_output(qw(stat --file-system --format), '%a %S', "$ROOT$path");
        push @places, $by_device{ (stat "$ROOT$path")[0] } //= { name => $path, free => $blocks * $size };
        $places[-1]{need} += $bytes;
    }
    # proxmox-boot-tool copies new kernels before it removes old ones, and skips partitions that are gone.
    for my $uuid (grep { -e "$ROOT/dev/disk/by-uuid/$_" } split ' ', read_or_empty("$ROOT/etc/kernel/proxmox-boot-uuids")) {
        my $free = eval { count_free_bytes_in_fat("$ROOT/dev/disk/by-uuid/$uuid") } // return "the EFI partition $uuid cannot be read";
        push @places, { name => "the EFI partition $uuid", free => $free, need => $kernels + 4 * $MB };
    }
    return join '; ', map { sprintf 'too little space in %s: %d MB free, %d MB needed', $_->{name}, $_->{free} / $MB, $_->{need} / $MB }
        grep { $_->{free} < $_->{need} } uniq @places;
}

# Proxmox keeps these partitions unmounted, and a mount of ours could disturb its own. So count the free clusters of FAT16 or FAT32.
sub count_free_bytes_in_fat($device) {
    my ($sector, $per_cluster, $reserved, $tables, $root_entries, $total16, $table16, $total32, $table32, $signature) =
        unpack 'x11 v C v C v v x v x8 V V @510 v', read_bytes_at($device, 0, 512);
    my $data = ($total16 || $total32) - $reserved - $tables * ($table16 || $table32) - $root_entries * 32 / $sector;
    my $clusters = int($data / $per_cluster);
    return if $signature != 0xAA55 || $clusters < 4085 || $clusters > 4_000_000;
    my ($width, $format) = $table16 ? (2, 'v*') : (4, 'V*');
    return $sector * $per_cluster * grep { !$_ } unpack $format, read_bytes_at($device, $reserved * $sector + 2 * $width, $clusters * $width);
}

1;
