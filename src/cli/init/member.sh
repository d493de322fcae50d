#!/bin/sh
# Makes pitlane known to this Proxmox VE cluster, with no more rights than it needs. Run it as root on one member. Run twice, it
# changes nothing more, but for a new API token where pitlane has none yet.
#
# It makes two roles, the user pitlane@pve with an API token, and installs the helper
# /usr/local/sbin/pitlane-hand on every member, which one SSH key may run and nothing else. On request it installs
# /usr/local/sbin/pitlane-restore and /usr/local/sbin/pitlane-work in the same way, each with a key of its own.
#
# Standard output is the answer for `pitlane init`, and holds secrets. What happens is told on standard error.
#
# `pitlane init` writes these before the rest, and cluster.sh after them:
#   TOKEN=NAME    the API token to make; empty: pitlane has one already
#   HERE=NAME     the machine that pitlane runs on
#   ID=HEX        tells this installation of pitlane from others
#   MAINTENANCE=1 also a role with Sys.Modify on /, for HA maintenance through the API; empty: none
#   CLUSTER_STOP=1  also a role with Sys.PowerMgmt on /nodes, and the file that lets the helper disarm HA; empty: as it is
#   ARMING=TEXT   the shell commands that install pitlane-arm-ha and its unit on a member, if that file exists
#   CEPH_KEY=1    also a narrow Ceph key, for a configuration with ceph.client; empty: none
#   KEY=LINE      the public SSH key
#   HELPER=TEXT   the helper script
#   RESTORE_KEY=LINE  the public SSH key of the restore script; empty: no such script
#   RESTORE_REQUESTED=1  authorize that key; empty: install the script only if the key is authorized already
#   RESTORE=TEXT  the shell commands that install the restore script on a member
#   UPDATE_KEY, UPDATE_REQUESTED, UPDATE  the same for the update script
set -eu
AUDIT=Sys.Audit,VM.Audit,Datastore.Audit,SDN.Audit,Pool.Audit

say "roles PitlaneAudit and PitlaneDrain, user pitlane@pve"
# Privileges that somebody added to a role stay.
role() { pveum role add "$1" --privs "$2" 2>/dev/null || pveum role modify "$1" --privs "$2" --append 1; }
role PitlaneAudit "$AUDIT"
role PitlaneDrain "$AUDIT,VM.Migrate,VM.PowerMgmt"
pveum user list --output-format json | grep -q '"pitlane@pve"' || pveum user add pitlane@pve --comment "node maintenance"
if [ -n "$MAINTENANCE" ]; then
    say "role PitlaneMaintenance, with Sys.Modify on /"
    role PitlaneMaintenance Sys.Modify
    echo granted | answer maintenance-api
fi
# What was allowed earlier must reach a new token, too. If the operator has revoked a part, only a request brings it back.
if [ -e "$CLUSTER_STOP_MARKER" ] && pveum acl list --output-format json | grep -q '"PitlanePower"'; then
    CLUSTER_STOP=1
fi
if [ -n "$CLUSTER_STOP" ]; then
    say "role PitlanePower, with Sys.PowerMgmt on /nodes, and $CLUSTER_STOP_MARKER, which lets the helper disarm HA"
    # A role on a deeper path replaces the inherited ones.
    role PitlanePower "$AUDIT,Sys.PowerMgmt"
    echo "While this file exists, pitlane-hand may end backups, disarm HA and set noout on all hosts." >"$CLUSTER_STOP_MARKER"
    echo granted | answer cluster-stop
fi
grant_roles() { # --users|--tokens name
    pveum acl modify / "$1" "$2" --roles PitlaneAudit
    pveum acl modify /vms "$1" "$2" --roles PitlaneDrain
    [ -z "$CLUSTER_STOP" ] || pveum acl modify /nodes "$1" "$2" --roles PitlanePower
    # Without propagation, the privilege does not reach the nodes' own settings.
    [ -z "$MAINTENANCE" ] || pveum acl modify / "$1" "$2" --roles PitlaneMaintenance --propagate 0
}
grant_roles --users pitlane@pve
# What the datacenter's token policy (Proxmox VE 9.3) asks of a new token: privilege separation as 0 or 1, then its lifetime in
# seconds, 0 for no end. The lifetime stays a little below the limit.
token_terms() {
    pvesh get /cluster/options --output-format json | perl -MJSON::PP -e '
        my $options = decode_json(do { local $/; <STDIN> });
        my $policy = ref $options eq "HASH" && $options->{"token-policy"} || {};
        $policy = { map { (split /=/, $_, 2)[0, 1] } split /,/, $policy } unless ref $policy;
        my ($separate, $ends) = map { ($policy->{$_} // "") =~ /^(1|yes|on|true)$/i ? 1 : 0 }
            "require-privilege-separation", "require-expiry";
        my $longest = ($policy->{"max-lifetime"} // "") =~ /^(\d+)$/ ? $1 : 0;
        print "$separate ", $longest > 120 ? $longest - 60 : $longest || $ends * 365 * 86400'
}
if [ -n "$TOKEN" ]; then
    # Another installation's token is not ours to make anew: it would lose its access.
    known=$(pveum user token list pitlane@pve --output-format json) || fail "pveum does not list the tokens of pitlane@pve"
    others=$(printf '%s' "$known" | perl -MJSON::PP -e '
        my ($name, $id) = @ARGV;
        my $all = decode_json(do { local $/; <STDIN> });
        print 1 if grep { $_->{tokenid} eq $name && ($_->{comment} // "") !~ /\b$id\b/ } @$all' "$TOKEN" "$ID")
    [ -z "$others" ] || TOKEN=$TOKEN-$ID
    say "API token pitlane@pve!$TOKEN"
    terms=$(token_terms) || fail "pvesh does not show the datacenter's options"
    set -- --privsep "${terms% *}" --comment "$HERE $ID"
    if [ "${terms#* }" != 0 ]; then
        ends=$(($(date +%s) + ${terms#* }))
        set -- "$@" --expire "$ends"
        say "the datacenter's token policy lets it expire on $(date -d "@$ends" +%F); pitlane warns three weeks ahead"
    fi
    # Its secret is shown once. If it is there already, nobody knows the secret any more.
    pveum user token remove pitlane@pve "$TOKEN" >/dev/null 2>&1 || :
    made=$(pveum user token add pitlane@pve "$TOKEN" "$@" --output-format json)
    secret=$(printf '%s' "$made" | sed -n 's/.*"value" *: *"\([^"]*\)".*/\1/p')
    [ -n "$secret" ] || fail "pveum gave no secret for the token"
    printf 'pitlane@pve!%s=%s\n' "$TOKEN" "$secret" | answer proxmox
fi
# A token with privilege separation has only the roles that are given to it, too.
for name in $(pveum user token list pitlane@pve --output-format json | perl -MJSON::PP -e '
    my $id = shift;
    print "$_->{tokenid}\n" for grep { $_->{privsep} && ($_->{comment} // "") =~ /\b$id\b/ } @{ decode_json(do { local $/; <STDIN> }) }' "$ID"); do
    grant_roles --tokens "pitlane@pve!$name"
done
answer pve-root-ca.pem <"$PVE/pve-root-ca.pem"

# Its complaints go to $why, for a mistake to be told by the last of them.
ceph_does() { why=$(timeout 60 ceph "$@" 2>&1 >/dev/null); }
# The running versions in which a key can do more than its rights say: CVE-2025-30156 and CVE-2026-50152.
unsafe_ceph_versions() {
    timeout 60 ceph versions 2>/dev/null | perl -ne '
        while (/ceph version ((\d+)\.(\d+)\.(\d+))/g) {
            $unsafe{$1} = 1 if sprintf("%d%02d%02d", $2, $3, $4) < ($2 < 20 ? 190206 : 200204);
        }
        END { print join " and ", sort keys %unsafe }'
}
if [ -n "$CEPH_KEY" ] && [ -e "$PVE/ceph.conf" ]; then
    say "Ceph key client.pitlane"
    mon='allow r, allow command "osd set-group" with flags=noout, allow command "osd unset-group" with flags=noout, allow command "mgr fail"'
    if ceph_does auth get-or-create client.pitlane && ceph_does auth caps client.pitlane mon "$mon" mgr 'allow r' &&
        keyring=$(timeout 60 ceph auth get client.pitlane 2>/dev/null); then
        printf '%s\n' "$keyring" | answer ceph.client.pitlane.keyring
        answer ceph.conf <"$PVE/ceph.conf"
        unsafe=$(unsafe_ceph_versions)
        [ -z "$unsafe" ] || say "WARNING: in Ceph $unsafe any key can read Ceph's stored secrets. Protect pitlane's key like the" \
            "admin's until you have updated to 19.2.6, 20.2.4 or newer: docs/reference/permissions.md#ceph"
    else
        why=$(printf '%s\n' "$why" | grep . | tail -n 1)
        say "WARNING: no Ceph key, so no node with OSDs can be drained: ${why:-Ceph does not answer}; run pitlane init again when it does"
    fi
fi

# Whatever its comment and options, but not in a line that was commented out.
is_authorized() { # key
    [ -n "$1" ] && grep -v '^ *#' "$PVE/priv/authorized_keys" 2>/dev/null | grep -qF "$(printf '%s\n' "$1" | cut -d' ' -f1,2)"
}
# Another installation may own such a key, so none is removed.
name_older_keys() { # script what
    older=$(grep -v '^ *#' "$PVE/priv/authorized_keys" 2>/dev/null | grep "command=\"/usr/local/sbin/$1[\" ]") || return 0
    say "WARNING: these older lines of $PVE/priv/authorized_keys may still run $2. Give the new line their options, and" \
        "remove those that no other installation uses:"
    printf '%s\n' "$older" | sed 's|AAAA[A-Za-z0-9+/]*\([A-Za-z0-9+/=]\{12\}\)|...\1|; s/^/  /' >&2
}
authorize_key() { # key script what
    ! is_authorized "$1" || return 0
    say "SSH key that may run $3 alone"
    name_older_keys "$2" "$3"
    # A last line without its end would swallow ours.
    [ ! -s "$PVE/priv/authorized_keys" ] || [ -z "$(tail -c 1 "$PVE/priv/authorized_keys")" ] || echo >>"$PVE/priv/authorized_keys"
    printf 'restrict,command="/usr/local/sbin/%s" %s\n' "$2" "$1" >>"$PVE/priv/authorized_keys"
}
authorize_key "$KEY" pitlane-hand "the helper"
[ -z "$RESTORE_REQUESTED" ] || authorize_key "$RESTORE_KEY" pitlane-restore "the restore script"
[ -z "$UPDATE_REQUESTED" ] || authorize_key "$UPDATE_KEY" pitlane-work "the update script"
if is_authorized "$RESTORE_KEY"; then echo authorized | answer restore-key; else RESTORE=; fi
if is_authorized "$UPDATE_KEY"; then echo authorized | answer update-key; else UPDATE=; fi
install_script() { # node address what commands
    [ -n "$4" ] || return 0
    say "$3 on $1"
    printf '%s\n' "$4" | on "$1" "$2" "ROOT=$ROOT sh -s" || say "WARNING: the $3 could not be installed on $1; run pitlane init again"
}
install_here="umask 022 && cat >$ROOT/usr/local/sbin/pitlane-hand.new && chmod 755 $ROOT/usr/local/sbin/pitlane-hand.new &&
    mv $ROOT/usr/local/sbin/pitlane-hand.new $ROOT/usr/local/sbin/pitlane-hand && cut -d' ' -f1,2 $ROOT/etc/ssh/ssh_host_ed25519_key.pub"
members=$(members)
printf '%s\n' "$members" | answer members
# Four lines: the domain, the addresses that do not move or expire, the ports of sshd, and what the helper would find of a BMC.
describe_here=$(cat <<'COMMANDS'
echo $(hostname -d)
echo $(ip -o address show up scope global | awk '!/ (secondary|temporary|deprecated) / { sub("/.*", "", $4); print $4 }')
echo ${SSH_CONNECTION##* } $(/usr/sbin/sshd -T | sed -n 's/^listenaddress .*:\([0-9]*\).*/\1/p')
root=${PITLANE_HAND_ROOT:-$ROOT}
[ ! -e "$root/dev/ipmi0" ] || printf 'device '
[ ! -x "$root/usr/sbin/ipmi-sensors" ] || printf 'package '
[ ! -e "$root/sys/module/ipmi_watchdog" ] || printf 'watchdog '
echo .
COMMANDS
)
hosts=
domains=
addresses=
ports=
bmcs=
while read -r node address; do
    say "helper on $node"
    if key=$(printf '%s\n' "$HELPER" | on "$node" "$address" "$install_here"); then
        hosts="$hosts$address $key
"
        description=$(printf '%s\n' "$describe_here" | on "$node" "$address" "ROOT=$ROOT sh -s" 2>/dev/null | tail -n 4)
        domains="$domains$node $(printf '%s\n' "$description" | sed -n 1p)
"
        addresses="$addresses$node $(printf '%s\n' "$description" | sed -n 2p)
"
        ports="$ports$node $(printf '%s\n' "$description" | sed -n 3p)
"
        bmcs="$bmcs$node $(printf '%s\n' "$description" | sed -n 4p)
"
        [ ! -e "$CLUSTER_STOP_MARKER" ] || install_script "$node" "$address" "unit that arms HA after a power failure" "$ARMING"
        install_script "$node" "$address" "restore script" "$RESTORE"
        install_script "$node" "$address" "update script" "$UPDATE"
    else
        say "WARNING: $node ($address) could not be reached; run pitlane init again when it can"
    fi
done <<LIST
$members
LIST
printf '%s' "$hosts" | answer known_hosts
printf '%s' "$domains" | answer domains
printf '%s' "$addresses" | answer addresses
printf '%s' "$ports" | answer ssh-ports
printf '%s' "$bmcs" | answer bmcs
[ ! -e "$WATCHDOG_MARKER" ] || answer accepted-watchdogs <"$WATCHDOG_MARKER"
echo "$(uname -n | cut -d. -f1) ${SSH_CONNECTION:-}" | awk '{ print "node", $1; print "address", $4; print "port", $5 }' | answer login
# How the cluster sends its own mail, for the proposals of `pitlane init`. No password is read.
{
    awk -F: '$1 == "user" && $2 == "root@pam" { print "root", $7 }' "$PVE/user.cfg" || :
    awk '/^[^ \t]/ { is_first_smtp = $1 == "smtp:" && !seen++ }
        is_first_smtp && $1 ~ /^(server|port|username|from-address)$/ { print $1, $2 }' "$PVE/notifications.cfg" || :
    echo relayhost "$(postconf -h relayhost)"
} 2>/dev/null | answer mail
# The name in a certificate by which this node may be reached: one that begins with the node's name, else the first.
certificate_name() { # node file
    openssl x509 -in "$2" -noout -ext subjectAltName 2>/dev/null | perl -e '
        my $node = shift;
        my @names = map { s/^\*(?=\.)/$node/r } do { local $/; <STDIN> // "" } =~ /DNS:([\w.*-]+)/g;
        print +(grep({ /^\Q$node\E\./i } @names), @names, "")[0]' "$1"
}
# Where a member shows a certificate of its own, the cluster's authority does not vouch for it.
for own in "$PVE"/nodes/*/pveproxy-ssl.pem; do
    [ -e "$own" ] || break
    for node in "$PVE"/nodes/*; do
        shown=$node/pveproxy-ssl.pem
        [ -e "$shown" ] || shown=$node/pve-ssl.pem
        # The directory of a member that was removed stays behind, and may be empty.
        [ -e "$shown" ] || continue
        print=$(openssl x509 -in "$shown" -noout -fingerprint -sha256)
        printf '%s %s\n' "${node##*/}" "${print#*=}"
    done | answer fingerprints
    while read -r node address; do
        name=$(certificate_name "$node" "$PVE/nodes/$node/pveproxy-ssl.pem")
        [ -z "$name" ] || printf '%s https://%s:8006\n' "$node" "$name"
    done <<LIST | answer urls
$members
LIST
    break
done
echo '--- end'
say "the script has finished"
