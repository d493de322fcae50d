# The steps that adjust the configuration of a taken guest before its start. Each can be repeated, and none frees a volume.
package PitlaneRestore::Adjustments;
use v5.36;
use List::Util qw(any first);

use PitlaneRestore::Commands qw(run_command);
use PitlaneRestore::CopyRecords qw(require_own_copy);
use PitlaneRestore::GuestConfig qw(config_path drive_options drive_volume edit_config guest_program is_cd_drive is_cloudinit_volume
    is_guest_stopped list_parked_files parse_config);
use PitlaneRestore::Rules qw(%PATTERNS);
use PitlaneRestore::Storages qw(is_volume_readable);
use PitlaneRestore::System qw(log_line read_file refuse_job this_node);
use PitlaneRestore::TakeoverMarks qw(assert_released require_marked_guest save_mark);

sub unlock_guest($job, $step) {
    my (undef, $config) = require_adjustable_guest($job);
    return $config->{settings}{lock} && run_command(guest_program($job->{kind}), 'unlock', $job->{guest});
}

sub detach_disks($job, $step) {
    my ($mark, $config) = require_adjustable_guest($job);
    my @keys = grep { defined $config->{settings}{$_} } @{ $step->{keys} };
    # Proxmox frees a cloud-init drive when its key is deleted.
    assert_not_cloudinit_drive($job, $config, $_) for @keys;
    return set_without_protection($job, $mark, $config, $step->{protected}, map { ['--delete', $_] } @keys);
}

# The job only chooses among the disks of the parked file. Their options come from that file too.
sub attach_disks($job, $step) {
    my ($mark, $config) = require_adjustable_guest($job);
    my $before = read_parked_config($job, $mark)->{settings};
    my @changes;
    for my $disk (@{ $step->{disks} }) {
        my ($key, $volume) = @$disk{qw(key volume)};
        refuse_job('guest-changed', "$volume was not $key of guest $job->{guest} before the failure") if drive_volume($before->{$key} // '') ne $volume;
        next if drive_volume($config->{settings}{$key} // '') eq $volume;
        assert_not_cloudinit_drive($job, $config, $key);
        # Proxmox reads these three from the volume.
        push @changes, ["--$key", join ',', $volume, grep { !/^(?:size|format|ms-cert)=/ } drive_options($before->{$key})];
    }
    return set_without_protection($job, $mark, $config, $step->{protected}, @changes);
}

sub replace_drive($job, $step) {
    my (undef, $config) = require_adjustable_guest($job);
    my ($old, $new) = @$step{qw(old_volume new)};
    return if drive_volume($config->{settings}{ $new->{key} } // '') ne $old;
    if (is_cloudinit_volume($new->{volume})) {
        refuse_job('guest-changed', "$new->{key} of guest $job->{guest} is not a cloud-init drive") if !is_cloudinit_volume($old);
        # Proxmox frees the old cloud-init drive if it can.
        refuse_job('would-overwrite', "the cloud-init drive $old is intact, so it is not replaced") if is_volume_readable($old);
    }
    return run_command(qw(qm set), $job->{guest}, "--$new->{key}", join ',', $new->{volume}, $new->{options} // ());
}

sub forget_volume($job, $step) {
    require_adjustable_guest($job);
    return edit_config(@$job{qw(kind guest)}, sub ($config) {
        my @kept = grep { !/^unused\d+: \Q$step->{volume}\E$/ } @{ $config->{lines} };
        return config_text_with_lines($config, @kept);
    });
}

# This is also a step of the failback, when the guest is running.
sub eject_cd($job, $step) {
    my (undef, $config) = require_marked_guest($job, 'failback');
    my $drive = $config->{settings}{ $step->{key} } // return;
    refuse_job('guest-changed', "$step->{key} of guest $job->{guest} is not a CD drive") if !is_cd_drive($drive);
    assert_not_cloudinit_drive($job, $config, $step->{key});
    return drive_volume($drive) ne 'none' && empty_cd_drives($job->{guest}, $step->{key});
}

sub eject_images($job, $step) {
    my (undef, $config) = defined $job->{copy} ? require_own_copy($job) : require_adjustable_guest($job);
    my $settings = $config->{settings};
    my @keys = grep {
        my $image = drive_volume($settings->{$_});
        is_cd_drive($settings->{$_}) && !is_cloudinit_volume($image) && !any { $_ eq $image } 'none', @{ $step->{kept} };
    } grep { /^(?:ide|sata|scsi)\d+$/ } sort keys %$settings;
    return @keys && empty_cd_drives($job->{copy} // $job->{guest}, @keys);
}

sub update_host_settings($job, $step) {
    replace_restored_host_settings($job);
    return add_shared_paths($job);
}

# A backup may name a device or a directory that the guest has given up since. On this node, that is somebody else's.
sub replace_restored_host_settings($job) {
    my ($mark, $config) = require_marked_guest($job, 'recovery');
    my @restored = list_host_settings($config) or return;
    my %is_restored_key = map { key_of($_) => 1 } @restored;
    my @current = grep { $is_restored_key{ key_of($_) } } list_host_settings(read_parked_config($job, $mark));
    return if "@restored" eq "@current";
    require_adjustable_guest($job);
    log_line('Using the configuration from before the failure for: ' . join ' ', sort keys %is_restored_key);
    return edit_config(@$job{qw(kind guest)}, sub ($locked) {
        return config_text_with_lines($locked, (grep { !/$PATTERNS{host_setting}/ } @{ $locked->{lines} }), @current);
    });
}

# A restore lacks the bind mounts that are newer than the backup, and the physical disks that it does not hold.
sub add_shared_paths($job) {
    my ($mark, $config) = require_marked_guest($job, 'recovery');
    return if !$mark->{parked};
    my %is_taken = map { $_ => 1 } map { (key_of($_), mount_path_of($_)) } grep { /^[a-z]+\d+:/ } @{ $config->{lines} };
    my @shared = grep { /$PATTERNS{shared_path}/ } @{ read_parked_config($job, $mark)->{lines} };
    my @missing = grep { !any { $is_taken{$_} } key_of($_), mount_path_of($_) } @shared or return;
    require_adjustable_guest($job);
    return edit_config(@$job{qw(kind guest)}, sub ($locked) { return config_text_with_lines($locked, @{ $locked->{lines} }, @missing) });
}

sub mount_path_of($line) { return $line =~ /\bmp=([^,]+)/ ? $1 : () }
sub list_host_settings($config) { return grep { /$PATTERNS{host_setting}/ } @{ $config->{lines} } }
sub key_of($line) { return $line =~ s/[:=\s].*//r }
sub config_text_with_lines($config, @lines) { return join('', map { "$_\n" } @lines) . ($config->{sections} =~ s/\A(?=.)/\n/r) }

sub read_parked_config($job, $mark) {
    my $parked = $mark->{parked} // refuse_job('not-ours', "guest $job->{guest} has no parked configuration to take disks or devices from");
    my $path = config_path($parked->{node}, @$job{qw(kind guest)}) . ".parked-$parked->{suffix}";
    return parse_config(read_file($path) // refuse_job('config-gone', "$path does not exist"));
}

sub show_changes($job, $step) {
    my ($mark, $config) = require_marked_guest($job, 'recovery');
    $config->{lines} = [map { s/^onboot: 0$/onboot: 1/r } @{ $config->{lines} }] if $mark->{starts_at_boot};
    my $parked = first { index($_->{suffix}, "$step->{outage}-") == 0 && $_->{node} eq ($step->{parked_on} // $_->{node}) }
        list_parked_files(@$job{qw(kind guest)});
    my $text = $parked && read_file($parked->{path}) or return log_line('There is no parked configuration to compare with.');
    my ($before, $after) = map { { map { $_ => 1 } grep { !/^(?:vmgenid|parent|lock):/ } @{ $_->{lines} } } } parse_config($text), $config;
    my @changes = ((map { "< $_" } grep { !$after->{$_} } sort keys %$before), map { "> $_" } grep { !$before->{$_} } sort keys %$after);
    log_line('Settings before the fault (<) and as restored (>):');
    # The log leaves the node, so it must not hold passwords. Notes and environment variables often do.
    log_line(s/^(. (?:#|cipassword: |env: |lxc\.environment\S* )).*/$1(not shown)/r) for @changes;
    return;
}

# Returns the mark and the configuration of a taken guest that is on this node and has not been started since.
sub require_adjustable_guest($job) {
    my ($mark, $config) = require_marked_guest($job, 'recovery');
    assert_released($job, $mark);
    # The status is read once in a job, because each call of Proxmox's programs delays the start by a second.
    $job->{is_known_stopped} ||= is_guest_stopped(this_node(), @$job{qw(kind guest)})
        || refuse_job('guest-runs', "guest $job->{guest} is running");
    refuse_job('not-ours', "the recovery of guest $job->{guest} is finished") if $mark->{was_started};
    return ($mark, $config);
}

sub assert_not_cloudinit_drive($job, $config, $key) {
    return is_cloudinit_volume(drive_volume($config->{settings}{$key} // ''))
        && refuse_job('guest-changed', "$key of guest $job->{guest} is a cloud-init drive");
}

sub empty_cd_drives($id, @keys) { return run_command(qw(qm set), $id, map { ("--$_", 'none,media=cdrom') } @keys) }

# Proxmox changes no disk of a protected guest. The mark remembers the protection in case this job is killed.
sub set_without_protection($job, $mark, $config, $was_protected, @changes) {
    my @set = (guest_program($job->{kind}), 'set', $job->{guest});
    my $is_protected = $config->{settings}{protection};
    return if $is_protected && !@changes;
    my $needs_protection = $is_protected || $was_protected || $mark->{is_protected};
    save_mark($job, { %$mark, is_protected => 1 }) if $needs_protection;
    run_command(@set, qw(--protection 0)) if $is_protected;
    my $error = eval { run_command(@set, @$_) for @changes; 1 } ? undef : $@;
    run_command(@set, qw(--protection 1)) if $needs_protection;
    return $error && die $error;
}

1;
