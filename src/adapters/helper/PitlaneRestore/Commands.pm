# Runs Proxmox's programs, without a shell and with a time limit.
package PitlaneRestore::Commands;
use v5.36;
use Exporter qw(import);
use IO::File;
use List::Util qw(tail);
use POSIX qw(WNOHANG _exit setpgid);

use PitlaneRestore::System qw(decode_object log_line open_file wait_until);

our @EXPORT_OK = qw(describe_failure query_api query_command run_command run_task try_command);

my $QUERY_SECONDS = 120;
my $CHANGE_SECONDS = 1800;    # the start of a large VM with devices takes many minutes
my $EXIT_NOT_STARTED = 127;

# Returns the command's exit code, output and errors. The code is undef if it did not end in time.
sub try_command($seconds, @command) {
    # Files, because a daemon that the command starts would keep a pipe open.
    my ($output, $errors) = map { IO::File->new_tmpfile // die "cannot create a temporary file: $!\n" } 1 .. 2;
    my $pid = spawn_command($output, $errors, @command);
    my $code = wait_until($seconds, sub { waitpid $pid, WNOHANG }) ? exit_code() : undef;
    # A process that hangs on a dead disk does not die, so do not wait for it.
    kill KILL => -$pid if !defined $code;
    my %result = (code => $code, output => read_from_start($output), errors => read_from_start($errors));
    die "$command[0] cannot be run\n" if ($code // 0) == $EXIT_NOT_STARTED && $result{errors} eq '' && $result{output} eq '';
    return \%result;
}

# Returns the output of a command that changes nothing, and fails if the command does.
sub query_command(@command) {
    my $result = try_command($QUERY_SECONDS, @command);
    return $result->{output} if defined $result->{code} && !$result->{code};
    die describe_failure($result, @command), "\n";
}

sub query_api($path, @options) {
    my $output = query_command(qw(pvesh get), $path, @options, qw(--output-format json));
    # Storage plugins may print warnings first.
    my ($json) = $output =~ /^([\[{].*)\s*\z/m;
    return decode_object($json // '') // die "pvesh get $path did not print JSON\n";
}

# Runs a command that changes something, logs it, and fails if the command does.
sub run_command(@command) {
    log_line("+ @command");
    my $result = try_command($CHANGE_SECONDS, @command);
    log_line($_) for split /\n/, $result->{output} . $result->{errors};
    return if defined $result->{code} && !$result->{code};
    die describe_failure($result, @command), "\n";
}

# Runs a restore or a migration, which has no time limit, until it ends or $should_stop says so. Its output goes straight to
# the file, so none is lost if this process is killed. Returns the exit code, or undef if it had to be killed.
sub run_task($output_path, $should_stop, @command) {
    log_line("+ @command");
    my $output = open_file($output_path, '>>');
    my $pid = spawn_command($output, $output, @command);
    my $has_ended;
    wait_until(undef, sub { ($has_ended = waitpid $pid, WNOHANG) || $should_stop->() });
    # Proxmox passes three signals on to its worker, which then cleans up. At the fourth it kills the worker.
    for my $seconds (30, 15, 15, 15) {
        last if $has_ended;
        kill TERM => $pid;
        $has_ended = wait_until($seconds, sub { waitpid $pid, WNOHANG });
    }
    return exit_code() if $has_ended;
    kill KILL => -$pid;
    return;
}

sub describe_failure($result, @command) {
    my $name = join ' ', grep { defined } @command[0, 1];
    return "$name did not end in time" if !defined $result->{code};
    my ($last_line) = tail 1, grep { /\S/ } split /[\r\n]/, "$result->{output}\n$result->{errors}";
    return "$name failed: " . ($last_line // "exit code $result->{code}");
}

sub spawn_command($output, $errors, @command) {
    my $pid = fork() // die "cannot start $command[0]: $!\n";
    return $pid if $pid;
    setpgid(0, 0);
    local $SIG{__WARN__} = sub { };
    open STDIN, '<', '/dev/null' and open STDOUT, '>&', $output and open STDERR, '>&', $errors and exec { $command[0] } @command;
    return _exit($EXIT_NOT_STARTED);
}

sub exit_code() { return $? & 127 ? 128 + ($? & 127) : $? >> 8 }

sub read_from_start($file) {
    seek $file, 0, 0;
    local $/ = undef;
    return readline($file) // '';
}

1;
