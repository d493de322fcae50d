# Checks the form of a job. A job may come from somebody who stole the key, so every field has a pattern, and no value that
# reaches a command line can be an option or a path.
package PitlaneRestore::JobValidation;
use v5.36;
use Exporter qw(import);
use JSON::PP;
use List::Util qw(all any);

use PitlaneRestore::System qw(encode_object refuse_job);

our @EXPORT_OK = qw($DISK_KEY $JOB_ID $STORAGE_NAME $TIME $VOLUME assert_job_allowed assert_job_valid is_matching_text);

our $JOB_ID = qr/[A-Za-z0-9][A-Za-z0-9.-]{0,62}/;
our $STORAGE_NAME = qr/[A-Za-z][A-Za-z0-9._-]{0,99}/;
our $VOLUME = qr{$STORAGE_NAME:(?![/-])(?!(?:.*/)?\.\.(?:/|\z))[^\x00-\x1f\x7f,]{1,255}};
our $DISK_KEY = qr/(?:ide|sata|scsi|virtio|efidisk|tpmstate|mp)[0-9]{1,3}/;
our $TIME = qr/([0-9]{4})-(0[1-9]|1[0-2])-([0-3][0-9])T([0-2][0-9]):([0-5][0-9]):([0-5][0-9])(?:\.[0-9]{1,9})?Z/;

my $STEPS_MAX = 200;
my $LIST_LENGTH_MAX = 300;

my $node = text_matching($JOB_ID);
my $storage = text_matching($STORAGE_NAME);
my $volume = text_matching($VOLUME);
my $suffix = text_matching(qr/[a-z0-9][a-z0-9-]{0,62}/);
my $replication_job = text_matching(qr/[1-9][0-9]{2,8}-[0-9]{1,9}/);
my $guest_id = number_between(100, 999_999_999);
my $boolean = sub ($value) { JSON::PP::is_bool($value) };
my $new_drive_option = qr/(?:efitype|pre-enrolled-keys|version|format|backup|replicate|media)=[A-Za-z0-9.]{1,16}/;
my $guard_settings = object_with(
    keep_free_space_mib => text_matching(qr/[0-9]{1,15}/),
    memory_margin_mib => null_or(text_matching(qr/-?[0-9]{1,15}/)),
    movable_disks => null_or(object_with(volumes => list_of(text_matching(qr/[^\x00-\x1f]+/)), storages => list_of($storage))),
);

my %SHARED_STEPS = (
    'find-backup' => {
        storage => $storage, volume => null_or($volume), not_before => null_or(text_matching($TIME)),
        identifiers => list_of(text_matching(qr/[0-9A-Fa-f][0-9A-Fa-f:-]{11,63}/)), avoided => null_or(list_of($volume)),
    },
    'eject-images' => { kept => list_of($volume) },
);
my %RECOVERY_STEPS = (
    %SHARED_STEPS,
    'assert-node-offline' => { node => $node },
    'assert-disk-unchanged' => { node => $node, key => text_matching(qr/$DISK_KEY|rootfs/), volume => $volume },
    'assert-replica-consistent' =>
        { job => $replication_job, datasets => list_of(text_matching(qr{[A-Za-z][\w.:-]*(?:/\w[\w.:-]*){1,16}}a)) },
    'stop' => { node => $node },
    'assert-stopped' => { node => $node },
    'disable-replication' => { job => $replication_job },
    'park-config' => { node => $node, suffix => $suffix },
    'unpark-config' => { node => $node, suffix => $suffix },
    'move-config' => { from => $node, to => $node },
    'clear-cloudinit' => { storage => $storage },
    'restore' => { storage => $storage },
    'unlock' => {},
    'detach-disks' => { keys => list_of(text_matching($DISK_KEY)), protected => $boolean },
    'attach-disks' => {
        protected => $boolean,
        disks => list_of(object_with(key => text_matching($DISK_KEY), volume => $volume, options => null_or(text_matching(qr/[^\x00-\x1f]*/)))),
    },
    'replace-drive' => {
        old_volume => $volume,
        new => any_of(
            new_drive(qr/efidisk0|tpmstate0/, qr/$STORAGE_NAME:1/),
            new_drive(qr/(?:ide|sata|scsi)[0-9]{1,2}/, qr/$STORAGE_NAME:cloudinit/)),
    },
    'forget-volume' => { volume => $volume },
    'eject-cd' => { key => text_matching(qr/(?:ide|sata|scsi)[0-9]{1,2}/) },
    'show-changes' => { outage => $suffix, parked_on => null_or($node) },
    'start' => {},
    'free-old-cloudinit' => { storage => $storage },
    'migrate' => { to => $node, how => text_matching(qr/offline|online|online-with-local-disks|restart/), storages => \&is_storage_map },
);
my %TEST_STEPS = (
    %SHARED_STEPS,
    'restore-copy' => { storage => $storage },
    'isolate-copy' => {},
    'start-copy' => {},
    'ask-agent' => { seconds => number_between(0, 86_400) },
    'remove-copy' => {},
);

sub assert_job_valid($job) {
    assert_fields('the job', $job, {
        id => text_matching($JOB_ID), node => $node, guest => $guest_id, kind => text_matching(qr/qemu|lxc/), copy => null_or($guest_id),
        steps => sub ($steps) { ref $steps eq 'ARRAY' && @$steps && @$steps <= $STEPS_MAX && all { ref eq 'HASH' } @$steps },
        guards => null_or($guard_settings),
    });
    my ($known_steps, $purpose) = defined $job->{copy} ? (\%TEST_STEPS, 'a restore test') : (\%RECOVERY_STEPS, 'a recovery');
    my $number = 0;
    for my $step (@{ $job->{steps} }) {
        $number++;
        my $fields = is_matching_text($step->{step}, qr/[a-z-]+/) && $known_steps->{ $step->{step} }
            or refuse_job('not-allowed', "step $number is not a step of $purpose that this version of pitlane-restore knows");
        assert_fields("step $number ($step->{step})", $step, { %$fields, step => sub ($) { 1 } });
        refuse_job('not-allowed', "replication job $step->{job} is not one of guest $job->{guest}")
            if defined $step->{job} && $step->{job} !~ /\A$job->{guest}-/;
    }
    refuse_job('not-allowed', 'the job has more than one restore') if 1 < grep { $_->{step} =~ /\Arestore/ } @{ $job->{steps} };
    return;
}

# Applies the options of the key's forced command. A copy may always be removed.
sub assert_job_allowed($job, $limits) {
    refuse_job('not-allowed', 'this key is limited to restore tests (--tests-only in authorized_keys)')
        if $limits->{tests_only} && !defined $job->{copy};
    my @allowed = @{ $limits->{scratch_storages} };
    for my $step (grep { $_->{step} eq 'restore-copy' } @{ $job->{steps} }) {
        refuse_job('not-allowed', "this key may make test copies only on @allowed, not on $step->{storage} (--scratch-storage in authorized_keys)")
            if @allowed && !any { $_ eq $step->{storage} } @allowed;
    }
    return;
}

sub assert_fields($what, $object, $checks) {
    refuse_job('not-allowed', "$what has a field that this version of pitlane-restore does not know") if any { !$checks->{$_} } keys %$object;
    for my $field (sort keys %$checks) {
        refuse_job('not-allowed', "$what has no valid `$field`") if !$checks->{$field}->($object->{$field});
    }
    return;
}

sub is_matching_text($value, $pattern) { return defined $value && !ref $value && length $value <= 1024 && $value =~ /\A(?:$pattern)\z/ }
sub is_storage_map($map) { return ref $map eq 'HASH' && all { is_matching_text($_, $STORAGE_NAME) } %$map }

# Each of the following functions returns a check for one value.

sub text_matching($pattern) { return sub ($value) { is_matching_text($value, $pattern) } }
sub null_or($check) { return sub ($value) { !defined $value || $check->($value) } }
sub any_of(@checks) { return sub ($value) { any { $_->($value) } @checks } }
sub list_of($check) { return sub ($list) { ref $list eq 'ARRAY' && @$list <= $LIST_LENGTH_MAX && all { $check->($_) } @$list } }

sub number_between($least, $most) {
    return sub ($value) { encode_object([$value]) =~ /\A\[([0-9]{1,9})\]\z/ && $1 >= $least && $1 <= $most };
}

sub object_with(%checks) {
    return sub ($object) { ref $object eq 'HASH' && (all { $checks{$_} } keys %$object) && all { $checks{$_}->($object->{$_}) } keys %checks };
}

sub new_drive($key, $new_volume) {
    my $options = null_or(text_matching(qr/$new_drive_option(?:,$new_drive_option)*/));
    return object_with(key => text_matching($key), volume => text_matching($new_volume), options => $options);
}

1;
