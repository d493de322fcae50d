# The guards that keep a restore from filling a storage, and a start from exhausting the node's memory. A figure that the node
# does not report is not checked, and the log says so: pitlane has checked its own figures, and the guest may be down.
package PitlaneRestore::Capacity;
use v5.36;
use List::Util qw(any first sum0);
use POSIX qw(ceil);

use PitlaneRestore::Commands qw(query_command);
use PitlaneRestore::GuestConfig qw(config_path is_guest_stopped parse_config);
use PitlaneRestore::Rules qw(%PATTERNS);
use PitlaneRestore::System qw($ROOT log_line read_file refuse_job this_node);

my %MIB_PER_UNIT = ('' => 2**-20, K => 2**-10, M => 1, G => 2**10, T => 2**20);
my $DEFAULT_MEMORY_MIB = 512;

sub assert_backup_fits($job, $step) {
    my $restore = first { $_->{step} =~ /\Arestore/ } @{ $job->{steps} };
    # The restore refuses a job that has chosen no backup.
    return if !$restore || !$job->{backup} || $job->{backup}{was_measured}++;
    assert_disks_fit($job, $job->{backup}{config}, $restore->{storage});
    my $shortage = describe_memory_shortage($job, $job->{backup}{config}) // return;
    return refuse_job('no-memory', $shortage);
}

sub assert_memory_fits($job, $step) {
    return if !any { $_->{step} =~ /\Astart/ } @{ $job->{steps} };
    my ($node, $id) = ($step->{from} // this_node(), $job->{copy} // $job->{guest});
    # The step refuses a guest without a file.
    my $config = parse_config(read_file(config_path($node, $job->{kind}, $id)) // return);
    my $shortage = describe_memory_shortage($job, $config) // return;
    return if $node eq this_node() && !is_guest_stopped($node, $job->{kind}, $id);
    return refuse_job('no-memory', $shortage);
}

sub assert_disks_fit($job, $config, $storage) {
    my $free = read_free_space_mib($storage) // return log_line("The free space of $storage is not known, so it is not checked");
    my @sizes = find_values($config, $job->{kind} eq 'lxc' ? 'container_disk_size' : 'vm_disk_size');
    my $needed = sum0 map { /\A([\d.]+)(.?)\z/ ? ceil($1 * $MIB_PER_UNIT{$2}) : () } @sizes;
    my $reserve = $job->{guards}{keep_free_space_mib} // 0;
    return if $free >= $needed + $reserve;
    return refuse_job('no-space', "$storage on " . this_node() . ' has ' . describe_shortage($free, 'the backup', $needed, $reserve));
}

sub describe_memory_shortage($job, $config) {
    # Only pitlane knows whether a recovered guest is started, and how much of its memory it uses. A copy boots with all of it.
    my $margin = $job->{guards}{memory_margin_mib} // (defined $job->{copy} ? 0 : return);
    return if $config->{settings}{template};
    my ($free_kib) = (read_file("$ROOT/proc/meminfo") // '') =~ /^MemAvailable:\s*(\d+)/m;
    if (!defined $free_kib) {
        log_line('The free memory is not known, so it is not checked');
        return;
    }
    my $needed = (find_values($config, 'memory_mib'))[0] // $DEFAULT_MEMORY_MIB;
    return if $free_kib >> 10 >= $needed + $margin;
    return this_node() . ' lacks memory: it has ' . describe_shortage($free_kib >> 10, "guest $job->{guest}", $needed, $margin);
}

sub read_free_space_mib($storage) {
    my $table = eval { query_command(qw(pvesm status --storage), $storage) } // return;
    my ($total_kib, $free_kib) = $table =~ /^\Q$storage\E\s+\S+\s+active\s+(\d+)\s+\d+\s+(\d+)/m;
    return $total_kib ? $free_kib >> 10 : undef;
}

sub find_values($config, $pattern_name) { return map { /$PATTERNS{$pattern_name}/p ? ${^MATCH} : () } @{ $config->{lines} } }

sub describe_shortage($free, $user, $needed, $reserve) {
    my $text = sprintf '%.1f GiB free, and %s needs %.1f GiB', $free / 1024, $user, $needed / 1024;
    return $reserve > 0 ? sprintf('%s; %.1f GiB must stay free', $text, $reserve / 1024) : $text;
}

1;
