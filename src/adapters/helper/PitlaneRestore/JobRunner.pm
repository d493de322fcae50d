# Runs the steps of one job in its systemd unit, and saves the result.
package PitlaneRestore::JobRunner;
use v5.36;
use Exporter qw(import);

use PitlaneRestore::Adjustments;
use PitlaneRestore::Backups;
use PitlaneRestore::Capacity;
use PitlaneRestore::Cluster qw(assert_quorum);
use PitlaneRestore::CopyRecords qw(read_copy);
use PitlaneRestore::CopyRemoval;
use PitlaneRestore::JobRecords qw(claim_prepared_job report_job_again);
use PitlaneRestore::Preconditions;
use PitlaneRestore::Recovery;
use PitlaneRestore::RestoreTest;
use PitlaneRestore::Rules qw(%GUARDS_OF_STEP);
use PitlaneRestore::RunningJob;
use PitlaneRestore::System qw(describe_error log_line refuse_job this_node write_to_journal);
use PitlaneRestore::Takeover;

our @EXPORT_OK = qw(run_prepared_job);

# Each action gets the running job and the step. It returns if the step succeeded.
my %ACTIONS = (
    'assert-node-offline' => \&PitlaneRestore::Preconditions::assert_node_offline,
    'assert-disk-unchanged' => \&PitlaneRestore::Preconditions::assert_disk_unchanged,
    'assert-replica-consistent' => \&PitlaneRestore::Preconditions::assert_replica_consistent,
    'assert-stopped' => \&PitlaneRestore::Preconditions::assert_guest_stopped,
    'clear-cloudinit' => \&PitlaneRestore::Preconditions::assert_no_cloudinit_drive,
    'find-backup' => \&PitlaneRestore::Backups::find_backup,
    'stop' => \&PitlaneRestore::Takeover::stop_guest,
    'disable-replication' => \&PitlaneRestore::Takeover::disable_replication,
    'park-config' => \&PitlaneRestore::Takeover::park_config,
    'unpark-config' => \&PitlaneRestore::Takeover::unpark_config,
    'move-config' => \&PitlaneRestore::Takeover::move_config,
    'restore' => \&PitlaneRestore::Recovery::restore_guest,
    'start' => \&PitlaneRestore::Recovery::start_guest,
    'free-old-cloudinit' => \&PitlaneRestore::Recovery::free_old_cloudinit_drive,
    'migrate' => \&PitlaneRestore::Recovery::migrate_to_original_node,
    'unlock' => \&PitlaneRestore::Adjustments::unlock_guest,
    'detach-disks' => \&PitlaneRestore::Adjustments::detach_disks,
    'attach-disks' => \&PitlaneRestore::Adjustments::attach_disks,
    'replace-drive' => \&PitlaneRestore::Adjustments::replace_drive,
    'forget-volume' => \&PitlaneRestore::Adjustments::forget_volume,
    'eject-cd' => \&PitlaneRestore::Adjustments::eject_cd,
    'eject-images' => \&PitlaneRestore::Adjustments::eject_images,
    'show-changes' => \&PitlaneRestore::Adjustments::show_changes,
    'restore-copy' => \&PitlaneRestore::RestoreTest::restore_copy,
    'isolate-copy' => \&PitlaneRestore::RestoreTest::isolate_copy,
    'start-copy' => \&PitlaneRestore::RestoreTest::start_copy,
    'ask-agent' => \&PitlaneRestore::RestoreTest::wait_for_boot,
    'remove-copy' => \&PitlaneRestore::CopyRemoval::remove_copy,
);
# A guard is called like an action, with the step that it precedes.
my %GUARDS = (
    'not-managed-by-ha' => \&PitlaneRestore::Preconditions::assert_not_managed_by_ha,
    'disks-movable' => \&PitlaneRestore::Preconditions::assert_disks_movable,
    'backup-fits' => \&PitlaneRestore::Capacity::assert_backup_fits,
    'memory-fits' => \&PitlaneRestore::Capacity::assert_memory_fits,
    'replication-disabled' => \&PitlaneRestore::Takeover::disable_all_replication,
    'host-settings-current' => \&PitlaneRestore::Adjustments::update_host_settings,
    'copy-id-unused' => \&PitlaneRestore::RestoreTest::assert_copy_id_unused,
);

sub run_prepared_job($token) {
    my ($request, $directory, $lock) = claim_prepared_job($token);
    my $job = PitlaneRestore::RunningJob->new($request, $directory);
    local $SIG{TERM} = sub { $job->{is_terminated} = 1 };
    open STDOUT, '>>', "$directory/log" and open STDERR, '>&', \*STDOUT or die "cannot write the log: $!\n";

    my $error = eval { run_steps($job); 1 } ? undef : $@;
    my $was_cancelled = $error && !$job->{has_tried_removal} && $job->is_cancelled;
    log_line(describe_error($error)) if $error;
    $error = $@ if $error && !ref $error && defined $job->{copy} && !eval { refuse_if_quorum_was_lost($error); 1 };
    if (!eval { remove_own_copy($job); 1 }) {
        my $removal_error = $@;
        log_line('The copy was not removed: ' . describe_error($removal_error));
        $error //= $removal_error;
    }
    # A step that a shutdown interrupted has not failed. Without a result the job is reported as lost.
    return if $error && $job->{is_terminated};
    my %result =
          $was_cancelled ? (state => 'cancelled', reason => 'the job was cancelled')
        : $error         ? (state => 'failed', reason => describe_error($error), refusal => ref $error ? $error->{refusal} : undef)
        :                  (state => 'succeeded');
    # More jobs than the report holds may have begun during a long restore.
    report_job_again($job->{id});
    $job->update_status(%result);
    return write_to_journal("job $job->{id} for guest $job->{guest} $result{state}" . ($error ? ": $result{reason}" : ''));
}

sub run_steps($job) {
    my $steps_done = 0;
    for my $step (@{ $job->{steps} }) {
        $job->assert_not_stopped if $step->{step} ne 'remove-copy';
        $GUARDS{$_}->($job, $step) for @{ $GUARDS_OF_STEP{ $step->{step} } // [] };
        $ACTIONS{ $step->{step} }->($job, $step);
        $job->update_status(steps_done => ++$steps_done);
    }
    return;
}

# A test that fails for lack of quorum says nothing about the backup. The quorum may be back by now.
sub refuse_if_quorum_was_lost($error) {
    refuse_job('no-quorum', this_node() . ' lost its quorum during the test') if $error =~ /\bno quorum\b/;
    return assert_quorum();
}

sub remove_own_copy($job) {
    return if !defined $job->{copy} || $job->{has_tried_removal};
    my $copy = read_copy($job->{copy}) // return;
    return $copy->{job} eq $job->{id} && PitlaneRestore::CopyRemoval::remove_copy($job);
}

1;
