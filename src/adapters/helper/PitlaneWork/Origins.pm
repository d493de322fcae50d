# Which repositories offer each version of a package.
package PitlaneWork::Origins;
use v5.36;
use Exporter qw(import);
use List::Util qw(any);

use PitlaneWork::Packages qw(run_apt_query);
use PitlaneWork::Versions qw(compare_versions);

our @EXPORT_OK = qw(list_security_updates read_origins);

# For each name a list of {version, origin, is_security}. The origin is the one in the repository's Release file, which mirrors keep.
# Two calls serve any number of packages. A package about which apt says nothing has no entry.
sub read_origins(@names) {
    return {} if !@names;
    my %releases = (run_apt_query(qw(apt-cache policy)))[1] =~ /^ *-?\d+ (.+)\n +release (.*)$/mg;
    my %origins;
    for my $line (split /\n/, (run_apt_query(qw(apt-cache madison), @names))[1]) {
        my ($name, $version, $list) = $line =~ /^ *(\S+) \| +(\S+) \| (.+ Packages)$/ or next;
        my %release = ($releases{$list} // '') =~ /(?:^|,)([a-z])=([^,]*)/g;
        my $is_security = any { ($_ // '') =~ /\bsecurity\b/i } @release{qw(a n l)};
        push @{ $origins{$name} }, { version => $version, origin => $release{o} // '', is_security => $is_security };
    }
    return \%origins;
}

# An update also counts if it skips over the version in the security repository, as one from a point release may.
sub list_security_updates($installs, $installed, $origins) {
    return grep {
        my ($old, $new) = ($installed->{$_}, $installs->{$_});
        any { $_->{is_security} && (!defined $old || compare_versions($old, $_->{version}) < 0) && compare_versions($_->{version}, $new) <= 0 }
            @{ $origins->{$_} // [] };
    } sort keys %$installs;
}

1;
