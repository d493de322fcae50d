# Files, refusals and messages: what every part of pitlane-restore needs of the node.
package PitlaneRestore::System;
use v5.36;
use Encode qw(decode);
use Exporter qw(import);
use Fcntl qw(:mode :seek);
use File::Basename qw(dirname);
use IO::File;
use JSON::PP;
use List::Util qw(max);
use Sys::Syslog qw(openlog syslog);
use Time::HiRes qw(CLOCK_MONOTONIC clock_gettime sleep);

our @EXPORT_OK = qw($ROOT $STATE decode_object describe_error encode_object list_directory log_line make_directory modified_at
    monotonic_seconds open_file printable_line random_token read_file read_file_end read_object refuse_job replace_file save_object
    sync_directory this_node wait_until write_to_journal);

our $ROOT = $ENV{PITLANE_RESTORE_ROOT} // '';
our $STATE = "$ROOT/var/lib/pitlane-restore";
# Text stays bytes from the job to the files, so that it compares equal to what Proxmox's files hold.
my $JSON = JSON::PP->new->canonical->latin1->max_depth(8);

# Ends the job. The cause is a value of pitlane's RestoreRefusal.
sub refuse_job($cause, $reason) { die { refusal => $cause, reason => $reason } }
sub describe_error($error) { return ref $error ? $error->{reason} : $error =~ s/\s+\z//r }

sub this_node() { return (read_file("$ROOT/proc/sys/kernel/hostname") // '') =~ /\A([^.\s]+)/ ? $1 : die "this node has no name\n" }
sub monotonic_seconds() { return clock_gettime(CLOCK_MONOTONIC) }
sub modified_at($path) { return (stat $path)[9] }

sub random_token() {
    sysread open_file('/dev/urandom'), my $bytes, 16 or die "cannot read /dev/urandom: $!\n";
    return unpack 'H*', $bytes;
}

# Returns whether the condition came true in time. Without $seconds there is no limit.
sub wait_until($seconds, $condition) {
    my ($start, $pause) = (monotonic_seconds(), 0.002);
    until ($condition->()) {
        return 0 if defined $seconds && monotonic_seconds() - $start > $seconds;
        sleep $pause;
        $pause *= 1.3 if $pause < 0.1;
    }
    return 1;
}

sub open_file($path, $mode = '<') { return IO::File->new($path, "$mode:raw") // die "cannot open $path: $!\n" }

# Returns undef only if the file does not exist. A file that cannot be read must not pass for an absent one.
sub read_file($path) {
    my $file = IO::File->new($path, '<:raw') // ($!{ENOENT} ? return : die "cannot read $path: $!\n");
    my $text = '';
    1 while sysread($file, $text, 65_536, length $text) // die "cannot read $path: $!\n";
    return $text;
}

sub read_file_end($path, $bytes) {
    my $file = IO::File->new($path, '<:raw') // return '';
    seek $file, max(0, (-s $file || 0) - $bytes), SEEK_SET and defined read $file, my $text, $bytes or die "cannot read $path: $!\n";
    return $text;
}

sub list_directory($path) {
    opendir my $directory, $path or ($!{ENOENT} ? return : die "cannot read $path: $!\n");
    return grep { !/^\./ } sort { $a cmp $b } readdir $directory;
}

sub make_directory($path) {
    return if -d $path;
    make_directory(dirname $path);
    mkdir $path, S_IRWXU or $!{EEXIST} or die "cannot create $path: $!\n";
    return sync_directory(dirname $path);
}

# The cluster file system commits each change by itself, and has no fsync.
sub is_cluster_file($path) { return index($path, "$ROOT/etc/pve") == 0 }
sub sync_directory($path) { return is_cluster_file($path) || open_file($path)->sync || die "cannot save $path: $!\n" }

# A reader sees the old content or the new, also after a power cut.
sub replace_file($path, $bytes) {
    my $draft = "$path.tmp.$$";
    my $file = open_file($draft, '>');
    if (!($file->print($bytes) && $file->flush && (is_cluster_file($path) || $file->sync) && $file->close && rename $draft, $path)) {
        my $why = "$!";
        unlink $draft;
        die "cannot write $path: $why\n";
    }
    return sync_directory(dirname $path);
}

sub encode_object($object) { return $JSON->encode($object) }
sub decode_object($text) { return scalar eval { $JSON->decode($text) } }
sub save_object($path, $object) { return replace_file($path, encode_object($object)) }

sub read_object($path) {
    my $object = decode_object(read_file($path) // return);
    return ref $object eq 'HASH' ? $object : die "$path is damaged\n";
}

# One short line of valid text.
sub printable_line($bytes) {
    utf8::encode($bytes) if !utf8::downgrade($bytes, 1);
    return substr decode('UTF-8', $bytes) =~ s/[\p{Cc}\p{Cf}]+/ /gr =~ s/ +$//r, 0, 400;
}

# In a job, standard output is its log.
sub log_line($text) { return syswrite STDOUT, "$text\n" }

sub write_to_journal($text) {
    return if $ROOT;
    openlog('pitlane-restore', 'nofatal', 'user');
    return syslog('info', '%s (from %s)', $text, $ENV{SSH_CONNECTION} // 'this node');
}

1;
