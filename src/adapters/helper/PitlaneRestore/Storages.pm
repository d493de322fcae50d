# Lists the volumes on this node's storages, and tests whether a volume can be read.
package PitlaneRestore::Storages;
use v5.36;
use Exporter qw(import);
use List::Util qw(any);

use PitlaneRestore::Cluster qw(read_sections);
use PitlaneRestore::Commands qw(query_command try_command);
use PitlaneRestore::System qw(this_node);

our @EXPORT_OK = qw(is_local_storage is_volume_readable list_disk_storages list_guest_volumes);

my $READ_SECONDS = 30;

# The enabled storages of this node that may hold disks.
sub list_disk_storages() {
    my $node = this_node();
    return map { $_->{name} } grep {
        my $options = $_->{options};
        ($options->{disable} // '0') eq '0' && $_->{type} ne 'pbs' && ($options->{content} // 'images') =~ /images|rootdir/
            && any { $_ eq $node } split /[,;\s]+/, $options->{nodes} // $node;
    } read_sections('storage.cfg');
}

sub is_local_storage($storage) {
    return any { $_->{name} eq $storage && $_->{type} =~ /\A(?:btrfs|dir|lvm|lvmthin|zfspool)\z/ && ($_->{options}{shared} // '0') eq '0' }
        read_sections('storage.cfg');
}

# The disks on the storage that carry the guest's ID. Fails if the storage cannot be listed.
sub list_guest_volumes($storage, $id) {
    return query_command(qw(pvesm list), $storage, '--vmid', $id) =~ /^(\Q$storage\E:\S+)\s+\S+\s+(?:images|rootdir)\s/mg;
}

# A node gives up a guest if this is false, so the mere lack of a device file does not count: Proxmox activates LVM volumes
# only for running guests, and reaches Ceph's without one. For those, the storage's own list decides.
sub is_volume_readable($volume) {
    my $located = try_command($READ_SECONDS, qw(pvesm path), $volume);
    if (has_succeeded($located) && $located->{output} =~ m{^(/.*)$}m) {
        my $read = read_first_block($1);
        return 1 if has_succeeded($read);
        return 0 if !defined $read->{code} || $read->{errors} =~ m{Input/output error|Stale file handle|No such device};
    }
    my ($storage, $name) = $volume =~ m{\A([^:]+):(?:.*/)?(.*)\z};
    my $listed = try_command($READ_SECONDS, qw(pvesm list), $storage);
    return has_succeeded($listed) && scalar $listed->{output} =~ m{[:/]\Q$name\E\s};
}

# Reads past the page cache where the file system allows it. A container's volume may be a directory.
sub read_first_block($path) {
    my @read = ('dd', "if=$path", qw(of=/dev/null bs=4096 count=1));
    my $result = try_command($READ_SECONDS, @read, 'iflag=direct');
    $result = try_command($READ_SECONDS, @read) if $result->{errors} =~ /Invalid argument/;
    return $result->{errors} =~ /Is a directory/ ? try_command($READ_SECONDS, 'ls', $path) : $result;
}

sub has_succeeded($result) { return defined $result->{code} && !$result->{code} }

1;
