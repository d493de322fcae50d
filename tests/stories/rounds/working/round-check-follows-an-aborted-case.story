# An operator aborts a node's case after its reboot, and resumes the rolling update; the node's storage is still catching up.
# The node has nothing left to do, but the rolling update does not go on until the check passes there.
# It would hurt if an abort let a rebooted node go unchecked.

nodes 3
soak 1m
rounds
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
system all check storage "drbdsetup events2 --now"
system all checks fail after boot for 4m
at 10s round begin "nodes: [pve1]" "check: storage"
after case-1:proving 10s ask abort "no time for the soak"
after case-1:closed 10s round resume
until 12m
expect journal round-noted is=check-passed after "round resume"
expect never journal round-over within 3m of "round resume"
