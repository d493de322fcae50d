# The check fails on the node that is next, and then its fan fails.
# The node is drained for the fan without the check. The round waits for that case, and checks afresh afterwards.
# Otherwise a script meant for updates would keep guests on failing hardware.

nodes 3
channels oncall ops
rounds
soak 1m
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system all check storage "drbdsetup events2 --now"
system pve1 checks fail
at 10s round begin "nodes: [pve1]" "check: storage" "stop_on: [failure]"
at 2m alarm pve1 FAN3
after case-2:handed-over 1m system pve1 checks pass
after case-2:handed-over 1m clears pve1 FAN3
after case-2:handed-over 2m ask done
until closed
expect journal handed-over case=2 before "checks pass"
expect never did upgrade before journal round-noted is=check-passed
expect did upgrade
