# Messages for the caller and for the journal.
package PitlaneWork::Messages;
use v5.36;
use Encode qw(decode);
use Exporter qw(import);
use Sys::Syslog qw(openlog syslog);

use PitlaneWork::Files qw($ROOT);

our @EXPORT_OK = qw(exit_with_message open_journal print_error printable_line write_to_journal);

my $current_request = '';

sub open_journal($request) {
    $current_request = $request;
    return openlog('pitlane-work', 'nofatal', 'user');
}

sub write_to_journal($text) {
    return $ROOT || syslog('info', '%s from %s: %s', $current_request, $ENV{SSH_CONNECTION} // 'this machine', $text);
}

# One short line of valid text, without the user and password of a URL.
sub printable_line($bytes) {
    return substr decode('UTF-8', $bytes) =~ s{://[^/\s]*@}{://}gr =~ s/[\p{Cc}\p{Cf}]+/ /gr =~ s/ +$//r, 0, 400;
}

# Returns $code. In a job, standard error is its log.
sub print_error($code, $text) {
    utf8::encode($text) if utf8::is_utf8($text);
    utf8::encode($text = printable_line($text));
    print {*STDERR} "pitlane-work: $text\n";
    write_to_journal("exit $code: $text");
    return $code;
}

sub exit_with_message($code, $text) { exit print_error($code, $text) }

1;
