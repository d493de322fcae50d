# What dpkg has installed, what apt offers, and their locks.
package PitlaneWork::Packages;
use v5.36;
use Exporter qw(import);
use Fcntl qw(:DEFAULT);
use File::Temp;
use List::Util qw(any first uniq);

use PitlaneWork::Files qw($ROOT list_directory open_file);
use PitlaneWork::Tools qw(capture_output run_tool wait_until);

our @EXPORT_OK = qw($KERNEL_PACKAGE apt_lock_refusal dpkg_refusal is_lock_held lock_package_lists read_dpkg_state read_offers
    run_apt_query);

# Captures the kernel's release.
our $KERNEL_PACKAGE = qr/^(?:proxmox-kernel|pve-kernel|linux-image)-(\d+\.\d+\.\d+.*?)(?:-signed|-unsigned)?$/;
my ($native_architecture, $cache_options, $cache_directory);

# As apt names a package: with its architecture only if that is a foreign one.
sub qualify_name($name, $architecture) {
    $native_architecture //= (split ' ', capture_output(qw(dpkg --print-architecture)))[0];
    return $architecture eq $native_architecture || $architecture eq 'all' ? $name : "$name:$architecture";
}

sub read_dpkg_state() {
    my $table = capture_output(qw(dpkg-query --show --showformat), '${Package} ${Architecture} ${Status} ${Version}\n');
    my (%packages, @held, @broken);
    for (grep { @$_ == 6 } map { [split] } split /\n/, $table) {
        my ($name, $architecture, $wanted, $flag, $status, $version) = @$_;
        next if $flag eq 'ok' && $status =~ /^(?:not-installed|config-files)$/;
        $name = qualify_name($name, $architecture);
        $packages{$name} = $version;
        push @held, $name if $wanted eq 'hold';
        push @broken, $name if "$flag $status" ne 'ok installed';
    }
    push @broken, 'dpkg' if any { /^\d+$/ } list_directory("$ROOT/var/lib/dpkg/updates");    # it was interrupted
    return (packages => \%packages, held => \@held, broken => [uniq sort @broken]);
}

sub dpkg_refusal($dpkg) { return @{ $dpkg->{broken} } ? "dpkg is broken, run `dpkg --configure -a`: @{ $dpkg->{broken} }" : '' }

# Where apt's cache is switched off, each call would spend seconds on reading all lists. The calls of one request then share a cache.
sub run_apt_query($program, @arguments) {
    $cache_options //= capture_output(qw(apt-config shell CACHE Dir::Cache::pkgcache)) =~ /^CACHE='[^']/ ? []
        : ['-o', 'Dir::Cache::pkgcache=' . ($cache_directory = File::Temp->newdir('pitlane-work-XXXXXXXX', TMPDIR => 1)) . '/pkgcache.bin'];
    return run_tool($program, @arguments, @$cache_options);
}

# The control fields of each package's candidate, by name, and apt's errors if it failed.
sub read_offers(@names) {
    return ({}, '') if !@names;
    my ($code, $output, $errors) = run_apt_query(qw(apt-cache show --no-all-versions), @names);
    return ({}, $errors || "apt-cache failed with $code") if $code;
    my @offers = grep { $_->{Package} } map { +{/^([\w-]+): (.*)$/mg} } split /\n\n/, $output;
    return ({ map { qualify_name($_->{Package}, $_->{Architecture} // 'all') => $_ } @offers }, '');
}

sub build_write_lock() { return pack 's x62', F_WRLCK }    # struct flock: its type, and zeros for the whole file

sub is_lock_held($path) {
    return 0 if !-e "$ROOT/var/$path";
    fcntl open_file("$ROOT/var/$path"), F_GETLK, my $range = build_write_lock() or die "cannot look at the lock /var/$path: $!\n";
    return unpack('s', $range) != F_UNLCK;
}

sub apt_lock_refusal() {
    my $held = first { is_lock_held($_) } qw(lib/dpkg/lock-frontend lib/dpkg/lock lib/apt/lists/lock cache/apt/archives/lock);
    return $held ? "other work runs: apt or dpkg holds /var/$held" : '';
}

# Waits until the deadline. The lock lasts as long as the returned file is open.
sub lock_package_lists() {
    my $lock = open_file("$ROOT/var/lib/apt/lists/lock", '>>');
    wait_until(sub { fcntl $lock, F_SETLK, my $range = build_write_lock() }) or die "another apt is fetching the lists\n";
    return $lock;
}

1;
