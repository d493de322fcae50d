# The records of jobs in works/ID: what was requested, the log, and the exit code.
package PitlaneWork::JobRecords;
use v5.36;
use Exporter qw(import);
use Fcntl qw(:flock);
use File::Path qw(make_path remove_tree);
use IO::File;
use List::Util qw(max tail);

use PitlaneWork::Files qw($STATE list_directory read_json_object);
use PitlaneWork::Messages qw(printable_line);
use PitlaneWork::Node qw(read_boot_id);

our @EXPORT_OK = qw(is_exclusive_kind is_frequent_kind list_newest_jobs prune_frequent_jobs read_job read_log_end report_job);

my $JOBS_SHOWN = 8;
my $LOG_END_BYTES = 65_536;

# These kinds install nothing and run often. Their records are pruned, and do not count among the newest of the other kinds.
sub is_frequent_kind($kind) { return $kind eq 'refresh' || $kind eq 'download' || $kind eq 'check' }

# Only one job of these kinds runs at a time. During a download, apt's lock keeps any installation from beginning.
sub is_exclusive_kind($kind) { return $kind ne 'check' && $kind ne 'download' }

sub read_job($id) { return { kind => '', name => '', number => 0, %{ read_json_object("$STATE/works/$id/request") // {} }, id => $id } }
sub list_jobs() { return @{ [sort { $a->{number} <=> $b->{number} } map { read_job($_) } list_directory("$STATE/works")] } }

# Every frequent job that still has a record is listed: pitlane repeats a request until it sees the job, and a known ID does not run again.
sub list_newest_jobs() {
    my @jobs = list_jobs();
    return (tail($JOBS_SHOWN, grep { !is_frequent_kind($_->{kind}) } @jobs), grep { is_frequent_kind($_->{kind}) } @jobs);
}

# Makes room for one more job of this kind. The caller holds the lock on $STATE.
sub prune_frequent_jobs($kind) {
    my @jobs = grep { $_->{kind} eq $kind } list_jobs();
    make_path("$STATE/pruned");
    for my $job (@jobs[0 .. $#jobs - $JOBS_SHOWN + 1]) {
        # The rename keeps a reader from seeing half a record.
        rename "$STATE/works/$job->{id}", "$STATE/pruned/$job->{id}" if report_job($job->{id})->{state} ne 'runs';
    }
    return remove_tree("$STATE/pruned");
}

sub read_log_end($id) {
    my $log = IO::File->new("$STATE/works/$id/log", '<:raw') // return '';
    seek $log, max(0, (-s $log || 0) - $LOG_END_BYTES), 0 and defined read $log, my $end, $LOG_END_BYTES
        or die "cannot read the log of $id: $!\n";
    return $end;
}

sub report_job($id) {
    my ($directory, $unknown) = ("$STATE/works/$id", { state => 'none', code => undef, lines => [] });
    my $lock = IO::File->new($directory, '<:raw') // ($!{ENOENT} ? return $unknown : die "cannot open $directory: $!\n");
    # The lock first: the unit writes its code before it lets go.
    my $is_alive = !flock $lock, LOCK_SH | LOCK_NB;
    my $job = read_job($id);
    my $code = $job->{kind} eq 'reboot' && $job->{boot_id} ne read_boot_id() ? 0 : readlink "$directory/code";
    my @lines = map { printable_line($_) } tail 20, grep { /\S/ } split /[\r\n]/, read_log_end($id);
    return $unknown if !-d $directory;    # pruned meanwhile
    return { state => defined $code ? 'ended' : $is_alive ? 'runs' : 'lost', code => defined $code ? 0 + $code : undef, lines => \@lines };
}

1;
