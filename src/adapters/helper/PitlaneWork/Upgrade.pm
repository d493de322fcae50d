# Simulates, downloads and installs the pending upgrade, on a drained node or in place.
package PitlaneWork::Upgrade;
use v5.36;
use Digest::SHA qw(sha256_hex);
use Exporter qw(import);
use List::Util qw(sum0);

use PitlaneWork::DiskSpace qw(space_refusal);
use PitlaneWork::Files qw(encode_json);
use PitlaneWork::InPlace qw(find_drain_reasons inspect_downloaded_packages);
use PitlaneWork::KeptBack qw(explain_kept_back parse_kept_back);
use PitlaneWork::Messages qw(print_error printable_line);
use PitlaneWork::Node qw(drain_refusal quorum_refusal read_running_kernel);
use PitlaneWork::Origins qw(list_security_updates read_origins);
use PitlaneWork::Packages qw($KERNEL_PACKAGE dpkg_refusal is_lock_held lock_package_lists read_dpkg_state read_offers run_apt_query);
use PitlaneWork::Tools qw($KILLED run_into_log run_into_log_for set_deadline wait_until);

our @EXPORT_OK = qw(describe_upgrade download_upgrade hash_refusal in_place_refusal install_upgrade);

my $DOWNLOAD_MINUTES = 60;
my @UPGRADE = (qw(apt-get dist-upgrade -q -y -o DPkg::Lock::Timeout=600 -o Acquire::Retries=3 -o Dpkg::Use-Pty=0),
    qw(-o APT::Get::AutomaticRemove=false), map { ('-o', "Dpkg::Options::=--force-$_") } qw(confdef confold));

sub describe_upgrade($dpkg) {
    my $upgrade = simulate_upgrade();
    my ($installs, $installed) = ($upgrade->{installs}, $dpkg->{packages});
    my ($offers, $errors) = read_offers(keys %$installs);
    my ($kept_offers) = read_offers(keys %{ $upgrade->{kept_back} });
    my $origins = read_origins(keys %$installs);
    my $refusal = dpkg_refusal($dpkg) || $upgrade->{refusal} || removal_refusal(@{ $upgrade->{removals} })
        || $errors && "the sizes of the packages are unknown: $errors" || space_refusal($offers, $installed, $upgrade->{download_bytes});
    return {
        %$upgrade, refusal => $refusal ? printable_line($refusal) : undef, security => [list_security_updates($installs, $installed, $origins)],
        # After a failed simulation, an empty answer would wrongly say that no drain is needed.
        needs_drain => $upgrade->{refusal} ? undef : find_drain_reasons($upgrade, $installed, $offers, $origins),
        kept_back => explain_kept_back($upgrade->{kept_back}, $dpkg->{held}, $kept_offers),
    };
}

# --print-uris stops after the plan. --simulate also plays every step, which takes many seconds for a large upgrade.
sub simulate_upgrade() {
    my ($code, $output, $errors) =
        run_apt_query(@UPGRADE, qw(--print-uris --verbose-versions --show-upgraded -o quiet=1 -o APT::Output-Version=0));
    my %lists = $output =~ /^The following (?:NEW )?packages will be (\w+):\n((?: .*\n)*)/mg;
    my %installs = map { ($_ // '') =~ /^ +(\S+) \((?:\S+ => )?(\S+)\)$/mg } @lists{qw(installed upgraded DOWNGRADED)};
    my @removals = ($lists{REMOVED} // '') =~ /^ +([^\s*]+)/mg;
    my @counts = $output =~ /\b(\d+) (?:upgraded,|newly installed,|downgraded,|to remove)/g;
    ($code, $errors) = (1, "apt's lists do not match its counts") if !$code && (!@counts || sum0(@counts) != @removals + keys %installs);
    my %changes = (installs => \%installs, removals => [sort @removals]);
    # apt lists what its cache lacks. It reads the packages of a local repository where they are.
    my $download_bytes = sum0 $output =~ /^'(?!file:)\S+' \S+ (\d+)/mg;
    return {
        %changes, download_bytes => $download_bytes, kept_back => parse_kept_back($output),
        hash => sha256_hex(encode_json(\%changes)), refusal => $code ? "the simulation failed: $errors" : '',
    };
}

# apt resumes a download that was cut off.
sub download_upgrade($) {
    my $code = run_into_log_for(60 * $DOWNLOAD_MINUTES, @UPGRADE, '--download-only');
    return $code == $KILLED ? print_error(124, "the download was killed; its time limit is $DOWNLOAD_MINUTES minutes") : $code;
}

sub install_upgrade($job) {
    local @ENV{qw(DEBIAN_FRONTEND APT_LISTCHANGES_FRONTEND APT_LISTBUGS_FRONTEND)} = qw(noninteractive none none);
    local @ENV{qw(NEEDRESTART_SUSPEND UCF_FORCE_CONFFOLD)} = (1, 1);
    # With apt's lock on the lists, the daily update cannot change what gets installed.
    set_deadline(600);
    my $lists_lock = lock_package_lists();
    alarm 0;
    my $code = run_into_log(@UPGRADE, '--download-only');
    return $code if $code;
    # The download may have taken long.
    set_deadline(600);
    wait_until(sub { !is_lock_held('lib/dpkg/lock-frontend') }) or die "another apt is installing\n";
    my $upgrade = simulate_upgrade();
    my $refusal = $upgrade->{refusal} || hash_refusal('the upgrade', $upgrade->{hash}, $job->{hash})
        || ($job->{kind} eq 'in-place' ? downloaded_packages_refusal($upgrade) || quorum_refusal() : quorum_refusal() || drain_refusal());
    alarm 0;
    return $refusal ? print_error(3, "refused after the download, nothing is installed: $refusal") : run_into_log(@UPGRADE);
}

sub downloaded_packages_refusal($simulated) {
    my ($offers) = read_offers(keys %{ $simulated->{installs} });
    inspect_downloaded_packages($simulated->{installs}, $offers);
    my $upgrade = describe_upgrade({ read_dpkg_state() });
    return $upgrade->{refusal} || hash_refusal('the upgrade', $upgrade->{hash}, $simulated->{hash}) || in_place_refusal($upgrade->{needs_drain});
}

sub hash_refusal($what, $hash, $wanted) { return $hash eq $wanted ? '' : "$what has another hash: $hash" }

sub in_place_refusal($reasons) {
    return %$reasons ? 'the upgrade needs a drain: ' . join ', ', map { "$_ ($reasons->{$_})" } sort keys %$reasons : '';
}

sub removal_refusal(@removals) {
    my @needed = grep {
        /$KERNEL_PACKAGE/ ? $1 eq read_running_kernel() : /^(?:proxmox-|pve-|qemu-server|lxc-pve|ceph|corosync)/ && !/-(?:kernel|headers)-\d/
    } @removals;
    return @needed ? "the upgrade would remove @needed" : '';
}

1;
