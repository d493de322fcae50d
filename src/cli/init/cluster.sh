#!/bin/sh
# What the scripts of `pitlane init` share: words for people, and a way to every member.
# PITLANE_INIT_ROOT is put before the paths; it is for tests.
LC_ALL=C
export LC_ALL
ROOT=${PITLANE_INIT_ROOT:-}
PVE=$ROOT/etc/pve
# shellcheck disable=SC2034 # the scripts that follow use it
CLUSTER_STOP_MARKER=$PVE/priv/pitlane-cluster-stop
# The members whose BMC the helper may read although ipmi_watchdog is loaded, one on each line.
# shellcheck disable=SC2034
WATCHDOG_MARKER=$PVE/priv/pitlane-ipmi-watchdog

say() { printf 'pitlane: %s\n' "$*" >&2; }
fail() { say "$*"; exit 1; }
# A part of the answer, from standard input.
answer() { printf -- '--- %s\n' "$1"; perl -pe 's/\n?$/\n/'; }
# Name and address of each member.
members() {
    pvesh get /cluster/status --output-format json | perl -MJSON::PP -e '
        print "$_->{name} $_->{ip}\n" for grep { $_->{type} eq "node" } @{ decode_json(do { local $/; <STDIN> }) }'
}
# Members reach each other as root; since Proxmox VE 8.1 each has its host key in a file of its own.
on() { # node address command
    if [ "$1" = "$(uname -n | cut -d. -f1)" ]; then sh -c "$3"; return; fi
    known=$PVE/nodes/$1/ssh_known_hosts
    [ -e "$known" ] || known=/etc/ssh/ssh_known_hosts
    # shellcheck disable=SC2029 # the command is the same on every member
    ssh -o BatchMode=yes -o ConnectTimeout=10 -o HostKeyAlias="$1" -o GlobalKnownHostsFile="$known" "root@$2" "$3"
}

[ "$(id -u)" = 0 ] || [ -n "$ROOT" ] || fail "this needs root"
command -v pveum >/dev/null || fail "this is no Proxmox VE node: there is no pveum"

# Proxmox's commands fail with 255, which through ssh would look like a failed login.
trap '[ $? -ne 255 ] || exit 1' EXIT
# A script runs on when `pitlane init` is interrupted. It could delete the token that the next one has just made.
# The lock is on a directory, so that it leaves no file.
exec 9<"$ROOT/usr/local/sbin"
if ! flock --nonblock 9; then
    say "waiting for an earlier pitlane init on this node"
    flock --timeout 600 9 || fail "the earlier pitlane init has not ended in ten minutes; end its process on this node"
fi
