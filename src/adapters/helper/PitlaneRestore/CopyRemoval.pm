# Removes a test copy. This is the only code of pitlane-restore that destroys a guest or frees a volume. It acts only on an ID
# that has a record on this node, and only on volumes on the scratch storage that carry that ID.
package PitlaneRestore::CopyRemoval;
use v5.36;
use List::Util qw(max);

use PitlaneRestore::Backups qw(has_worker_output);
use PitlaneRestore::Cluster qw(assert_quorum read_ha_resource);
use PitlaneRestore::Commands qw(run_command);
use PitlaneRestore::CopyRecords qw(delete_copy_record has_copy_mark read_copy save_copy);
use PitlaneRestore::GuestConfig qw(config_path edit_config guest_program is_config_in_use is_empty_config is_guest_stopped
    list_parked_files locate_guest read_config);
use PitlaneRestore::Isolation qw(find_foreign_volumes is_volume_of_copy isolated_config_text);
use PitlaneRestore::Storages qw(list_guest_volumes);
use PitlaneRestore::System qw($ROOT $STATE log_line modified_at read_file read_file_end refuse_job this_node wait_until);

# A backup job for all guests includes the copy, and locks it.
my $BACKUP_WAIT_SECONDS = 900;
# How long Proxmox may work on the empty configuration without printing a line.
my $SILENT_SECONDS = 60;

sub remove_copy($job, $step = undef) {
    $job->{has_tried_removal} = 1;
    my ($id, $copy) = ($job->{copy}, read_copy($job->{copy}));
    assert_quorum();
    my $place = locate_guest($id);
    return $place && refuse_job('not-ours', "guest $id is not a test copy that was made on this node") if !$copy;
    if ($place) {
        my $config = read_config(@$place{qw(node kind)}, $id);
        if (has_copy_mark($copy, $config)) {
            refuse_job('config-gone', "the copy $id was moved to $place->{node}; remove it there") if $place->{node} ne this_node();
            destroy_restored_copy($copy);
        } elsif (is_own_empty_config($copy, $place, $config)) {
            destroy_empty_copy($copy);
        } else {
            delete_copy_record($copy);
            refuse_job('not-ours', "guest $id is not the copy that job $copy->{job} made, so it stays");
        }
    } elsif ($copy->{job} eq $job->{id} && has_worker_output(restore_output($copy))) {
        # The failed restore of a container removes its configuration, even if it could not free its volumes.
        record_volumes($copy);
    }
    free_recorded_volumes($copy) if !locate_guest($id) && !list_parked_files($copy->{kind}, $id);
    $job->{has_tried_removal} = 0;
    return delete_copy_record($copy);
}

sub destroy_restored_copy($copy) {
    my ($kind, $id) = @$copy{qw(kind id)};
    refuse_job('ha-guest', "somebody has added the copy $id to HA; remove it from HA") if read_ha_resource($id);
    wait_until($BACKUP_WAIT_SECONDS, sub { (read_config(this_node(), $kind, $id)->{settings}{lock} // '') ne 'backup' });
    if (!is_guest_stopped(this_node(), $kind, $id)) {
        # The stop fails if the copy has just shut down by itself. If it is still running, Proxmox refuses to destroy it.
        eval { run_command(guest_program($kind), 'stop', $id); 1 } or log_line('Trying to destroy the copy nevertheless');
    }
    edit_config($kind, $id, sub ($config) { isolated_config_text($copy, $config) }) if !$copy->{was_isolated};
    my $config = read_config(this_node(), $kind, $id);
    refuse_job('not-ours', "guest $id has lost the mark of the copy") if !has_copy_mark($copy, $config);
    my @foreign = find_foreign_volumes($copy, $config);
    refuse_job('not-ours', "the copy $id has volumes that the restore test did not make: @foreign; remove the copy yourself") if @foreign;
    record_volumes($copy);
    return run_command(guest_program($kind), 'destroy', $id);
}

# The mark is written only at the end of a restore. Until then the file is empty, like that of anybody else's restore. It is
# ours if the ID was free just before our restore, that restore did not fail to reserve the ID, the file was written while
# it ran, and no task is working on the file.
sub is_own_empty_config($copy, $place, $config) {
    my ($kind, $id) = @$copy{qw(kind id)};
    return 0 if $place->{node} ne this_node() || $place->{kind} ne $kind || !is_empty_config($config);
    my $output = restore_output($copy);
    return 0 if $output ne '' && !has_worker_output($output) && !$copy->{volumes};
    my $written_at = modified_at(config_path(this_node(), $kind, $id)) // return 0;
    my $last_active_at = max $copy->{claimed_at}, modified_at(restore_output_path($copy)) // 0, $copy->{removal_began_at} // 0;
    my $is_half_destroyed = $copy->{volumes} && ($config->{settings}{lock} // '') eq 'destroyed';
    # The clock of file times lags by a moment.
    return 0 if $written_at < $copy->{claimed_at} - 1 || $written_at > $last_active_at + $SILENT_SECONDS && !$is_half_destroyed;
    # The worker of a killed job may still be ending.
    wait_until(30, sub { !is_config_in_use($kind, $id) }) or refuse_job('busy', "a task of Proxmox is working on guest $id");
    return is_empty_config(read_config(this_node(), $kind, $id));
}

sub destroy_empty_copy($copy) {
    my ($kind, $id) = @$copy{qw(kind id)};
    my $mount_point = "$ROOT/var/lib/lxc/$id/rootfs";
    run_command(qw(umount --recursive), $mount_point) if (read_file("$ROOT/proc/self/mounts") // '') =~ /^\S+ \Q$mount_point\E /m;
    # The volumes go first, while the file still reserves their ID.
    record_volumes($copy);
    free_recorded_volumes($copy);
    record_volumes($copy);
    run_command(guest_program($kind), 'unlock', $id) if read_config(this_node(), $kind, $id)->{settings}{lock};
    return run_command(guest_program($kind), 'destroy', $id);
}

sub restore_output_path($copy) { return "$STATE/jobs/$copy->{job}/task.log" }
sub restore_output($copy) { return read_file_end(restore_output_path($copy), 1 << 20) }

sub record_volumes($copy) {
    $copy->{volumes} = [grep { is_volume_of_copy($copy, $_) } list_guest_volumes(@$copy{qw(storage id)})];
    $copy->{removal_began_at} = time;
    return save_copy($copy);
}

# Destroying a guest only warns if a volume cannot be freed.
sub free_recorded_volumes($copy) {
    my %is_recorded = map { $_ => 1 } @{ $copy->{volumes} // [] } or return;
    my $list_remaining = sub { grep { $is_recorded{$_} } list_guest_volumes(@$copy{qw(storage id)}) };
    my @remaining = $list_remaining->() or return;
    run_command(qw(pvesm free), $_) for @remaining;
    @remaining = $list_remaining->();
    return @remaining && die "the copy's volumes could not be freed: @remaining\n";
}

1;
