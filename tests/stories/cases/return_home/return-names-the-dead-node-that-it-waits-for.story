# A guest has left another node to make room for a drain. That node dies, and the drain is cancelled.
# The return says that the node is offline, and asks for an operator.
# It would hurt if it said for half an hour that processors have not been read yet.

nodes 3 gib 64
channels pager ops
vm 101 on pve1 gib 20
vm 201 on pve2 gib 50
vm 301 on pve3 gib 25
at 1m ask drain pve2 yes
after draining 35s dies pve1
after draining 70s ask abort "pve1 is dead"
at 5m concerns
until 6m
expect waits node-offline
expect says "for an operator: The work on pve2 cannot go on"
