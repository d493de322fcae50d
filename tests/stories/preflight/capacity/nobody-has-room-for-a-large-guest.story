# A guest is larger than what any other node has left, and no exchange of residents makes room for it.
# The planner: no, with every node and what it lacks; nothing is begun with half of the guests.
# It would hurt if Proxmox were asked all the same: it asks nobody for memory, and a neighbour would be killed.

# Tests the check capacity.
nodes 3 gib 32
vm 101 on pve2 gib 24
vm 102 on pve1 gib 20
vm 103 on pve3 gib 20
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 10m
expect case 1 waits no-target
expect never did anything
