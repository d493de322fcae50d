# Which kernel boots next, and since when a reboot is due.
package PitlaneWork::Boot;
use v5.36;
use Exporter qw(import);
use List::Util qw(first max min);

use PitlaneWork::Files qw($ROOT json_boolean list_directory read_first_word read_or_empty);
use PitlaneWork::Node qw(read_running_kernel read_uptime);
use PitlaneWork::Versions qw(compare_versions);

our @EXPORT_OK = qw(describe_next_boot);

sub describe_next_boot() {
    my @kernels = list_kernels_newest_first();
    my $pin_file = first { read_first_word($_) } map { "$ROOT/etc/kernel/$_" } qw(next-boot-pin proxmox-boot-pin);
    my $entry = read_grub_entry();
    my $pin = $pin_file ? read_first_word($pin_file) : first { $entry =~ /\b\Q$_\E\b/ } @kernels;
    # An entry of GRUB that is chosen by its number may be any kernel.
    my $next = $pin ? first { $_ eq $pin } @kernels : $entry ? undef : $kernels[0];

    my ($now, $uptime) = (time, read_uptime());
    my @microcode_times = grep { $_ > $now - $uptime } list_installation_times('*-microcode');
    my $due_since = min @microcode_times, find_since_when_kernel_waits($next, $pin_file, @kernels);
    return (pinned_kernel => $pin, next_kernel => $next, new_microcode => json_boolean(scalar @microcode_times),
        reboot_due_age => defined $due_since ? max(0, min($uptime, $now - $due_since)) : undef);
}

sub list_kernels_newest_first() {
    my @kernels = map { /^vmlinuz-(\d.*)/ } grep { !/\.(?:dpkg-\w+|old|sig)$/ } list_directory("$ROOT/boot");
    @kernels = grep { /-pve/ } @kernels if -e "$ROOT/etc/kernel/proxmox-boot-uuids";    # it copies no others
    return @{ [sort { compare_versions($b, $a) } @kernels] };
}

sub read_grub_entry() {
    my @defaults = map { read_or_empty($_) =~ /^\s*GRUB_DEFAULT=["']?([^"'#\n]*?)\s*(?:["'#]|$)/mg }
        glob "$ROOT/etc/default/grub{,.d/*.cfg}";
    my %saved = read_or_empty("$ROOT/boot/grub/grubenv") =~ /^(\w+)=(.*)/mg;
    return $saved{next_entry} || (($defaults[-1] // '') eq 'saved' ? $saved{saved_entry} : $defaults[-1]) || '';
}

# Counts from the first kernel that was never booted. Otherwise a new kernel every week would keep a reboot from ever being overdue.
sub find_since_when_kernel_waits($next, $pin_file, @kernels) {
    my $running = read_running_kernel();
    return if !defined $next || $next eq $running;
    my @waiting = grep { $_ eq $next || compare_versions($running, $_) < 0 && compare_versions($_, $next) < 0 } @kernels;
    # An image's modification time is that of its build, so one without a package counts by its ctime.
    my $installed_at = min map { min(list_installation_times("*-$_\{,-signed,-unsigned}")) // (lstat "$ROOT/boot/vmlinuz-$_")[10] } @waiting;
    return max grep { defined } $installed_at, $pin_file && (stat $pin_file)[9];
}

# dpkg writes a package's list of files when it unpacks the package.
sub list_installation_times($pattern) { return map { (stat)[9] // () } glob "$ROOT/var/lib/dpkg/info/$pattern\{,:*}.list" }

1;
