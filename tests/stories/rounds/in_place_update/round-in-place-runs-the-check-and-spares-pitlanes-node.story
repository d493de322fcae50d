# pitlane runs directly on a node, and the update has the operator's own check, which fails for a while.
# That node is updated in place once the check passes; a kernel for it is refused.
# A node that skips the drain must not skip the check, and pitlane cannot watch its own reboot.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
self node pve1
system all offers openssl 3.5.4-1
system all check storage "exit 0"
system pve1 checks fail for 3m
at 10s round begin "in_place: true" "check: storage" "nodes: [pve1, pve2]"
at 20m system all offers kernel 7.0.14-2-pve
at 35m round plan "in_place: true" "nodes: [pve1]"
until 40m
expect did installation 2
expect never did installation before journal round-noted is=check-passed
