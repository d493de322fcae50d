# The steps that restore a taken guest, start it, and later move it back to its original node.
package PitlaneRestore::Recovery;
use v5.36;
use List::Util qw(first uniq);

use PitlaneRestore::Backups qw(chosen_backup run_restore);
use PitlaneRestore::Cluster qw(assert_quorum is_node_online read_replication_jobs);
use PitlaneRestore::Commands qw(run_command);
use PitlaneRestore::GuestConfig qw(config_path guest_identifiers guest_program is_guest_stopped locate_guest read_config);
use PitlaneRestore::Storages qw(is_local_storage list_guest_volumes);
use PitlaneRestore::System qw(describe_error log_line refuse_job this_node);
use PitlaneRestore::TakeoverMarks qw(assert_released put_back_firewall_rules read_firewall_rules require_mark require_marked_guest save_mark);

my %MIGRATION_OPTIONS = (
    qemu => { offline => [], online => ['--online'], 'online-with-local-disks' => [qw(--online --with-local-disks)] },
    lxc => { offline => [], restart => ['--restart'] },
);

sub restore_guest($job, $step) {
    my $id = $job->{guest};
    assert_quorum();
    my $place = locate_guest($id);
    refuse_job('would-overwrite', "a guest on $place->{node} has the ID $id") if $place;
    my $mark = require_mark($job, 'recovery');
    refuse_job('not-ours', "guest $id was recovered and has been removed since") if $mark->{was_started};
    assert_released($job, $mark);
    $mark->{identifiers} = [uniq @{ $mark->{identifiers} }, guest_identifiers(chosen_backup($job)->{config})];
    $mark->{firewall} //= read_firewall_rules($id);
    $mark->{was_restored} = 1;
    $mark->{starts_at_boot} = needs_start_at_boot_withheld($job, $step, $mark) ? 1 : 0;
    save_mark($job, $mark);
    my @overrides = $mark->{starts_at_boot} ? qw(--onboot 0) : ();
    my $error = eval { run_restore($job, $id, $step->{storage}, @overrides); 1 } ? undef : $@;
    put_back_firewall_rules($job, $mark);
    return $error && die $error;
}

# A job that ends with the restore leaves the start to a later job, which pitlane holds back if the offline node answers. A
# reboot of this node must not start the guest meanwhile. A node that gave the guest up has stopped it.
sub needs_start_at_boot_withheld($job, $step, $mark) {
    return 0 if $step != $job->{steps}[-1] || $mark->{was_given_up};
    return scalar((chosen_backup($job)->{config}{settings}{onboot} // '') =~ /\A(?:1|on|yes|true)\z/i);
}

sub start_guest($job, $step) {
    my ($kind, $id) = @$job{qw(kind guest)};
    my $program = guest_program($kind);
    my ($mark, $config) = require_marked_guest($job, 'recovery');
    assert_released($job, $mark);
    # An earlier job may have been killed before it could do these two things.
    put_back_firewall_rules($job, $mark);
    run_command($program, 'set', $id, qw(--protection 1)) if delete $mark->{is_protected} && !$config->{settings}{protection};
    # This precedes the start, because no job follows once the guest runs.
    my $starts_at_boot = delete $mark->{starts_at_boot};
    run_command($program, 'set', $id, qw(--onboot 1)) if $starts_at_boot;
    if (!eval { start_if_stopped($job, $mark); 1 }) {
        my $error = $@;
        run_command_or_log($program, 'set', $id, qw(--onboot 0)) if $starts_at_boot;
        die $error;
    }
    my $is_back = $mark->{was_unparked} && $mark->{original_node} eq this_node();
    return save_mark($job, { %$mark, was_started => 1, has_returned => $is_back ? 1 : 0 });
}

sub start_if_stopped($job, $mark) {
    return if !is_guest_stopped(this_node(), @$job{qw(kind guest)});
    assert_released($job, $mark);
    return run_command(guest_program($job->{kind}), 'start', $job->{guest});
}

# For a command that follows a failure, whose cause is the one to report.
sub run_command_or_log(@command) { return eval { run_command(@command); 1 } || log_line(describe_error($@)) }

# Proxmox generates a cloud-init drive from the configuration, and a guest on another node cannot use this node's storage.
# So nothing is lost, and the step needs no mark: HA or a person may have recovered the guest.
sub free_old_cloudinit_drive($job, $step) {
    my ($id, $storage) = ($job->{guest}, $step->{storage});
    refuse_job('not-allowed', "storage $storage is not known to be local") if !is_local_storage($storage);
    for my $volume (grep { m{[:/]vm-$id-cloudinit(?:\.(?:qcow2|raw|vmdk))?\z} } list_guest_volumes($storage, $id)) {
        assert_quorum();
        my $place = locate_guest($id);
        refuse_job('not-ours', "guest $id is not on another node") if !$place || $place->{node} eq this_node();
        # A running migration may have made this drive.
        refuse_job('busy', "guest $id is locked") if read_config($place->{node}, 'qemu', $id)->{settings}{lock};
        run_command(qw(pvesm free), $volume);
    }
    return;
}

sub migrate_to_original_node($job, $step) {
    my ($kind, $id, $to) = (@$job{qw(kind guest)}, $step->{to});
    my ($mark) = require_marked_guest($job, 'failback');
    refuse_job('not-ours', "guest $id was taken from $mark->{original_node}, not from $to") if $to ne $mark->{original_node};
    die "$to is not online\n" if !is_node_online($to);
    my $options = $MIGRATION_OPTIONS{$kind}{ $step->{how} } // refuse_job('not-allowed', "guest $id cannot migrate in mode $step->{how}");
    # A migration runs the guest's replication, even a disabled job.
    my $held = first { $_->{is_disabled} } read_replication_jobs($id);
    refuse_job('would-overwrite', "the migration would run replication job $held->{id}, which overwrites the old disks on $to; "
        . 'enable or remove the job first') if $held;
    my $storages = join ',', map { "$_:$step->{storages}{$_}" } sort keys %{ $step->{storages} };
    my @mapping = $storages ? ($kind eq 'lxc' ? '--target-storage' : '--targetstorage', $storages) : ();
    my $is_restarted = $step->{how} eq 'restart' && !is_guest_stopped(this_node(), $kind, $id);
    if (!eval { $job->run_long_task(guest_program($kind), 'migrate', $id, $to, @$options, @mapping); 1 }) {
        my $error = $@;
        # Proxmox shuts the container down first, and does not start it again if the migration fails.
        my $is_left_here = $is_restarted && !$job->should_stop && -e config_path(this_node(), $kind, $id);
        run_command_or_log(qw(pct start), $id) if $is_left_here && is_guest_stopped(this_node(), $kind, $id);
        die $error;
    }
    die "the migration has ended, but guest $id is not on $to\n" if !-e config_path($to, $kind, $id);
    return save_mark($job, { %$mark, has_returned => 1 });
}

1;
