# Runs other programs, and keeps the deadline that all tools of a request share.
package PitlaneWork::Tools;
use v5.36;
use Exporter qw(import);
use IO::Handle;
use IO::Select;
use IPC::Open3 qw(open3);
use List::Util qw(max);
use Time::HiRes qw(CLOCK_MONOTONIC clock_gettime sleep);

use PitlaneWork::Messages qw(print_error);

our @EXPORT_OK = qw($KILLED capture_output run_into_log run_into_log_for run_tool seconds_left set_deadline wait_until);

# The exit code of a program that SIGKILL has ended.
our $KILLED = 128 + 9;
my $deadline;

sub set_deadline($seconds) {
    $deadline = clock_gettime(CLOCK_MONOTONIC) + $seconds;
    return alarm $seconds + 1;    # for a file that hangs, as those in /etc/pve can
}

sub seconds_left() { return $deadline - clock_gettime(CLOCK_MONOTONIC) }

# Returns whether the condition came true before the deadline.
sub wait_until($condition) {
    while (seconds_left() > 0) {
        return 1 if $condition->();
        sleep 0.05;
    }
    return 0;
}

# With KILL, `timeout` also kills itself. So it returns even if the program cannot die, as on a storage that hangs.
sub limit_command($seconds, @command) { return (qw(timeout --signal=KILL), sprintf('%.2f', 0.01 + max 0, $seconds), @command) }

# Exit code, output and errors of a tool that must answer before the deadline.
sub run_tool(@command) {
    my ($input, $output, $errors) = map { IO::Handle->new } 1 .. 3;
    my $pid = open3($input, $output, $errors, limit_command(seconds_left(), @command));
    close $input;
    my %text = ($output => '', $errors => '');
    my $pipes = IO::Select->new($output, $errors);
    while ($pipes->count) {
        sysread $_, $text{$_}, 65_536, length $text{$_} or $pipes->remove($_) for $pipes->can_read;
    }
    waitpid $pid, 0;
    die "$command[0] did not answer in time\n" if $? && seconds_left() <= 0;
    return (last_exit_code(), $text{$output}, $text{$errors});
}

# The output of a tool that must succeed.
sub capture_output(@command) {
    my ($code, $output, $errors) = run_tool(@command);
    return $code ? die "$command[0] failed with $code: $errors\n" : $output;
}

# Runs a program of a job without a time limit, and returns its exit code.
sub run_into_log(@command) {
    return (system { $command[0] } @command) == -1 ? print_error(127, "cannot run $command[0]: $!") : last_exit_code();
}

# Like run_into_log, but returns $KILLED after that many seconds.
sub run_into_log_for($seconds, @command) { return run_into_log(limit_command($seconds, @command)) }

sub last_exit_code() { return $? & 127 ? 128 + ($? & 127) : $? >> 8 }

1;
