# The steps and guards of a recovery that only check something.
package PitlaneRestore::Preconditions;
use v5.36;
use List::Util qw(any first maxstr uniq);

use PitlaneRestore::Cluster qw(assert_not_ha_guest assert_quorum is_node_offline);
use PitlaneRestore::Commands qw(query_command);
use PitlaneRestore::GuestConfig qw(drive_options drive_volume is_cloudinit_volume is_guest_stopped read_config);
use PitlaneRestore::Rules qw(%PATTERNS);
use PitlaneRestore::Storages qw(list_guest_volumes);
use PitlaneRestore::System qw(describe_error refuse_job);

sub assert_node_offline($job, $step) {
    return is_node_offline($step->{node}) || refuse_job('node-online', "the cluster does not list $step->{node} as offline");
}

sub assert_disk_unchanged($job, $step) {
    my $drive = read_config($step->{node}, @$job{qw(kind guest)})->{settings}{ $step->{key} } // '';
    return if drive_volume($drive) eq $step->{volume};
    $job->update_status(found_disks => [read_disks($job, $step->{node})]);
    return refuse_job('guest-changed', "$step->{key} of guest $job->{guest} is not $step->{volume}, as the plan assumes");
}

sub assert_not_managed_by_ha($job, $step) {
    assert_quorum();
    return assert_not_ha_guest($job->{guest});
}

# The refusal reports the disks, because the API cannot read the configuration of a guest on a dead node.
sub assert_disks_movable($job, $step) {
    my $movable = $job->{guards}{movable_disks} // return;
    my @disks = read_disks($job, $step->{from} // $step->{node});
    my $unplanned = (first { !is_movable_volume($movable, $_->{volume}) } @disks) // return;
    $job->update_status(found_disks => \@disks);
    return refuse_job('disks-differ', "$unplanned->{key} of guest $job->{guest} is $unplanned->{volume}, which the plan does not know");
}

sub read_disks($job, $node) {
    my $settings = read_config($node, @$job{qw(kind guest)})->{settings};
    return map { +{ key => $_, volume => drive_volume($settings->{$_}), options => join ',', drive_options($settings->{$_}) } }
        grep { "$_: $settings->{$_}" =~ $PATTERNS{disk_volume} } sort keys %$settings;
}

sub is_movable_volume($movable, $volume) {
    return (any { $_ eq $volume } @{ $movable->{volumes} }) || any { index($volume, "$_:") == 0 } @{ $movable->{storages} };
}

sub assert_guest_stopped($job, $step) {
    read_config($step->{node}, @$job{qw(kind guest)});
    return is_guest_stopped($step->{node}, @$job{qw(kind guest)}) || refuse_job('guest-runs', "guest $job->{guest} is running on $step->{node}");
}

# Replication sends the disks one after another, so a failure in between leaves them with data from different times.
sub assert_replica_consistent($job, $step) {
    my @newest;
    for my $dataset (@{ $step->{datasets} }) {
        my $listed = eval { query_command(qw(zfs list -H -t snapshot -o name), $dataset) }
            // refuse_missing_replica($job, $dataset, "the replica $dataset cannot be read: " . describe_error($@));
        push @newest, maxstr($listed =~ /\@(__replicate_\Q$step->{job}\E_.*)$/mg)
            // refuse_missing_replica($job, $dataset, "$dataset has no snapshot of replication job $step->{job}");
    }
    return 1 < uniq(@newest) && refuse_job('replica-unusable', "the replicas of guest $job->{guest} are from different times: @newest");
}

sub refuse_missing_replica($job, $dataset, $reason) {
    $job->update_status(missing_replica => $dataset);
    return refuse_job('replica-unusable', $reason);
}

sub assert_no_cloudinit_drive($job, $step) {
    my ($volume) = grep { is_cloudinit_volume($_) } list_guest_volumes($step->{storage}, $job->{guest});
    return $volume
        && refuse_job('would-overwrite', "the old cloud-init drive $volume blocks the restore; if no guest uses it, run `pvesm free $volume`");
}

1;
