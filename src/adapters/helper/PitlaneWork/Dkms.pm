# The DKMS modules, and the kernels for which each is installed.
package PitlaneWork::Dkms;
use v5.36;
use Exporter qw(import);

use PitlaneWork::Files qw($ROOT list_directory);

our @EXPORT_OK = qw(describe_dkms_modules);

my $TREE = "$ROOT/var/lib/dkms";

sub describe_dkms_modules() {
    my @modules = grep { -d "$TREE/$_" } list_directory($TREE);
    return (dkms => \@modules, dkms_kernels => { map { $_ => [list_kernels_with_module($_)] } @modules });
}

# `dkms status` says "installed" by this link, kernel-RELEASE-ARCHITECTURE, but may take seconds. A module that is only built has none.
sub list_kernels_with_module($module) {
    return map { /^kernel-(.+)-[^-]+$/ } grep { -l "$TREE/$module/$_" && -d "$TREE/$module/$_" } list_directory("$TREE/$module");
}

1;
