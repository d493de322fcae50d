# The node's identity, its guests, and its standing in the cluster.
package PitlaneWork::Node;
use v5.36;
use Exporter qw(import);
use List::Util qw(uniq);

use PitlaneWork::Files qw($ROOT list_directory read_file read_first_word read_json_object read_or_empty);
use PitlaneWork::Tools qw(run_tool);

our @EXPORT_OK = qw(drain_refusal list_running_guests quorum_refusal read_boot_id read_node_name read_running_kernel read_uptime);

sub read_node_name() { return read_first_word("$ROOT/proc/sys/kernel/hostname") =~ s/\..*//r }
sub read_running_kernel() { return read_first_word("$ROOT/proc/sys/kernel/osrelease") }
sub read_boot_id() { return read_first_word("$ROOT/proc/sys/kernel/random/boot_id") || die "the boot id cannot be read\n" }
sub read_uptime() { return int read_first_word("$ROOT/proc/uptime") }

# By the signs that Proxmox itself reads. Unlike `qm list`, this sees a guest that is just arriving, and works during an upgrade.
# Returns undef if it is unknown.
sub list_running_guests() {
    my $sockets = read_file("$ROOT/proc/net/unix") // return;
    my @guests = $sockets =~ m{ \@/var/lib/lxc/(\d+)/command$}mg;
    for my $id (map { /^(\d+)\.pid$/ } list_directory("$ROOT/run/qemu-server")) {
        my ($pid) = read_or_empty("$ROOT/run/qemu-server/$id.pid") =~ /^(\d+)$/ or return;
        push @guests, $id if read_or_empty("$ROOT/proc/$pid/cmdline") =~ m{/qemu-server/$id\.pid\0};
    }
    return [map { 0 + $_ } sort { $a <=> $b } uniq @guests];
}

sub quorum_refusal() {
    my (undef, $status) = run_tool(qw(pvecm status));
    return 'this member has no quorum' if $status =~ /^Quorate:\s+No\s*$/m;
    return $status =~ /^Quorate:\s+Yes\s*$/m ? '' : 'this member cannot say whether it has quorum';
}

# Why the node does not count as drained.
sub drain_refusal() {
    # Without the cluster file system an absent file says nothing.
    my $resources = read_file("$ROOT/etc/pve/ha/resources.cfg") // ($!{ENOENT} && read_json_object("$ROOT/etc/pve/.members") ? '' : undef);
    return "HA's resources cannot be read" if !defined $resources;
    if ($resources =~ /^\s*[^#\s]/m) {
        my $status = read_json_object("$ROOT/etc/pve/ha/manager_status") // return "the HA manager's status cannot be read";
        my $node = read_node_name();
        return "$node is not in HA maintenance" if ($status->{node_status}{$node} // '') ne 'maintenance';
    }
    my $guests = list_running_guests() // return 'this member cannot say whether guests run on it';
    return @$guests ? "guests run here: @$guests" : '';
}

1;
