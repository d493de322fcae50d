# A VM gets a passed-through device while it waits for a free slot, which none of the cluster's lists shows.
# The drain reads the VM again before it would send it, and names the obstacle.
# It would hurt if a migration began on the strength of an old reading.

nodes 4
vm 101 on pve2 gib 16
vm 102 on pve2 gib 16
vm 103 on pve2 gib 16
vm 104 on pve2 gib 2
at 10s ask drain pve2 yes
after draining 15s changed 104 device hostpci0 added
until 2m
expect journal leaves 3 before "hostpci0 added"
expect journal arrived 3 after "hostpci0 added"
expect never journal leaves guest=104
expect case 1 waits unmovable
expect guest 104 runs on pve2
