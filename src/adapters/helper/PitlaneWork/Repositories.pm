# The configured repositories: their problems, the age of their lists, and which of Proxmox's channels they are.
package PitlaneWork::Repositories;
use v5.36;
use Exporter qw(import);
use List::Util qw(first max min uniq);

use PitlaneWork::Files qw($ROOT read_or_empty);
use PitlaneWork::Messages qw(printable_line);
use PitlaneWork::Tools qw(run_tool);

our @EXPORT_OK = qw(describe_repositories);

my %CEPH_RELEASES = (17 => 'quincy', 18 => 'reef', 19 => 'squid', 20 => 'tentacle');

sub describe_repositories() {
    my ($suite) = read_or_empty("$ROOT/etc/os-release") =~ /^VERSION_CODENAME="?([\w-]+)/m or die "/etc/os-release names no suite\n";
    my ($code, $output, $errors) = run_tool(qw(apt-get indextargets --no-release-info), 'Created-By: Packages');
    my @problems = grep { $code || /^[EW]: / } split /\n/, $errors;
    my (%fetched, %channels, @signed, @unsigned);
    for my $list (map { +{/^([\w-]+): (.*)$/mg} } split /\n\n/, $output) {
        my $source = join ' ', $list->{'Repo-URI'} =~ s{/+$}{}r, grep { length } @$list{qw(Release Component)};
        my $depth = $list->{MetaKey} =~ tr{/}{};
        my $release_file = first { -e } map { $list->{Filename} =~ s/(?:_[^_]+){$depth}_[^_]+$/_$_/r } qw(InRelease Release);
        my $release = $release_file ? read_or_empty($release_file) : '';
        my $file = first { -e } map { "$list->{Filename}$_" } '', qw(.lz4 .gz .xz .zst);
        # apt keeps no file for an empty list.
        $fetched{$source} ||= $file || ($list->{MetaKey} !~ /binary-all/ && $release =~ /\s0 \Q$list->{MetaKey}\E$/m);
        $channels{$source} = find_channel($list, $release, $file) if $file || !$channels{$source};
        # The modification time is the server's. But apt sets the file's owner whenever it checks the signature, which moves ctime.
        # An unsigned list seems as old as its last change, so it counts only where no list is signed.
        my $times = $release =~ /^-----BEGIN PGP/ || $release_file && -e "$release_file.gpg" ? \@signed : \@unsigned;
        push @$times, (lstat($release_file // $file))[10] if $release_file || $file;
        my $codename = $release =~ /^Codename: (\S+)/m ? $1 : $list->{Release} // '';
        push @problems, "$source is for $codename, but this system is $suite" if $codename !~ /^\Q$suite\E\b/
            && ($release =~ /^Origin: (?:Debian|Proxmox)\b/m || $source =~ /\.(?:debian\.org|proxmox\.com)\b/);
    }
    push @problems, map { "the lists of $_ were never fetched" } grep { !$fetched{$_} } sort keys %fetched;
    my $oldest = min(@signed) // min(@unsigned);
    return (suite => $suite, repositories => [uniq sort map { printable_line($_) } keys %fetched],
        channels => [uniq sort map { printable_line($_) } grep { length } values %channels],
        repository_problems => [uniq map { printable_line($_) } @problems], lists_age => $oldest ? max(0, time - $oldest) : undef);
}

# Product and channel, such as "pve enterprise", or an empty text for a repository of somebody else.
sub find_channel($list, $release, $packages_file) {
    my ($component, $address) = ($list->{Component} // '', $list->{'Repo-URI'});
    return "$1 $2" if $component =~ /\A(pve|pbs|pmg|pdm)-?(enterprise|no-subscription|test)\z/;
    return "ceph-$1 upstream" if $component eq 'main' && $release =~ /^Origin: ceph\.com$/m && $address =~ m{/debian-([\w.]+)};
    return '' if $component !~ /\A(?:enterprise|no-subscription|test|main)\z/;
    # Anybody's repository may have these two components.
    return '' if $component =~ /\A(?:test|main)\z/ && $release !~ /^Origin: Proxmox\b/m && $address !~ /\.proxmox\.com\b/;
    my $ceph = find_ceph_release($address, $release, $packages_file) // return '';
    return "ceph-$ceph " . ($component eq 'main' ? 'no-subscription' : $component);
}

# A mirror may have any address, so the packages are asked first. apt may keep them compressed, or may never have fetched them.
sub find_ceph_release($address, $release, $packages_file) {
    my $packages = $packages_file && $packages_file =~ /_Packages\z/ ? read_or_empty($packages_file) : '';
    my ($major) = $packages =~ /^Package: ceph-common\n(?:.+\n)*?Version: (?:\d+:)?(\d+)\./m;
    my $description = join ' ', $address, $release =~ /^Label: (.*)/m;
    my $known_name = first { $description =~ /ceph.*(?<![a-z])$_(?![a-z])/i } sort values %CEPH_RELEASES;
    my ($directory_name) = $address =~ m{/ceph-([a-z]+)/*\z};
    return $CEPH_RELEASES{ $major // '' } // $known_name // $directory_name // $major;
}

1;
