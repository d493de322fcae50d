# Compares versions as dpkg does, without a call of dpkg for each pair.
package PitlaneWork::Versions;
use v5.36;
use Exporter qw(import);

our @EXPORT_OK = qw(compare_versions);

# Returns -1, 0 or 1.
sub compare_versions($first, $second) { return build_sort_key($first) cmp build_sort_key($second) }

sub build_sort_key($version) {
    my ($epoch, $upstream, $revision) = $version =~ /\A(?:(\d+):)?(.*?)(?:-([^-]*))?\z/s;
    return join '', map { encode_version_part($_ || '0') } $epoch, $upstream, $revision;
}

# Texts and numbers alternate. A tilde sorts before the end of a text, and that before letters, and those before other characters.
sub encode_version_part($part) {
    return $part =~ s{(\D*)(\d*)}{
        my ($text, $number) = ($1, $2);
        ($text =~ s/([^A-Za-z])/$1 eq '~' ? "\x01" : chr(ord($1) + 128)/ger) . "\x02" . sprintf '%030s', $number
    }ger;
}

1;
