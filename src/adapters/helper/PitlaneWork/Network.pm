# The bridges that have a link, and whether a new kernel can rename the network cards.
package PitlaneWork::Network;
use v5.36;
use Exporter qw(import);
use List::Util qw(all any);

use PitlaneWork::Files qw($ROOT json_boolean list_directory read_first_word read_or_empty);
use PitlaneWork::Tools qw(run_tool);

our @EXPORT_OK = qw(describe_network);

my $NET = "$ROOT/sys/class/net";

sub describe_network() {
    return (bridges => [list_working_bridges()], names_pinned => json_boolean(are_names_pinned()));
}

# Virtual functions are left out: they are named after their card, and come and go with guests.
sub list_ports_in_use() { return grep { -e "$NET/$_/device" && !-e "$NET/$_/device/physfn" && is_up($_) } list_directory($NET) }

sub list_working_bridges() {
    my %ovs_has_uplink;
    if (-e "$ROOT/run/openvswitch/db.sock") {
        my %working = map { $_ => 1 } ask_open_vswitch(qw(--bare --columns=name find Interface link_state=up type!=internal));
        for my $bridge (ask_open_vswitch('list-br')) {
            $ovs_has_uplink{$bridge} = any { $working{$_} && !leads_to_guests($_) } ask_open_vswitch('list-ifaces', $bridge);
        }
    }
    # Proxmox makes vmbr0v5 when the first guest with the tag 5 starts.
    my @lasting = grep { !/^fwbr\d/ && !(/^(.+)v\d+$/ && -d "$NET/$1/bridge") } list_directory($NET);
    return grep { is_up($_) && ($ovs_has_uplink{$_} || -d "$NET/$_/bridge" && has_uplink($_)) } @lasting;
}

sub ask_open_vswitch(@arguments) { return split ' ', (run_tool(qw(ovs-vsctl --timeout=2), @arguments))[1] }
sub is_up($link) { return hex(read_first_word("$NET/$link/flags")) & 1 }
sub leads_to_guests($link) { return scalar $link =~ /^(?:(?:tap|veth|fwpr|fwln)\d+[ipo]\d+$|pr_)/ }    # pr_: to a network of SDN

# Down through bridges, VLANs and bonds. A bridge's own carrier is no proof: a guest gives it one.
sub has_uplink($link) {
    return 0 if leads_to_guests($link) || !read_first_word("$NET/$link/carrier");
    my @below = map { /^lower_(.+)/ } list_directory("$NET/$link");
    # SDN's ln_ always has a carrier, so it counts only for a network that has no other uplink.
    my @uplinks = grep { !/^ln_/ && !leads_to_guests($_) } @below;
    @below = @uplinks if @uplinks;
    return @below ? any { has_uplink($_) } @below : !-d "$NET/$link/bridge";
}

# Every network card in use has its name from a .link file.
sub are_names_pinned() {
    my %pinned = map { $_ => 1 } map { read_or_empty($_) =~ /^\s*Name\s*=\s*(\S+)/mg }
        glob "$ROOT/{etc,usr/local/lib,usr/lib}/systemd/network/*.link";
    return %pinned && all { $pinned{$_} } list_ports_in_use();
}

1;
