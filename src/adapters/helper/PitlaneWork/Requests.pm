# The list of requests, and the answer to work-look.
package PitlaneWork::Requests;
use v5.36;
use Fcntl qw(:mode);
use List::Util qw(any);

use PitlaneWork::Boot qw(describe_next_boot);
use PitlaneWork::Dkms qw(describe_dkms_modules);
use PitlaneWork::Files qw($NAME encode_json);
use PitlaneWork::JobRecords qw(is_exclusive_kind list_newest_jobs report_job);
use PitlaneWork::JobRunner qw(list_job_kinds run_prepared_job);
use PitlaneWork::JobStart qw(begin_job);
use PitlaneWork::Messages qw(exit_with_message open_journal print_error);
use PitlaneWork::Network qw(describe_network);
use PitlaneWork::Node qw(list_running_guests read_boot_id read_node_name read_running_kernel read_uptime);
use PitlaneWork::OperatorScripts qw(list_script_hashes);
use PitlaneWork::Packages qw(read_dpkg_state);
use PitlaneWork::Repositories qw(describe_repositories);
use PitlaneWork::Tools qw(seconds_left set_deadline);
use PitlaneWork::Upgrade qw(describe_upgrade);

my $HASH = qr/[0-9a-fA-F]{64}/;
my $JOB = qr/reboot|refresh|download|(?:upgrade|in-place) $HASH|(?:script|check) $NAME $HASH/;
my $USAGE = 'usage: work-look | work-show ID | work-begin ID upgrade HASH | work-begin ID reboot | work-begin ID script NAME HASH'
    . ' | work-begin ID refresh | work-begin ID download | work-begin ID in-place HASH | work-begin ID check NAME HASH';

# Returns the exit code.
sub serve_request(@arguments) {
    local $ENV{LC_ALL} = 'C';
    local $SIG{ALRM} = sub { die "a file or a tool did not answer in time\n" };
    umask(S_IWGRP | S_IWOTH);
    my $request = @arguments ? "@arguments" : $ENV{SSH_ORIGINAL_COMMAND} // '';
    $request = '(unprintable or too long)' if $request !~ /\A[A-Za-z0-9. -]{0,1000}\z/;
    $request = join ' ', split ' ', $request;
    open_journal($request);
    set_deadline($request =~ /^work-begin / ? 25 : 8);
    return 0 if eval { answer_request($request, scalar @arguments); 1 };
    return print_error(seconds_left() > 0 ? 1 : 4, $@);
}

sub answer_request($request, $is_from_arguments) {
    return say encode_json(describe_node()) if $request eq 'work-look';
    return say encode_json(report_job("$1")) if $request =~ /^work-show ($NAME)$/;
    return begin_job("$1", split ' ', $2) if $request =~ /^work-begin ($NAME) ($JOB)$/;
    return run_prepared_job("$1") if $is_from_arguments && $request =~ /^in-unit ($NAME)$/;
    return exit_with_message(2, $USAGE);
}

sub describe_node() {
    # The jobs first: if one has ended, all that follows was read after its end.
    my @jobs = list_newest_jobs();
    my %reports = map { $_->{id} => report_job($_->{id}) } @jobs;
    my $is_changing = any { is_exclusive_kind($_->{kind}) && $reports{ $_->{id} }{state} eq 'runs' } @jobs;
    delete @reports{ grep { $reports{$_}{state} eq 'none' } keys %reports };    # pruned meanwhile
    my %dpkg = read_dpkg_state();
    return {
        work => 1, job_kinds => [list_job_kinds()], node => read_node_name(), boot_id => read_boot_id(), uptime => read_uptime(),
        kernel => read_running_kernel(), describe_next_boot(), %dpkg, describe_repositories(),
        guests => scalar list_running_guests(), describe_network(), describe_dkms_modules(),
        scripts => list_script_hashes('script'), checks => list_script_hashes('check'),
        works => \%reports, upgrade => $is_changing ? undef : describe_upgrade(\%dpkg),
    };
}

1;
