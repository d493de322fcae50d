# What the cluster file system says of quorum, nodes, HA and replication.
package PitlaneRestore::Cluster;
use v5.36;
use Exporter qw(import);

use PitlaneRestore::System qw($ROOT read_file read_object refuse_job this_node);

our @EXPORT_OK = qw($PVE assert_not_ha_guest assert_quorum is_node_offline is_node_online read_ha_resource read_replication_jobs
    read_sections);

our $PVE = "$ROOT/etc/pve";

sub read_members() { return eval { read_object("$PVE/.members") } // refuse_job('no-quorum', 'the cluster file system does not answer') }

# A node that is in no cluster needs no quorum.
sub assert_quorum() {
    my $cluster = read_members()->{cluster} // return;
    return $cluster->{quorate} || refuse_job('no-quorum', this_node() . ' has no quorum');
}

# Without quorum the list describes only this node's side of a split.
sub is_node_online($node) {
    assert_quorum();
    return read_members()->{nodelist}{$node}{online};
}

# `pvecm delnode` takes a node off the list, and leaves the files of its guests.
sub is_node_offline($node) { return !is_node_online($node) && $node ne this_node() }

sub read_ha_resource($id) { return (grep { $_->{name} eq $id } read_sections('ha/resources.cfg'))[0] }

# HA has let go of a guest once its state is `ignored` and the HA manager has dropped it from its own status.
sub assert_not_ha_guest($id) {
    my $resource = read_ha_resource($id) // return;
    my $name = "$resource->{type}:$id";
    refuse_job('ha-guest', "guest $id is managed by HA") if ($resource->{options}{state} // '') ne 'ignored';
    my $status = -s "$PVE/ha/manager_status" ? read_object("$PVE/ha/manager_status") : {};
    return $status->{service_status}{$name} && refuse_job('ha-guest', "the HA manager has not yet released guest $id");
}

sub read_replication_jobs($id) {
    return map { { id => $_->{name}, is_disabled => ($_->{options}{disable} // '0') ne '0' } }
        grep { $_->{name} =~ /\A$id-[0-9]+\z/ } read_sections('replication.cfg');
}

# Parses a file of sections: a line `type: name`, followed by indented options.
sub read_sections($file) {
    my @sections;
    for (split /\n/, read_file("$PVE/$file") // '') {
        if (/^([^\s:#]+):\s*(\S+)/) { push @sections, { type => $1, name => $2, options => {} } }
        elsif (@sections && /^\s+(\S+)\s*(.*?)\s*$/) { $sections[-1]{options}{$1} = $2 }
    }
    return @sections;
}

1;
