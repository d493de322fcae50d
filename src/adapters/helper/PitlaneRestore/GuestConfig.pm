# Finds, parses and edits the configuration files of guests.
package PitlaneRestore::GuestConfig;
use v5.36;
use Exporter qw(import);
use Fcntl qw(:flock);
use File::Basename qw(dirname);
use List::Util qw(all);

use PitlaneRestore::Cluster qw($PVE);
use PitlaneRestore::Commands qw(query_api query_command);
use PitlaneRestore::System qw($ROOT list_directory make_directory modified_at open_file read_file refuse_job replace_file this_node
    wait_until);

our @EXPORT_OK = qw(config_path drive_options drive_volume edit_config guest_identifiers guest_program is_cd_drive is_cloudinit_volume
    is_config_in_use is_empty_config is_guest_stopped list_parked_files locate_guest parse_config read_config);

my %FOLDERS = (qemu => 'qemu-server', lxc => 'lxc');

sub guest_program($kind) { return $kind eq 'lxc' ? 'pct' : 'qm' }
sub config_path($node, $kind, $id) { return "$PVE/nodes/$node/$FOLDERS{$kind}/$id.conf" }

# Returns the node and the kind of the guest that has this ID, or nothing.
sub locate_guest($id) {
    for my $node (list_directory("$PVE/nodes")) {
        -e config_path($node, $_, $id) and return { node => $node, kind => $_ } for sort keys %FOLDERS;
    }
    return;
}

# Returns the guest's parked files on all nodes, the oldest first.
sub list_parked_files($kind, $id) {
    my @files;
    for my $node (list_directory("$PVE/nodes")) {
        my $folder = "$PVE/nodes/$node/$FOLDERS{$kind}";
        for my $name (list_directory($folder)) {
            my ($suffix) = $name =~ /\A$id\.conf\.parked-(.*)\z/ or next;
            push @files, { node => $node, suffix => $suffix, path => "$folder/$name", parked_at => modified_at("$folder/$name") // next };
        }
    }
    my @oldest_first = sort { $a->{parked_at} <=> $b->{parked_at} || $a->{suffix} cmp $b->{suffix} } @files;
    return @oldest_first;
}

sub read_config($node, $kind, $id) {
    return parse_config(read_file(config_path($node, $kind, $id)) // refuse_job('config-gone', "the configuration of guest $id is not on $node"));
}

# `settings` and `lines` describe the current configuration. `sections` is the rest: pending changes and snapshots.
sub parse_config($text) {
    my ($current, $sections) = $text =~ /\A(.*?)(^\[.*)?\z/ms;
    my @lines = grep { /\S/ } split /\n/, $current;
    return { lines => \@lines, sections => $sections // '', settings => { map { /^([^\s:=#]+)\s*[:=]\s*(.*?)\s*$/a } @lines } };
}

# Proxmox keeps such a file to reserve the ID while it restores or destroys a guest. An interrupted task leaves it behind.
sub is_empty_config($config) {
    return $config->{sections} eq '' && all { /^(?:lock: (?:create|destroyed)|memory: 128)$/ } @{ $config->{lines} };
}

# The values that tell this guest from another with the same ID.
sub guest_identifiers($config) {
    my $settings = $config->{settings};
    my @unique = ($settings->{smbios1} // '') =~ /\buuid=([0-9a-f-]+)/i;
    @unique = map { $settings->{$_} =~ /=((?:[0-9a-f]{2}:){5}[0-9a-f]{2})\b/i } grep { /^net\d+$/ } sort keys %$settings if !@unique;
    return @unique ? map { lc } @unique : join ' ', 'named', map { $settings->{$_} // () } qw(name hostname ostype meta);
}

sub is_volume_part($part) { return scalar $part =~ /^(?:(?:file|volume)=|[^=]*$)/ }
sub drive_volume($drive) { return ((grep { is_volume_part($_) } split /,/, $drive)[0] // '') =~ s/^(?:file|volume)=//r }
sub drive_options($drive) { return grep { !is_volume_part($_) } split /,/, $drive }
sub is_cd_drive($drive) { return scalar $drive =~ /(?:^|,)media=cdrom(?:,|$)/ }
sub is_cloudinit_volume($volume) { return scalar $volume =~ m{[:/](?:vm-\d+-)?cloudinit(?:\.\w+)?$} }

sub is_guest_stopped($node, $kind, $id) {
    return (query_api("/nodes/$node/$kind/$id/status/current")->{status} // '') eq 'stopped' if $node ne this_node();
    return scalar query_command(guest_program($kind), 'status', $id) =~ /^status: stopped$/m;
}

# Replaces the file of a guest on this node with the text that $edit makes of its parsed form. Proxmox's own commands cannot
# drop a line without side effects: they free unused volumes, and release the addresses of network cards.
sub edit_config($kind, $id, $edit) {
    my $lock = open_lock_file($kind, $id);
    wait_until(30, sub { flock $lock, LOCK_EX | LOCK_NB }) or refuse_job('busy', "a task of Proxmox is working on guest $id");
    return replace_file(config_path(this_node(), $kind, $id), $edit->(read_config(this_node(), $kind, $id)));
}

# Whether a task on this node holds Proxmox's lock on the guest, as a restore does from start to end.
sub is_config_in_use($kind, $id) { return !flock open_lock_file($kind, $id), LOCK_SH | LOCK_NB }

sub open_lock_file($kind, $id) {
    my $path = "$ROOT/run/lock/" . ($kind eq 'lxc' ? "lxc/pve-config-$id.lock" : "qemu-server/lock-$id.conf");
    make_directory(dirname $path);
    return open_file($path, '>>');
}

1;
