# The steps that take a guest from a failed node. A guest may be taken
#   - from a node that is offline,
#   - from this node, if it cannot read one of the guest's disks,
#   - from the node on which an earlier attempt of the same recovery left it, if it is stopped.
# Renaming the configuration file is the interlock: the cluster file system lets only one node do it.
package PitlaneRestore::Takeover;
use v5.36;
use List::Util qw(first);

use PitlaneRestore::Cluster qw(assert_not_ha_guest assert_quorum is_node_offline is_node_online read_replication_jobs);
use PitlaneRestore::Commands qw(run_command try_command);
use PitlaneRestore::GuestConfig qw(config_path drive_volume guest_identifiers guest_program is_cd_drive is_config_in_use is_empty_config
    is_guest_stopped locate_guest parse_config read_config);
use PitlaneRestore::JobValidation qw($DISK_KEY $VOLUME is_matching_text);
use PitlaneRestore::Storages qw(is_volume_readable);
use PitlaneRestore::System qw(log_line read_file refuse_job this_node);
use PitlaneRestore::TakeoverMarks qw(find_mark is_marked_guest is_released put_back_firewall_rules require_mark save_mark);

my $STOP_SECONDS = 180;

# The result is ignored: the stop fails for a stopped container, and succeeds for a VM that hangs on its disks.
sub stop_guest($job, $step) {
    my (undef, $config) = authorize_takeover($job, $step->{node});
    return if $step->{node} ne this_node();
    # A mark is not enough: it does not tell that a person has started the guest since.
    return if !has_unreadable_disk($job, $config) && (is_guest_stopped(this_node(), @$job{qw(kind guest)})
        || refuse_job('node-online', "$step->{node} can read all disks of the recovered guest $job->{guest}, so it is not stopped"));
    log_line("Stopping guest $job->{guest}");
    return try_command($STOP_SECONDS, guest_program($job->{kind}), 'stop', $job->{guest});
}

sub disable_replication($job, $step) {
    assert_quorum();
    my $place = locate_guest($job->{guest});
    $place ? authorize_takeover($job, $place->{node}) : require_mark($job, 'recovery');
    return disable_jobs(grep { $_->{id} eq $step->{job} } read_replication_jobs($job->{guest}));
}

# Replication would reverse its direction and overwrite the old disks. This also covers jobs that the plan does not know.
sub disable_all_replication($job, $step) {
    my @enabled = grep { !$_->{is_disabled} } read_replication_jobs($job->{guest}) or return;
    my $node = $step->{from} // $step->{node};
    authorize_takeover($job, $node);
    assert_guest_idle($job, $node);
    return disable_jobs(@enabled);
}

sub park_config($job, $step) {
    my $path = config_path($step->{node}, @$job{qw(kind guest)});
    my $parked_path = "$path.parked-$step->{suffix}";
    my ($mark, $config) = authorize_takeover($job, $step->{node});
    refuse_job('would-overwrite', "$parked_path exists already") if -e $parked_path;
    $mark->{parked} //= { %$step{qw(node suffix)} } if !is_empty_config($config);
    return take_config($job, $mark, $step->{node}, $parked_path);
}

sub move_config($job, $step) {
    my ($from, $to) = @$step{qw(from to)};
    refuse_job('not-allowed', 'a guest is moved only to or from the node that runs the job') if 1 != grep { $_ eq this_node() } $from, $to;
    my ($mark) = authorize_takeover($job, $from);
    refuse_job('not-allowed', "$to is not an online node of this cluster") if !is_node_online($to);
    return take_config($job, $mark, $from, config_path($to, @$job{qw(kind guest)}));
}

sub unpark_config($job, $step) {
    my $path = config_path($step->{node}, @$job{qw(kind guest)});
    my $parked_path = "$path.parked-$step->{suffix}";
    assert_quorum();
    my $config = parse_config(read_file($parked_path) // refuse_job('config-gone', "$parked_path does not exist"));
    my $place = locate_guest($job->{guest});
    refuse_job('would-overwrite', "a guest on $place->{node} has the ID $job->{guest}") if $place;
    my $mark = require_mark($job, 'failback');
    refuse_job('not-ours', "$parked_path is not the configuration of a guest that waits for its recovery")
        if $mark->{was_started} || !is_marked_guest($mark, $config);
    # The parked file has its own setting.
    delete $mark->{starts_at_boot};
    put_back_firewall_rules($job, $mark);
    save_mark($job, { %$mark, was_unparked => 1, taken_at => time });
    rename_config($job, $parked_path, $path);
    # The original node has its guest again, and has to give it up anew.
    delete @$mark{qw(parked was_given_up was_restored)} if $step->{node} eq $mark->{original_node};
    return save_mark($job, { %$mark, was_unparked => 1, taken_at => time });
}

# Refuses unless the guest may be taken from the node. Returns the mark that it would get, and its configuration.
sub authorize_takeover($job, $node) {
    assert_quorum();
    assert_not_ha_guest($job->{guest});
    my $config = read_config($node, @$job{qw(kind guest)});
    my $earlier = find_mark($job, 'recovery');
    undef $earlier if $earlier && !is_left_by_earlier_attempt($earlier, $node, $config);
    # An empty file has no identifiers, so a new mark would not match the guest's parked file.
    my $is_lost_restore = is_empty_config($config) && is_node_offline($node);
    return ($earlier, $config) if $earlier && !$earlier->{was_started} && ($is_lost_restore || is_released($earlier));

    my %mark = (kind => $job->{kind}, identifiers => [guest_identifiers($config)], original_node => $node, taken_at => time);
    return (\%mark, $config) if is_node_offline($node);
    refuse_job('node-online', "$node is online, so guest $job->{guest} is not taken from it") if $node ne this_node();
    return ({ %mark, was_given_up => 1 }, $config) if has_unreadable_disk($job, $config);
    # The recovered guest does not work, or it has to make way because the original node has returned.
    return ($earlier, $config) if $earlier;
    return refuse_job('node-online', "$node is online and can read all disks of guest $job->{guest}, so it keeps the guest");
}

sub is_left_by_earlier_attempt($mark, $node, $config) {
    return $mark->{parked} if is_empty_config($config);
    # A guest on its original node has not been taken yet, unless that node gave it up and restored it on another storage.
    return ($node ne $mark->{original_node} || $mark->{was_given_up} && $mark->{was_restored}) && is_marked_guest($mark, $config);
}

# The disks are tried once in a job, because a dead one takes long to fail.
sub has_unreadable_disk($job, $config) { return $job->{has_unreadable_disk} //= defined find_unreadable_disk($config) }

sub find_unreadable_disk($config) {
    my $settings = $config->{settings};
    my @drives = grep { !is_cd_drive($_) } @$settings{ grep { /\A(?:$DISK_KEY|rootfs)\z/ } sort keys %$settings };
    my $volume = first { is_matching_text($_, $VOLUME) && !is_volume_readable($_) } map { drive_volume($_) } @drives;
    log_line("This node cannot read $volume") if defined $volume;
    return $volume;
}

sub assert_guest_idle($job, $node) {
    my ($kind, $id) = @$job{qw(kind guest)};
    refuse_job('guest-runs', "guest $id is running on $node") if !is_node_offline($node) && !is_guest_stopped($node, $kind, $id);
    refuse_job('busy', "a task of Proxmox is working on guest $id") if $node eq this_node() && is_config_in_use($kind, $id);
    return;
}

sub take_config($job, $mark, $node, $new_path) {
    my ($kind, $id) = @$job{qw(kind guest)};
    assert_guest_idle($job, $node);
    # The commands above took seconds, in which the node may have returned.
    authorize_takeover($job, $node);
    # The mark comes first, so that no guest is taken without one.
    save_mark($job, { %$mark, was_started => 0, was_unparked => 0 });
    return rename_config($job, config_path($node, $kind, $id), $new_path);
}

sub disable_jobs(@replication_jobs) {
    run_command(qw(pvesr disable), $_->{id}) for grep { !$_->{is_disabled} } @replication_jobs;
    return;
}

sub rename_config($job, $old_path, $new_path) {
    log_line("+ mv $old_path $new_path");
    return if rename $old_path, $new_path;
    refuse_job('config-gone', "somebody else has moved $old_path") if $!{ENOENT} && !-e $old_path;
    refuse_job('would-overwrite', "another guest has the ID $job->{guest}") if $!{EEXIST};
    die "cannot rename $old_path: $!\n";
}

1;
