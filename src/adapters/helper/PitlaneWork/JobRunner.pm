# Runs a prepared job inside its systemd unit, and saves its exit code.
package PitlaneWork::JobRunner;
use v5.36;
use Exporter qw(import);
use Fcntl qw(:flock);

use PitlaneWork::Files qw($STATE open_file);
use PitlaneWork::JobRecords qw(read_job);
use PitlaneWork::Messages qw(print_error write_to_journal);
use PitlaneWork::Refresh qw(refresh_package_lists);
use PitlaneWork::Tools qw($KILLED run_into_log run_into_log_for);
use PitlaneWork::Upgrade qw(download_upgrade install_upgrade);

our @EXPORT_OK = qw(list_job_kinds run_prepared_job);

my $CHECK_MINUTES = 5;
# Each takes the job and returns its exit code.
my %RUNNERS = (upgrade => \&install_upgrade, 'in-place' => \&install_upgrade, reboot => \&reboot_node, script => \&run_script,
    check => \&run_check, refresh => \&refresh_package_lists, download => \&download_upgrade);

sub list_job_kinds() { return @{ [sort keys %RUNNERS] } }

sub run_prepared_job($id) {
    alarm 0;
    local $SIG{TERM} = sub { };    # a shutdown waits for the result; IGNORE would be inherited by the tools
    my $directory = "$STATE/works/$id";
    my $lock = open_file("$STATE/prepared/$id");
    flock $lock, LOCK_EX | LOCK_NB and rename "$STATE/prepared/$id", $directory or die "the work $id is not prepared\n";
    open_file($_)->sync or die "cannot save $_: $!\n" for $directory, "$STATE/works", $STATE, "$STATE/..";
    open STDOUT, '>>', "$directory/log" and open STDERR, '>&', \*STDOUT or die "cannot write the log: $!\n";
    my $job = read_job($id);
    my $code = eval { $RUNNERS{ $job->{kind} }->($job) } // print_error(1, $@);
    alarm 0;
    STDOUT->sync;
    # A link appears whole or not at all, and needs no free block on a full disk.
    symlink $code, "$directory/code" and $lock->sync or die "cannot save the result $code: $!\n";
    return write_to_journal("ended with $code");
}

# molly-guard replaces `reboot` and `shutdown`, not systemctl. Staged firmware needs a whole reboot, so no kexec.
sub reboot_node($) {
    local @ENV{qw(SYSTEMCTL_SKIP_AUTO_KEXEC SYSTEMCTL_SKIP_AUTO_SOFT_REBOOT)} = (1, 1);
    sleep 2;    # the caller gets its answer first
    return run_into_log(qw(systemctl reboot));
}

sub run_script($job) { return run_into_log("$STATE/works/$job->{id}/script") }

sub run_check($job) {
    my $code = run_into_log_for(60 * $CHECK_MINUTES, "$STATE/works/$job->{id}/script");
    return $code == $KILLED ? print_error(124, "the check $job->{name} was killed; its time limit is $CHECK_MINUTES minutes") : $code;
}

1;
