#!/bin/sh
# Lets the helper read the members' own BMCs: records the watchdogs that the operator has accepted, and installs Debian's
# freeipmi-tools, which starts no daemon. The package freeipmi would bring a watchdog daemon.
# Run it as root on one member. Standard output names the members on which it has worked.
#
# `pitlane init` writes this before the rest, and cluster.sh after it:
#   NODES=NAMES      the members that get the package
#   WATCHDOGS=NAMES  the members whose BMC may be read although ipmi_watchdog is loaded
set -eu
PARALLEL_MAX=8

# It prints only apt's last error. Only downloads have a time limit, because an interrupted dpkg has to be repaired by hand.
install_here=$(cat <<'COMMANDS'
export LC_ALL=C DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
install='apt-get install --yes --no-install-recommends --no-remove -o DPkg::Lock::Timeout=60 freeipmi-tools'
download() { timeout 120 $install --download-only; }
install_package() {
    # Without a subscription the update fails for Proxmox's repository, and still renews Debian's lists.
    download || { timeout 120 apt-get update; download; } || return
    $install --no-download
}
said=$(install_package 2>&1 </dev/null) && exit
printf '%s\n' "$said" | grep '^E: ' | tail -n 1
exit 1
COMMANDS
)
install_on() { # node address
    if why=$(printf '%s\n' "$install_here" | on "$1" "$2" 'sh -s'); then
        say "freeipmi-tools on $1"
        echo "$1"
    else
        why=$(printf '%s\n' "$why" | tail -n 1)
        say "WARNING: freeipmi-tools could not be installed on $1: ${why:-the node or its package mirror does not answer}"
    fi
}

for node in $WATCHDOGS; do
    say "permission to read the BMC of $node beside its watchdog"
    echo "$node" >>"$WATCHDOG_MARKER"
done

members=$(members)
echo '--- installed'
started=0
while read -r node address; do
    case " $NODES " in *" $node "*) ;; *) continue ;; esac
    install_on "$node" "$address" &
    started=$((started + 1))
    [ $((started % PARALLEL_MAX)) -ne 0 ] || wait
done <<LIST
$members
LIST
wait
echo '--- end'
