# The record of each test copy on this node. It is saved before the restore and deleted after the removal. A record has:
#   job, kind, storage    who makes the copy, and where
#   mark                  a random text that the restore writes into the copy's notes
#   claimed_at            when the ID was last seen to be free
#   was_isolated          from then on, any foreign volume in the copy was put there by a person
#   volumes               the copy's volumes, saved before it is destroyed
package PitlaneRestore::CopyRecords;
use v5.36;
use Exporter qw(import);
use List::Util qw(any);

use PitlaneRestore::Cluster qw(assert_quorum);
use PitlaneRestore::GuestConfig qw(read_config);
use PitlaneRestore::System qw($STATE list_directory make_directory read_object refuse_job save_object sync_directory this_node);

our @EXPORT_OK = qw(delete_copy_record has_copy_mark list_copies read_copy require_own_copy save_copy);

my $COPIES = "$STATE/copies";

sub read_copy($id) { return scalar read_object("$COPIES/$id") }

sub save_copy($copy) {
    make_directory($COPIES);
    return save_object("$COPIES/$copy->{id}", $copy);
}

sub delete_copy_record($copy) {
    unlink "$COPIES/$copy->{id}" or die "cannot remove $COPIES/$copy->{id}: $!\n";
    return sync_directory($COPIES);
}

# Maps the ID of each copy to that of the job that made it.
sub list_copies() { return { map { @$_{qw(id job)} } map { read_copy($_) // () } grep { /\A[0-9]+\z/ } list_directory($COPIES) } }

sub has_copy_mark($copy, $config) { return any { /^#.*\Q$copy->{mark}\E/ } @{ $config->{lines} } }

# Returns the record and the configuration of the copy that this job has made.
sub require_own_copy($job) {
    assert_quorum();
    my $copy = read_copy($job->{copy});
    refuse_job('not-ours', "this job has not made a copy with the ID $job->{copy}") if !$copy || $copy->{job} ne $job->{id};
    my $config = read_config(this_node(), @$copy{qw(kind id)});
    refuse_job('not-ours', "guest $job->{copy} lacks the mark of this job's copy") if !has_copy_mark($copy, $config);
    return ($copy, $config);
}

1;
