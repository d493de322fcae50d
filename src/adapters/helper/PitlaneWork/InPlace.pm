# Finds the packages of an upgrade that must not be installed while guests run. Whatever is unknown needs a drain.
#
# A package is judged by its name and origin, and then by its files, installation scripts and triggers. Before the download only those of
# the installed version can be read. What the downloaded version adds is saved, so that later answers of work-look agree with the refusal.
package PitlaneWork::InPlace;
use v5.36;
use Exporter qw(import);
use Fcntl qw(:mode);
use File::Path qw(remove_tree);
use List::Util qw(any first pairs);

use PitlaneWork::Files qw($ROOT $STATE encode_json list_directory read_file read_json_object read_or_empty save_file);
use PitlaneWork::InPlaceRules qw(find_reason_by_name has_harmless_services is_harmless_proxmox_package is_harmless_trigger);
use PitlaneWork::Packages qw(run_apt_query);
use PitlaneWork::Tools qw(run_tool);
use PitlaneWork::Versions qw(compare_versions);

our @EXPORT_OK = qw(find_drain_reasons inspect_downloaded_packages);

my $DPKG = "$ROOT/var/lib/dpkg";
my $FINDINGS = "$STATE/drain-reasons";
my $LIB = qr{/(?:usr/)?lib};
my $BOOT_FILE = qr{^(?:/boot|$LIB/(?:modules|firmware|modprobe\.d)|/etc/modprobe\.d)/}m;
my $PROXMOX_FILE = qr{^/usr/(?:share|lib/[^/\n]+)/perl5/(?:[\d.]+/)?(?:PVE|Proxmox)/}m;
my $SERVICE_FILE = qr{^(?:(?:$LIB|/etc)/(?:systemd/system|udev/rules\.d|sysctl\.d)|/etc/init\.d|/etc/network/if-[\w-]+\.d)/}m;
my $BOOT_COMMAND = qr/\b(?:update-initramfs|update-grub|proxmox-boot-tool|dkms|depmod|modprobe|reboot-required)\b/;
my $SERVICE_COMMAND = qr/\b(?:systemctl|invoke-rc\.d|deb-systemd-invoke|start-stop-daemon|udevadm|killall|pkill|service +\S+ +(?:re|st))/;

# A short reason for each package that needs a drain.
sub find_drain_reasons($upgrade, $installed, $offers, $origins) {
    my %reasons = map { $_ => 'is removed' } @{ $upgrade->{removals} };
    my ($triggers, $findings) = (read_risky_triggers(), read_json_object($FINDINGS) // {});
    for my $name (keys %{ $upgrade->{installs} }) {
        my ($old, $new, $offer) = ($installed->{$name}, $upgrade->{installs}{$name}, $offers->{$name} // {});
        my $source = find_source_name($name, $offer);
        my $reason = find_reason_by_name($name =~ s/:.*//r, $source)
            || find_reason_by_origin($name, map { $_->{origin} } grep { $_->{version} eq $new } @{ $origins->{$name} // [] })
            || !defined $old && 'is a new package'
            || compare_versions($new, $old) < 0 && 'is a downgrade'
            || find_reason_in_installed_package($name, $offer, $triggers)
            || $findings->{"$name=$new"};
        $reasons{$name} = $reason if $reason;
    }
    return \%reasons;
}

sub find_source_name($name, $offer) { return ($offer->{Source} // $name) =~ s/[ :].*//r }

sub find_reason_by_origin($name, @origins) {
    return is_harmless_proxmox_package($name) ? '' : 'part of Proxmox' if any { /\AProxmox\b/ } @origins;
    return (any { $_ eq 'Debian' } @origins) ? '' : 'from a third party';
}

sub find_reason_in_installed_package($name, $offer, $triggers) {
    my $stem = first { -e "$_.list" } map { "$DPKG/info/$_" } $name, "$name:" . ($offer->{Architecture} // '');
    my $files = $stem && read_file("$stem.list");
    return defined $files ? find_reason_in_contents(find_source_name($name, $offer), $files, "$stem.", $triggers) : 'its files are unknown';
}

# $files has one path in each line. The paths of the package's control files begin with $control_prefix.
sub find_reason_in_contents($source, $files, $control_prefix, $triggers) {
    my $scripts = join "\n", map { read_or_empty("$control_prefix$_") =~ s/^\s*#.*//mgr } qw(preinst postinst prerm postrm);
    return 'changes what the node boots' if $files =~ $BOOT_FILE;
    return "extends Proxmox's daemons" if $files =~ $PROXMOX_FILE;
    my @activated = (read_or_empty("${control_prefix}triggers") =~ /^\s*activate\S*\s+(\S+)/mg,
        $scripts =~ /\bdpkg-trigger(?: +-\S+)* +["']?([^\s"';]+)/g, grep { m{^/} && $files =~ m{^\Q$_\E(?:/|$)}m } sort keys %$triggers);
    my $trigger = first { $triggers->{$_} } @activated;
    return "triggers $triggers->{$trigger}" if $trigger;
    return '' if has_harmless_services($source);
    return 'changes what the node boots' if $scripts =~ $BOOT_COMMAND;
    return $files =~ $SERVICE_FILE || $scripts =~ $SERVICE_COMMAND ? 'has or restarts a service that is not known to be harmless' : '';
}

# For each trigger, named or a path, a package that reacts to it and is not known to be harmless.
sub read_risky_triggers() {
    my @interests = read_or_empty("$DPKG/triggers/File") =~ /^(\S+) (\S+)$/mg;
    for my $trigger (grep { !/\A(?:File|Lock|Unincorp)\z/ } list_directory("$DPKG/triggers")) {
        push @interests, map { ($trigger, $_) } split ' ', read_or_empty("$DPKG/triggers/$trigger");
    }
    my %triggers;
    for (pairs @interests) {
        my ($trigger, $package) = ($_->[0], $_->[1] =~ s{[:/].*}{}r);
        $triggers{$trigger} //= $package if !is_harmless_trigger($trigger, $package);
    }
    return \%triggers;
}

# Saves the reasons that the downloaded archives show, for find_drain_reasons.
sub inspect_downloaded_packages($installs, $offers) {
    my $triggers = read_risky_triggers();
    my %findings;
    for my $name (keys %$installs) {
        my $wanted = "$name=$installs->{$name}";
        my $reason = find_reason_in_archive($wanted, find_source_name($name, $offers->{$name} // {}), $triggers);
        $findings{$wanted} = $reason if $reason;
    }
    save_file("$FINDINGS.new", encode_json(\%findings), S_IRUSR | S_IWUSR);
    rename "$FINDINGS.new", $FINDINGS or die "cannot write $FINDINGS: $!\n";
    return;
}

sub find_reason_in_archive($wanted, $source, $triggers) {
    my ($archive, $control) = (locate_archive($wanted), "$STATE/control");
    remove_tree($control);
    my ($failed, $listing) = $archive ? run_tool(qw(dpkg-deb --contents), $archive) : 1;
    ($failed) = run_tool(qw(dpkg-deb --control), $archive, $control) if !$failed;
    return 'its archive cannot be read' if $failed;
    my $files = join "\n", map { "/$_" } $listing =~ m{^(?:\S+ +){5}(?:\.?/)?(.*?)/?(?: (?:->|link to) .*)?$}mg;
    my $reason = find_reason_in_contents($source, $files, "$control/", $triggers);
    remove_tree($control);
    return $reason;
}

# apt does not copy an archive from a repository on a local disk.
sub locate_archive($wanted) {
    my ($address, $file) = (run_apt_query(qw(apt-get download --print-uris), $wanted))[1] =~ /^'(\S+)' (\S+) /m or return '';
    my @local = map { s/%([0-9a-f]{2})/chr hex $1/gier } $address =~ m{\Afile:(.+)};
    return (first { -f } "$ROOT/var/cache/apt/archives/$file", @local) // '';
}

1;
