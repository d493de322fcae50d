# Decides whether a job may begin, and starts its systemd unit.
#
# The caller writes prepared/ID and starts the unit. The unit renames it to works/ID, and that is the mark "begun". So a caller that is
# killed cannot use up an ID. The unit holds a lock on the directory while it lives.
package PitlaneWork::JobStart;
use v5.36;
use Cwd qw(abs_path);
use Digest::SHA qw(sha256_hex);
use Exporter qw(import);
use Fcntl qw(:flock :mode);
use File::Path qw(make_path remove_tree);
use List::Util qw(max);

use PitlaneWork::Files qw($STATE encode_json list_directory open_file save_file);
use PitlaneWork::JobRecords qw(is_exclusive_kind is_frequent_kind list_newest_jobs prune_frequent_jobs report_job);
use PitlaneWork::Messages qw(exit_with_message write_to_journal);
use PitlaneWork::Node qw(drain_refusal quorum_refusal read_boot_id read_uptime);
use PitlaneWork::OperatorScripts qw(read_script script_refusal);
use PitlaneWork::Packages qw(apt_lock_refusal dpkg_refusal read_dpkg_state);
use PitlaneWork::Tools qw(run_tool wait_until);
use PitlaneWork::Upgrade qw(describe_upgrade hash_refusal in_place_refusal);

our @EXPORT_OK = qw(begin_job);

sub begin_job($id, $kind, @arguments) {
    return if -d "$STATE/works/$id";
    make_path("$STATE/works", { mode => S_IRWXU });
    my $lock = open_file($STATE);
    wait_until(sub { flock $lock, LOCK_EX | LOCK_NB }) or exit_with_message(4, 'another work-begin did not end in time');
    withdraw_prepared_jobs();
    return if -d "$STATE/works/$id";

    my @others = list_newest_jobs();
    my $job = { kind => $kind, name => @arguments > 1 ? $arguments[0] : '', hash => lc($arguments[-1] // ''), boot_id => read_boot_id(),
        uptime => read_uptime(), number => 1 + max 0, map { $_->{number} } @others };
    refuse_if(other_job_refusal($job, @others) || state_refusal($job));
    my $script = $job->{name} eq '' ? undef : read_approved_script($job);
    prune_frequent_jobs($kind) if is_frequent_kind($kind);
    make_path("$STATE/draft/$id");
    save_file("$STATE/draft/$id/request", encode_json($job), S_IRUSR);
    save_file("$STATE/draft/$id/script", $script, S_IRWXU) if defined $script;
    rename "$STATE/draft", "$STATE/prepared" or die "cannot prepare the work: $!\n";
    return start_unit($id, $kind);
}

sub start_unit($id, $kind) {
    # systemd must not kill dpkg, nor a daemon that a package has started. What any other job leaves behind ends with it.
    my $kill_mode = $kind eq 'script' || is_frequent_kind($kind) ? 'control-group' : 'process';
    my @properties = ("KillMode=$kill_mode", 'TimeoutStopSec=' . (is_frequent_kind($kind) ? '10s' : '15min'),
        qw(OOMPolicy=continue IgnoreSIGPIPE=no Environment=HOME=/root));
    my ($code, undef, $errors) = run_tool(qw(systemd-run --quiet --collect), "--unit=pitlane-work-$id", "--description=pitlane: $kind",
        (map { "--property=$_" } @properties), abs_path($0), 'in-unit', $id);
    wait_until(sub { -d "$STATE/works/$id" }) if !$code;
    withdraw_prepared_jobs();
    return write_to_journal('begun') if -d "$STATE/works/$id";
    die "the unit pitlane-work-$id did not start. $errors\n";
}

# After this, a unit that starts late finds nothing to do.
sub withdraw_prepared_jobs() {
    remove_tree("$STATE/draft");
    make_path("$STATE/draft");
    rename "$STATE/prepared/$_", "$STATE/draft/$_" for list_directory("$STATE/prepared");
    return remove_tree("$STATE/draft", "$STATE/prepared");
}

# A function whose name ends in _refusal returns its reason, or an empty text.
sub refuse_if($reason) { return $reason && exit_with_message(3, "refused: $reason") }

sub other_job_refusal($job, @others) {
    # A check or a download stands only in the way of another run of itself, so that one that hangs does not pile up.
    my @rivals = is_exclusive_kind($job->{kind}) ? grep { is_exclusive_kind($_->{kind}) } @others
        : grep { $_->{kind} eq $job->{kind} && $_->{name} eq $job->{name} } @others;
    for my $other (@rivals) {
        my $report = report_job($other->{id});
        return "other work runs: $other->{id}" if $report->{state} eq 'runs';
        # A reboot that has not come in ten minutes may be asked for again.
        return "other work runs: $other->{id} has asked for a reboot" if $other->{kind} eq 'reboot' && ($report->{code} // 1) == 0
            && $other->{boot_id} eq read_boot_id() && read_uptime() < $other->{uptime} + 600;
    }
    return '';
}

sub state_refusal($job) {
    my $kind = $job->{kind};
    # These kinds change nothing that guests use, and wait for apt's lock by themselves.
    return '' if is_frequent_kind($kind);
    my %dpkg = read_dpkg_state();
    my $refusal = apt_lock_refusal() || quorum_refusal() || $kind ne 'in-place' && drain_refusal() || dpkg_refusal(\%dpkg);
    return $refusal if $refusal || $kind ne 'upgrade' && $kind ne 'in-place';
    my $upgrade = describe_upgrade(\%dpkg);
    return $upgrade->{refusal} || hash_refusal('the upgrade', $upgrade->{hash}, $job->{hash})
        || $kind eq 'in-place' && in_place_refusal($upgrade->{needs_drain});
}

# The job runs a copy of these bytes, so a later change of the file has no effect.
sub read_approved_script($job) {
    my ($kind, $name) = @$job{qw(kind name)};
    refuse_if(script_refusal($kind, $name));
    my $script = read_script($kind, $name);
    refuse_if(hash_refusal("the $kind $name", sha256_hex($script), $job->{hash}));
    return $script;
}

1;
