# While the node is handed over, QEMU stops four VMs on two nodes at once, and a minute later two more.
# One page for each node names its guests. The others have notices that wake nobody.
# It would hurt if a stalled storage sent a page for every guest.

nodes 3
channels pager ops
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2
vm 104 on pve2
vm 105 on pve2
vm 106 on pve2
at 10s ask drain pve2 yes
after handed-over 1m guest 101 hangs
after handed-over 1m guest 102 hangs
after handed-over 1m guest 103 hangs
after handed-over 1m guest 104 hangs
after handed-over 2m guest 105 hangs
after handed-over 2m guest 106 hangs
until 8m
expect paged 2
expect says "The same holds for guest 103"
expect told about down-105
