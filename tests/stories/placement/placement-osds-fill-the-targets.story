# OSDs and the system hold 44 of each node's 128 GiB, and the other nodes have 12 GiB free. A guest that uses 40 GiB shall leave.
# By the configured sizes it would fit. The verdict counts what is really in use, and is no.
# The guest's card is red for the same reason, and so is that of an HA guest.

nodes 3
recovery
node pve1 uses 44
node pve2 uses 44
node pve3 uses 44
vm 101 on pve1 gib 40
vm 104 on pve1 gib 40 ha
vm 102 on pve2 gib 72
vm 103 on pve3 gib 72
give 101 use 40
give 104 use 40
give 102 use 72
give 103 use 72
at 1m ask drain pve1 yes
at 2m status
at 3m recovery cards
until 4m
expect case 1 waits no-target
expect case 1 waits ha-overfills
expect never did anything
