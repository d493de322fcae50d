# A job while its unit runs it: the fields of the request, the status that is reported, and whether it has to stop.
package PitlaneRestore::RunningJob;
use v5.36;

use PitlaneRestore::Commands qw(run_task);
use PitlaneRestore::System qw(log_line read_file_end save_object);

sub new($class, $request, $directory) { return bless { %$request, directory => $directory, status => {} }, $class }

sub update_status($self, %changes) {
    @{ $self->{status} }{ keys %changes } = values %changes;
    return save_object("$self->{directory}/status", $self->{status});
}

# A recovery cannot be cancelled: it would leave the guest half way.
sub is_cancelled($self) { return defined $self->{copy} && -e "$self->{directory}/cancel" }
sub should_stop($self) { return $self->{is_terminated} || $self->is_cancelled }
sub assert_not_stopped($self) { return $self->should_stop && die "the job was told to stop\n" }

# Runs a restore or a migration. Its output is in task.log, which the report shows while it runs.
sub run_long_task($self, @command) {
    $self->assert_not_stopped;
    $self->update_status(is_in_task => 1);
    my $code = run_task("$self->{directory}/task.log", sub { $self->should_stop }, @command) // 1;
    my @lines = grep { /\S/ } split /[\r\n]/, $self->read_task_output;
    log_line($_) for @lines;
    $self->update_status(is_in_task => 0);
    return if !$code;
    # A migration ends with "migration problems", and names the cause in its first error.
    my ($first_error) = map { /^[\d: -]+ERROR: (.*)/ } @lines;
    # Proxmox quotes whole pipelines, which would push the cause out of the reported line.
    my $cause = ($first_error // $lines[-1] // "exit code $code") =~ s/command '.*' failed/a command failed/r;
    die "@command[0, 1] failed: $cause\n";
}

sub read_task_output($self) { return read_file_end("$self->{directory}/task.log", 1 << 20) }

1;
