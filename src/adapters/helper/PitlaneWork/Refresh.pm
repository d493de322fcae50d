# Fetches the package lists, and fails if any repository does.
package PitlaneWork::Refresh;
use v5.36;
use Exporter qw(import);
use List::Util qw(uniq);

use PitlaneWork::JobRecords qw(read_log_end);
use PitlaneWork::Messages qw(print_error);
use PitlaneWork::Packages qw(is_lock_held);
use PitlaneWork::Tools qw($KILLED run_into_log_for seconds_left set_deadline wait_until);

our @EXPORT_OK = qw(refresh_package_lists);

my $REFRESH_MINUTES = 10;
# By default apt only warns of a server that does not answer or of a bad signature, and exits with 0.
my @UPDATE = qw(apt-get update -q -o APT::Update::Error-Mode=any -o Acquire::Retries=2 -o Acquire::http::Timeout=30);
my $ATTEMPT_MARK = "Fetching the package lists\n";

sub refresh_package_lists($job) {
    set_deadline(60 * $REFRESH_MINUTES);
    alarm 0;
    my ($code, $output);
    # apt does not wait for this lock, and Proxmox's daily update may take it just after it was seen free.
    do {
        wait_until(sub { !is_lock_held('lib/apt/lists/lock') })
            or return print_error(1, "another apt has been fetching the package lists for $REFRESH_MINUTES minutes");
        syswrite STDOUT, $ATTEMPT_MARK;
        $code = run_into_log_for(seconds_left(), @UPDATE);
        $output = read_log_end($job->{id}) =~ s/\A.*^\Q$ATTEMPT_MARK\E//msr;
    } while ($code && $output =~ m{^E: Could not get lock \S*/lists/lock}m && sleep 1);

    my @failed = list_failed_repositories($output);
    return print_error($code || 100, 'the package lists could not be fetched from ' . join ', ', @failed) if @failed;
    return $code == $KILLED ? print_error(124, "apt-get update was killed; its time limit is $REFRESH_MINUTES minutes") : $code;
}

# Each by its address and suite.
sub list_failed_repositories($output) {
    my @unreachable = $output =~ m{^Err:\d+ (\S+ [^\s/]+)}mg;
    # Without the configured component apt exits with 0 whatever its Error-Mode.
    my @rejected = $output =~ /^(?:E: The repository|E: Repository|W: Skipping acquire .* as repository) '(\S+ [^\s']+)/mg;
    return uniq @unreachable, @rejected, $output =~ /^E: Release file for (\S+)/mg;
}

1;
