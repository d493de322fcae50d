# The scripts and checks that root has installed. Checks may run beside guests and scripts may not, so each kind has its own directory.
package PitlaneWork::OperatorScripts;
use v5.36;
use Digest::SHA qw(sha256_hex);
use Exporter qw(import);
use Fcntl qw(:mode);

use PitlaneWork::Files qw($NAME $ROOT list_directory read_or_empty);

our @EXPORT_OK = qw(list_script_hashes read_script script_refusal);

my %DIRECTORIES = (script => "$ROOT/etc/pitlane-work/scripts", check => "$ROOT/etc/pitlane-work/checks");

sub read_script($kind, $name) { return read_or_empty("$DIRECTORIES{$kind}/$name") }

sub list_script_hashes($kind) {
    my @names = grep { /\A$NAME\z/ && !script_refusal($kind, $_) } list_directory($DIRECTORIES{$kind});
    return { map { $_ => sha256_hex(read_script($kind, $_)) } @names };
}

sub script_refusal($kind, $name) {
    my $directory = $DIRECTORIES{$kind};
    for my $path ("$ROOT/", "$ROOT/etc", "$ROOT/etc/pitlane-work", $directory, "$directory/$name") {
        my (undef, undef, $mode, undef, $owner) = lstat $path or return "there is no $kind $name in $directory";
        return "$path is a symbolic link" if S_ISLNK($mode);
        return "$path is not root's alone" if $owner != $> || $mode & (S_IWGRP | S_IWOTH);
    }
    return -f "$directory/$name" && -x _ ? '' : "$directory/$name is not an executable file";
}

1;
