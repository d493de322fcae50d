#!/bin/sh
# Takes back what `pitlane init` made on this Proxmox VE cluster. Run it as root on one member. Run twice, it changes nothing more.
#
# It removes the user pitlane@pve with its API tokens, its roles, the Ceph key client.pitlane, the SSH keys that may run the
# helper, pitlane-work and pitlane-restore, these scripts and pitlane-arm-ha on every member, and the files that let the helper disarm HA
# and read a BMC beside its watchdog. The package freeipmi-tools stays, because other programs may use it.
set -eu
left=

if pveum user list --output-format json | grep -q '"pitlane@pve"'; then
    say "user pitlane@pve and its API tokens"
    # Deleting the user alone leaves the secrets of its tokens in /etc/pve/priv/token.cfg.
    tokens=$(pveum user token list pitlane@pve --output-format json) || fail "pveum does not list the tokens of pitlane@pve"
    for token in $(printf '%s' "$tokens" | perl -MJSON::PP -e 'print "$_->{tokenid}\n" for @{ decode_json(do { local $/; <STDIN> }) }'); do
        pveum user token remove pitlane@pve "$token" >/dev/null
    done
    pveum user delete pitlane@pve
fi
for role in PitlaneAudit PitlaneDrain PitlaneBackups PitlaneMaintenance PitlanePower; do
    pveum role list --output-format json | grep -q "\"$role\"" || continue
    if pveum acl list --output-format json | grep -q "\"$role\""; then
        say "the role $role stays: somebody else has it"
    else
        say "role $role"
        pveum role delete "$role"
    fi
done
if [ -e "$CLUSTER_STOP_MARKER" ]; then
    say "permission to disarm HA"
    rm -rf "$CLUSTER_STOP_MARKER" "$PVE/priv/pitlane-arm-at-boot"
fi
if [ -e "$WATCHDOG_MARKER" ]; then
    say "permission to read BMCs beside their watchdog"
    rm "$WATCHDOG_MARKER"
fi

if [ -e "$PVE/ceph.conf" ]; then
    if ! timeout 15 ceph auth get client.admin >/dev/null 2>&1; then
        say "WARNING: Ceph does not answer here; if it has a key client.pitlane: ceph auth del client.pitlane"
        left=1
    elif timeout 15 ceph auth get client.pitlane >/dev/null 2>&1; then
        say "Ceph key client.pitlane"
        timeout 15 ceph auth del client.pitlane >/dev/null 2>&1
    fi
fi

keys=$PVE/priv/authorized_keys
ours='command="/usr/local/sbin/pitlane-(hand|work|restore)[" ]'
if grep -qE "$ours" "$keys" 2>/dev/null; then
    say "SSH key of the helper"
    { grep -vE "$ours" "$keys" || :; } >"$keys.pitlane"
    mv "$keys.pitlane" "$keys"
fi
members=$(members)
while read -r node address; do
    say "helper on $node"
    # A link is the package's, which removes it with itself.
    on "$node" "$address" "for script in $ROOT/usr/local/sbin/pitlane-hand $ROOT/usr/local/sbin/pitlane-work $ROOT/usr/local/sbin/pitlane-restore; do
        [ -L \$script ] || rm -f \$script; done; rm -rf $ROOT/usr/local/lib/site_perl/PitlaneRestore $ROOT/run/pitlane-hand
        rm -f $ROOT/usr/local/sbin/pitlane-arm-ha $ROOT/etc/systemd/system/pitlane-arm-ha.service \
            $ROOT/etc/systemd/system/multi-user.target.wants/pitlane-arm-ha.service
        [ ! -e $ROOT/dev/ipmi0 ] || [ ! -x $ROOT/usr/sbin/ipmi-sensors ] ||
            echo 'pitlane: freeipmi-tools stays on $node; if nothing else needs it: apt-get purge freeipmi-tools' >&2" </dev/null || {
        say "WARNING: $node ($address) could not be reached; remove /usr/local/sbin/pitlane-hand there"
        left=1
    }
done <<LIST
$members
LIST
echo '--- end'
[ -n "$left" ] || say "all is gone"
