# The record of each job on this node, and the three requests that act on the records.
#
# The caller writes prepared/TOKEN and starts the unit. The unit renames that directory to jobs/ID, which uses up the ID. So a
# caller that is killed cannot use up an ID without running the job. The unit holds a lock on the directory while it lives.
package PitlaneRestore::JobRecords;
use v5.36;
use Exporter qw(import);
use Fcntl qw(:flock);
use File::Path qw(remove_tree);
use JSON::PP;
use List::Util qw(any max tail uniq);

use PitlaneRestore::Backups qw(read_restore_percent);
use PitlaneRestore::Commands qw(describe_failure try_command);
use PitlaneRestore::CopyRecords qw(list_copies);
use PitlaneRestore::JobValidation qw($JOB_ID assert_job_allowed assert_job_valid is_matching_text);
use PitlaneRestore::System qw($STATE decode_object list_directory make_directory open_file printable_line random_token read_file
    read_file_end read_object refuse_job replace_file save_object sync_directory this_node wait_until write_to_journal);

our @EXPORT_OK = qw(begin_job cancel_job claim_prepared_job report_job_again report_jobs);

my $SCRIPT_VERSION = 1;
my $JOBS_REPORTED = 100;
my $JOBS_KEPT = 1000;
my $JOBS_RUNNING_MAX = 64;
my $LOG_LINES_REPORTED = 20;
# KillMode: only the job's own process gets SIGTERM, so that it can still remove its copy. After: a shutdown ends the job first.
my @UNIT_PROPERTIES = (qw(KillMode=mixed TimeoutStopSec=5min OOMPolicy=continue IgnoreSIGPIPE=no Environment=HOME=/root),
    'After=pve-cluster.service corosync.service pve-storage.target');

sub report_jobs($limits) {
    # The running jobs are listed first: one that ends meanwhile has become the newest.
    my @running = grep { is_running($_) } list_directory("$STATE/jobs");
    my %statuses = map { report_job($_) } uniq @running, tail($JOBS_REPORTED, list_job_ids());
    # The copies are read last: a job that is reported as ended has no copy that this list lacks.
    return { restore => $SCRIPT_VERSION, node => this_node(), jobs => \%statuses, copies => list_copies(),
        $limits->{tests_only} ? (tests_only => JSON::PP::true) : () };
}

sub report_job($id) {
    my $directory = "$STATE/jobs/$id";
    # The lock is tested first, because the unit saves its result before it lets go.
    my $is_running = is_running($id);
    my $status = eval { read_object("$directory/status") } // {};
    my $state = $status->{state} // ($is_running ? 'running' : 'lost');
    my $task_output = $status->{state} || !$status->{is_in_task} ? '' : read_file_end("$directory/task.log", 1 << 20);
    my @lines = grep { /\S/ } split /[\r\n]/, read_file_end("$directory/log", 8192) . $task_output;
    return $id => {
        state => $state, steps_done => $status->{steps_done} // 0,
        percent => $status->{percent} // scalar read_restore_percent($task_output, $status->{backup_bytes}),
        (map { $_ => $status->{$_} } qw(restore_millis boot_millis refusal)),
        (map { $_ => defined $status->{$_} ? printable_line($status->{$_}) : undef } qw(backup reason)),
        (map { $_ => printable_line($status->{$_}) } grep { defined $status->{$_} } qw(backup_of_other_guest missing_replica)),
        lines => [map { printable_line($_) } tail $LOG_LINES_REPORTED, @lines],
        $status->{found_disks} ? (found_disks => [map { printable_fields($_) } @{ $status->{found_disks} }]) : (),
    };
}

sub printable_fields($object) { return { map { $_ => printable_line($object->{$_}) } keys %$object } }

sub begin_job($text, $limits, $script_path) {
    my $job = decode_object($text);
    refuse_job('not-allowed', 'the job is not a JSON object') if ref $job ne 'HASH';
    refuse_job('not-allowed', 'the job has no valid `id`') if !is_matching_text($job->{id}, $JOB_ID);
    my ($id, $node) = ($job->{id}, this_node());
    refuse_job('not-allowed', "job $id is not for this node, $node") if !is_matching_text($job->{node}, qr/\Q$node\E/);

    my $lock = lock_records();
    return report_job_again($id) if -d "$STATE/jobs/$id";
    prune_records();
    if (!eval { assert_job_valid($job); assert_job_allowed($job, $limits); assert_not_busy($job); 1 }) {
        my $error = $@;
        return ref $error ? record_ended_job($id, { state => 'failed', %$error }) : die $error;
    }
    return start_unit($id, prepare_record(request => $job), $script_path);
}

sub cancel_job($id) {
    my $lock = lock_records();
    if (!-d "$STATE/jobs/$id") {
        prune_records();
        return record_ended_job($id, { state => 'cancelled', reason => 'the job was cancelled before it began' });
    }
    # Only a restore test looks for this file.
    replace_file("$STATE/jobs/$id/cancel", '') if is_running($id);
    return report_job_again($id);
}

# For the unit. Returns the job, its directory, and the lock that shows it as running.
sub claim_prepared_job($token) {
    my $prepared = "$STATE/prepared/$token";
    my $lock = open_file($prepared);
    my $job = read_object("$prepared/request");
    $job and flock $lock, LOCK_EX and rename $prepared, "$STATE/jobs/$job->{id}" or die "the job was withdrawn\n";
    sync_directory("$STATE/jobs");
    return ($job, "$STATE/jobs/$job->{id}", $lock);
}

sub start_unit($id, $token, $script_path) {
    my @command = (qw(systemd-run --quiet --collect), "--unit=pitlane-restore-$id", '--description=pitlane: restore job',
        (map { "--property=$_" } @UNIT_PROPERTIES), $script_path, 'in-unit', $token);
    my $result = try_command(10, @command);
    wait_until(10, sub { -d "$STATE/jobs/$id" }) if !$result->{code};
    withdraw_prepared_jobs();
    return write_to_journal("job $id begun") if -d "$STATE/jobs/$id";
    die "the unit pitlane-restore-$id did not start. ", $result->{code} ? describe_failure($result, $command[0]) : '', "\n";
}

sub assert_not_busy($job) {
    my @running = grep { is_running($_) } list_directory("$STATE/jobs");
    refuse_job('busy', "$JOBS_RUNNING_MAX jobs are running on this node") if @running >= $JOBS_RUNNING_MAX;
    for my $other (map { read_object("$STATE/jobs/$_/request") // () } @running) {
        # A restore test does not touch the guest itself, so it must not delay the guest's recovery.
        my $changed_id = $job->{copy} // $job->{guest};
        refuse_job('busy', "job $other->{id} is working on guest $changed_id") if $changed_id == ($other->{copy} // $other->{guest});
        refuse_job('busy', "job $other->{id} is testing a backup of guest $job->{guest}")
            if $other->{guest} == $job->{guest} && makes_copy($job) && makes_copy($other);
    }
    return;
}

sub makes_copy($job) { return any { $_->{step} eq 'restore-copy' } @{ $job->{steps} } }

# Requests that change records run one at a time. The lock lasts as long as the returned handle.
sub lock_records() {
    make_directory("$STATE/$_") for qw(jobs prepared discarded);
    my $lock = open_file($STATE);
    flock $lock, LOCK_EX or die "cannot lock $STATE: $!\n";
    withdraw_prepared_jobs();
    return $lock;
}

# After this, a unit that starts late finds nothing to do.
sub withdraw_prepared_jobs() { return discard_directories(map { "$STATE/prepared/$_" } list_directory("$STATE/prepared")) }

# The rename makes each directory vanish at once.
sub discard_directories(@paths) {
    rename $_, "$STATE/discarded/" . random_token() for @paths;
    return remove_tree("$STATE/discarded", { keep_root => 1 });
}

sub prepare_record(%objects) {
    my $token = random_token();
    make_directory("$STATE/prepared/$token");
    replace_file("$STATE/prepared/$token/number", next_job_number());
    save_object("$STATE/prepared/$token/$_", $objects{$_}) for keys %objects;
    return $token;
}

sub record_ended_job($id, $status) {
    my $token = prepare_record(status => $status);
    rename "$STATE/prepared/$token", "$STATE/jobs/$id" or die "cannot record job $id: $!\n";
    sync_directory("$STATE/jobs");
    return write_to_journal("job $id $status->{state}: $status->{reason}");
}

# Makes the job the newest, so that the report has it. pitlane repeats a request if the report lacks the job.
sub report_job_again($id) { return replace_file("$STATE/jobs/$id/number", next_job_number()) }

sub prune_records() {
    my %has_copy = reverse %{ list_copies() };
    my @ids = list_job_ids();
    my @old = grep { !$has_copy{$_} && !is_running($_) } @ids[0 .. $#ids - $JOBS_KEPT + 1];
    return discard_directories(map { "$STATE/jobs/$_" } @old);
}

# The jobs are ordered by a counter, because the clock may jump.
sub job_number($id) { return (read_file("$STATE/jobs/$id/number") // '') =~ /\A([0-9]+)\z/ ? $1 : 0 }
sub next_job_number() { return 1 + max 0, map { job_number($_) } list_directory("$STATE/jobs") }

sub list_job_ids() {
    my %numbers = map { $_ => job_number($_) } list_directory("$STATE/jobs");
    my @oldest_first = sort { $numbers{$a} <=> $numbers{$b} } keys %numbers;
    return @oldest_first;
}

sub is_running($id) {
    my $directory = eval { open_file("$STATE/jobs/$id") } // return 0;
    return !flock $directory, LOCK_SH | LOCK_NB;
}

1;
