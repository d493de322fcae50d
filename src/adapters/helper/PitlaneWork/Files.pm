# Reads and writes the node's files.
package PitlaneWork::Files;
use v5.36;
use Exporter qw(import);
use Fcntl qw(:seek);
use IO::File;
use JSON::PP ();
use List::Util qw(first);

our @EXPORT_OK = qw($NAME $ROOT $STATE encode_json json_boolean list_directory open_file read_bytes_at read_file read_first_word
    read_json_object read_or_empty save_file);

our $ROOT = $ENV{PITLANE_WORK_ROOT} // '';
our $STATE = "$ROOT/var/lib/pitlane-work";
# The ID of a job, or the name of a script. Both become file names.
our $NAME = qr/[A-Za-z0-9][A-Za-z0-9.-]{0,62}/;
my $JSON = JSON::PP->new->utf8->canonical;

sub encode_json($value) { return $JSON->encode($value) }
sub json_boolean($value) { return $value ? JSON::PP::true : JSON::PP::false }
sub open_file($path, $mode = '<') { return IO::File->new($path, "$mode:raw") // die "cannot open $path: $!\n" }
sub read_or_empty($path) { return read_file($path) // '' }
sub read_first_word($path) { return (split ' ', read_or_empty($path))[0] // '' }
sub read_json_object($path) { return first { ref eq 'HASH' } eval { $JSON->decode(read_or_empty($path)) } }

# Returns undef, with the cause in $!, if the file cannot be read.
sub read_file($path) {
    my $file = IO::File->new($path, '<:raw') // return;
    my $text = '';
    1 while sysread($file, $text, 65_536, length $text) // return;
    return $text;
}

sub read_bytes_at($path, $offset, $length) {
    my ($file, $bytes) = open_file($path);
    seek $file, $offset, SEEK_SET and defined read $file, $bytes, $length or die "cannot read $path: $!\n";
    return $bytes;
}

sub list_directory($path) {
    opendir my $directory, $path or return;
    return grep { !/^\./ } sort { $a cmp $b } readdir $directory;
}

sub save_file($path, $bytes, $mode) {
    my $file = open_file($path, '>');
    $file->print($bytes) and $file->flush and chmod $mode, $file and $file->sync and $file->close or die "cannot write $path: $!\n";
    return;
}

1;
