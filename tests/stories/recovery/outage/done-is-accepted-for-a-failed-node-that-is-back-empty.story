# A failed node boots before its last guest is recovered, so its case waits to drain it.
# "Done" is refused while that guest is down on the node, and accepted once the node is empty.
# It would hurt if an operator had to approve the drain of an empty node before the health checks could begin.

nodes 3
recovery
soak 1m
vm 101 on pve2 noboot
at 2m dies pve2
at 6m recovery begin pve2
at 8m boots pve2
at 12m ask done
at 15m destroyed 101
at 22m ask done "new power supply"
until closed
expect request 2 refused
expect never journal approved
expect journal proved after "new power supply"
expect journal closed ending=returned
