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
    my $path = "$self->{directory}/task.log";
    my $code = run_task($path, sub { $self->should_stop }, @command) // 1;
    my @lines = grep { /\S/ } split /[\r\n]/, read_file_end($path, 65_536);
    log_line($_) for @lines;
    $self->update_status(is_in_task => 0);
    return $code && die "@command[0, 1] failed: ", $lines[-1] // "exit code $code", "\n";
}

1;
