# Chooses the backup of a job, restores it, and reads the progress of a restore from its output.
package PitlaneRestore::Backups;
use v5.36;
use Exporter qw(import);
use List::Util qw(any min sum0);
use Time::Local qw(timegm_modern);

use PitlaneRestore::Commands qw(query_api query_command);
use PitlaneRestore::GuestConfig qw(parse_config);
use PitlaneRestore::JobValidation qw($TIME $VOLUME is_matching_text);
use PitlaneRestore::System qw(describe_error log_line monotonic_seconds refuse_job this_node);

our @EXPORT_OK = qw(chosen_backup has_worker_output read_restore_percent run_restore);

my $SIZE_OF_UNFINISHED_BACKUP = 1;
my $CONNECTION_ERROR = qr/connection (?:refused|reset|closed|failed|timed out)|error trying to connect|client error \(Connect\)|can't connect|no route to host/i;
my $SPACE_ERROR = qr/no space left on device|out of space|insufficient free space|not enough space/i;
# If the extraction runs out of space, the container's files do not fit into its own volume, and no other storage would help.
my $FULL_VOLUME_ERROR = qr/(?:^tar: |error extracting archive).*$SPACE_ERROR/m;

sub find_backup($job, $search) {
    my $storage = $search->{storage};
    my $listed = list_backups($job, $storage);
    my @candidates = grep { is_finished_backup_of($job, $storage, $_) } @$listed;
    if (defined $search->{volume}) {
        @candidates = grep { $_->{volid} eq $search->{volume} } @candidates;
    } elsif (my ($year, $month, $day, @time) = ($search->{not_before} // '') =~ $TIME) {
        my $earliest = timegm_modern(reverse(@time), $day, $month - 1, $year);
        @candidates = grep { ($_->{ctime} // 0) >= $earliest } @candidates;
    }
    @candidates = grep { ($_->{verification}{state} // '') ne 'failed' } @candidates if !defined $search->{volume};
    my %is_avoided = map { $_ => 1 } @{ $search->{avoided} // [] };
    my @newest_first = sort { ($b->{ctime} // 0) <=> ($a->{ctime} // 0) } @candidates;
    my @preferred = grep { !$is_avoided{ $_->{volid} } } @newest_first;
    my @avoided = grep { $is_avoided{ $_->{volid} } } @newest_first;
    my $problem = "storage $storage does not list " . ($search->{volume} // 'a finished backup') . " for guest $job->{guest}";
    my ($unreadable, $why_unreadable, $foreign);
    for my $backup (@preferred, @avoided) {
        $job->assert_not_stopped;
        my $text = eval { query_command(qw(pvesm extractconfig), $backup->{volid}) };
        if (defined $text && has_identifier($text, $search->{identifiers})) {
            $job->{backup} = { storage => $storage, volume => $backup->{volid}, config => parse_config($text) };
            log_line("Backup: $backup->{volid}");
            return $job->update_status(backup => $backup->{volid}, backup_bytes => $backup->{size});
        }
        $problem = defined $text ? "$backup->{volid} is the backup of another guest that had the ID $job->{guest}"
            : "the configuration in $backup->{volid} cannot be read: " . describe_error($@);
        log_line($problem);
        $foreign = $backup->{volid} if defined $text;
        assert_backup_storage_answers($job, $storage, $problem) if !defined $text;
        ($unreadable, $why_unreadable) = ($backup->{volid}, $problem) if !defined $text && !defined $unreadable;
    }
    # Naming the backup tells pitlane that it exists and is at fault, as opposed to one that was pruned meanwhile.
    $job->update_status(backup => $unreadable) if defined $unreadable;
    $job->update_status(backup_of_other_guest => $foreign) if defined $foreign && !defined $unreadable;
    return refuse_job('backup-unusable', $why_unreadable // $problem);
}

sub list_backups($job, $storage) {
    return eval { query_api('/nodes/' . this_node() . "/storage/$storage/content", qw(--content backup --vmid), $job->{guest}) }
        // refuse_job('backup-storage-away', "storage $storage cannot be listed: " . describe_error($@));
}

# A failed read says nothing about the backup if its storage was away. The output tells of a storage that is back by now.
sub assert_backup_storage_answers($job, $storage, $output) {
    my ($line) = $output =~ /^(.*$CONNECTION_ERROR.*)/m;
    refuse_job('backup-storage-away', "storage $storage did not answer: $line") if defined $line;
    return list_backups($job, $storage);
}

sub is_finished_backup_of($job, $storage, $backup) {
    my $volume = $backup->{volid};
    return 0 if !is_matching_text($volume, $VOLUME) || index($volume, "$storage:") != 0;
    my $kind = $backup->{subtype} // ($volume =~ m{/(?:vm/|vzdump-qemu-)} ? 'qemu' : $volume =~ m{/(?:ct/|vzdump-lxc-)} ? 'lxc' : '');
    return $kind eq $job->{kind} && ($backup->{vmid} // '') eq $job->{guest} && ($backup->{size} // 0) != $SIZE_OF_UNFINISHED_BACKUP;
}

sub has_identifier($text, $identifiers) { return !@$identifiers || any { index(lc $text, lc) >= 0 } @$identifiers }

sub chosen_backup($job) { return $job->{backup} // refuse_job('backup-unusable', 'the job has not chosen a backup before the restore') }

# Restores the chosen backup under a free ID. Without `--force`, Proxmox itself refuses an ID that is in use.
sub run_restore($job, $id, $storage, @overrides) {
    my ($volume, $start) = (chosen_backup($job)->{volume}, monotonic_seconds());
    # Unlike qmrestore, `qm create` can override settings of the backup.
    my @command = $job->{kind} eq 'lxc' ? (qw(pct restore), $id, $volume) : (qw(qm create), $id, '--archive', $volume);
    if (!eval { $job->run_long_task(@command, '--storage', $storage, @overrides); 1 }) {
        my $error = $@;
        my $is_id_refused = !has_worker_output($job->read_task_output) && $error =~ /\b(?:VM|CT|ID) '?$id\b|\bvmid\b/i;
        refuse_job('would-overwrite', describe_error($error)) if $is_id_refused;
        die $error if $job->should_stop;
        die "the container's files do not fit into its own volume; restore it by hand with a larger --rootfs $storage:GIB\n"
            if $job->read_task_output =~ $FULL_VOLUME_ERROR;
        refuse_job('no-space', "$storage ran out of space: " . describe_error($error)) if $job->read_task_output =~ $SPACE_ERROR;
        assert_backup_storage_answers($job, chosen_backup($job)->{storage}, $job->read_task_output);
        die $error;
    }
    return $job->update_status(percent => 100, restore_millis => int 1000 * (monotonic_seconds() - $start));
}

# Proxmox prints these lines only from the worker of a restore, which it starts after it has reserved the ID.
sub has_worker_output($output) {
    return scalar $output =~ /^(?:restore vma archive|restore proxmox backup|new volume ID is|progress \d|recovering backed-up)|state is NOT cleaned up/m;
}

# An archive file has one percentage for all disks. Proxmox Backup Server begins anew with each disk, so its bytes are added up.
# Containers show no progress.
sub read_restore_percent($output, $backup_bytes) {
    my ($percent, $bytes) = $output =~ /.*^progress (\d{1,3})% \(read (\d+) bytes/ms or return;
    return min 100, 0 + $percent if !$backup_bytes || $output !~ /^restore proxmox backup image/m;
    my @finished = $output =~ /^restore image complete \(bytes=(\d+)/mg;
    $bytes = 0 if rindex($output, "\nrestore image complete") > rindex($output, "\nprogress ");
    return min 100, int 100 * sum0($bytes, @finished) / $backup_bytes;
}

1;
