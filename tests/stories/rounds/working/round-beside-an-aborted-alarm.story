# A person aborts the case of an alert that keeps firing.
# Then a rolling update begins.
# The alert is not new, so the update does not halt.

nodes 3
channels pager ops
rounds
mode approve
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 10s alarm pve1 nic:bond0
at 5m ask case 1 abort later
at 6m round begin "nodes: [pve2]"
until 8m
expect never journal round-halted
