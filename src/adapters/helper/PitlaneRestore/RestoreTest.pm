# The steps of a restore test: restore a copy under a free ID, cut it off from production, start it, and wait for it to answer.
package PitlaneRestore::RestoreTest;
use v5.36;
use List::Util qw(any min uniq);

use PitlaneRestore::Backups qw(chosen_backup run_restore);
use PitlaneRestore::Cluster qw($PVE assert_quorum read_ha_resource read_replication_jobs read_sections);
use PitlaneRestore::Commands qw(run_command try_command);
use PitlaneRestore::CopyRecords qw(read_copy require_own_copy save_copy);
use PitlaneRestore::GuestConfig qw(edit_config guest_program list_parked_files locate_guest);
use PitlaneRestore::Isolation qw($COPY_TAG find_isolation_breaches find_unremovable_settings isolated_config_text);
use PitlaneRestore::Storages qw(list_disk_storages list_guest_volumes);
use PitlaneRestore::System qw(describe_error log_line monotonic_seconds random_token read_file refuse_job wait_until);

my $ANSWER_SECONDS = 15;

sub restore_copy($job, $step) {
    my ($id, $storage, $backup) = ($job->{copy}, $step->{storage}, chosen_backup($job));
    $job->assert_not_stopped;
    my $mark = 'pitlane-restore-' . random_token();
    save_copy({ id => $id, job => $job->{id}, kind => $job->{kind}, storage => $storage, mark => $mark, claimed_at => time });
    my $notes = "Restore test of guest $job->{guest} by job $job->{id}. pitlane removes this copy. $mark";
    # With these overrides the copy is harmless even if the node reboots before the next step.
    my @overrides = (qw(--onboot 0 --protection 0 --tags), $COPY_TAG, '--description', $notes, network_overrides($job, $backup));
    return run_restore($job, $id, $storage, @overrides);
}

# A card that kept its bridge and address would, when the copy is destroyed, release the real guest's address in SDN. With
# `--unique`, Proxmox ignores the overrides of a container's cards.
sub network_overrides($job, $backup) {
    my @numbers = map { /^net(\d+)$/ } sort keys %{ $backup->{config}{settings} };
    return map { ("--net$_", "name=eth$_,link_down=1") } @numbers if $job->{kind} eq 'lxc';
    return qw(--unique 1), map { ("--net$_", 'virtio,link_down=1') } @numbers;
}

sub assert_copy_id_unused($job, $step) {
    my $id = $job->{copy};
    refuse_job('would-overwrite', "the copy cannot have the ID of guest $id itself") if $id == $job->{guest};
    assert_id_unused($id);
    assert_no_volume_has_id($id, $step->{storage});
    # Listing the storages took seconds.
    return assert_id_unused($id);
}

# Whatever still refers to the ID would apply to the copy, or be deleted with it.
sub assert_id_unused($id) {
    assert_quorum();
    my ($place, $access) = (scalar locate_guest($id), read_file("$PVE/user.cfg") // '');
    my @uses = (
        $place && "a guest on $place->{node}",
        read_copy($id) && 'an earlier test copy',
        (any { list_parked_files($_, $id) } qw(qemu lxc)) && 'a parked guest',
        read_ha_resource($id) && 'an HA resource',
        scalar read_replication_jobs($id) && 'a replication job',
        (any { ($_->{options}{vmid} // '') =~ /\b$id\b/ } read_sections('jobs.cfg')) && 'a backup job',
        -e "$PVE/firewall/$id.fw" && 'a file with firewall rules',
        scalar $access =~ /^pool:[^:]*:[^:]*:[^:]*\b$id\b/m && 'a pool member',
        scalar $access =~ m{^acl:[^:]*:[^:]*/vms/$id\b}m && 'a permission',
    );
    my ($use) = grep { $_ } @uses;
    return $use && refuse_job('would-overwrite', "$use has the ID $id");
}

# Proxmox adds every volume that carries the ID to the restored guest. A storage that is down is passed over: if it returns
# and has such a volume, the isolation drops that volume from the copy.
sub assert_no_volume_has_id($id, $scratch_storage) {
    for my $storage (uniq $scratch_storage, list_disk_storages()) {
        my $volumes = eval { [list_guest_volumes($storage, $id)] };
        if (!$volumes) {
            my $problem = "storage $storage cannot be listed: " . describe_error($@);
            $storage eq $scratch_storage ? refuse_job('no-space', $problem) : log_line($problem);
        } elsif (@$volumes) {
            refuse_job('would-overwrite', "the volume $volumes->[0] has the ID $id");
        }
    }
    return;
}

sub isolate_copy($job, $step) {
    my ($copy, $config) = require_own_copy($job);
    my @unremovable = uniq find_unremovable_settings($copy, $config);
    refuse_job('not-isolated', "the copy is not started, because it depends on the node: @unremovable") if @unremovable;
    my @breaches = uniq find_isolation_breaches($copy, $config);
    log_line("Removing from the copy: @breaches") if @breaches;
    edit_config(@$copy{qw(kind id)}, sub ($current) { isolated_config_text($copy, $current) });
    return save_copy({ %$copy, was_isolated => 1 });
}

sub start_copy($job, $step) {
    my ($copy, $config) = require_own_copy($job);
    my @breaches = uniq find_isolation_breaches($copy, $config);
    refuse_job('not-isolated', "the copy is not started, because it still has: @breaches") if @breaches;
    refuse_job('ha-guest', "somebody has added the copy $copy->{id} to HA") if read_ha_resource($copy->{id});
    return $job->update_status(reason => 'the backup is of a template, which cannot be started') if $config->{settings}{template};
    $job->{copy_started_at} = monotonic_seconds();
    return run_command(guest_program($copy->{kind}), 'start', $copy->{id});
}

sub wait_for_boot($job, $step) {
    my ($copy, $config) = require_own_copy($job);
    my $started_at = $job->{copy_started_at} // return $job->update_status(reason => $job->{status}{reason} // 'the copy was not started');
    my $is_container = $copy->{kind} eq 'lxc';
    return $job->update_status(reason => 'the VM has no guest agent configured')
        if !$is_container && ($config->{settings}{agent} // '') !~ /(?:^|,)(?:enabled=)?(?:1|on|yes|true)(?:,|$)/i;
    my @question = $is_container ? (qw(pct exec), $copy->{id}, qw(-- true)) : (qw(qm guest cmd), $copy->{id}, 'ping');
    my $deadline = monotonic_seconds() + $step->{seconds};
    until ((try_command($ANSWER_SECONDS, @question)->{code} // 1) == 0) {
        my $seconds_left = $deadline - monotonic_seconds();
        return $job->update_status(reason => ($is_container ? 'no command ran in the container' : 'the guest agent did not answer')
            . " within $step->{seconds} s") if $seconds_left <= 0;
        wait_until(min(1, $seconds_left), sub { $job->should_stop });
        $job->assert_not_stopped;
    }
    return $job->update_status(boot_millis => int 1000 * (monotonic_seconds() - $started_at));
}

1;
