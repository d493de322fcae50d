# A node is cut off from the cluster, and its guest goes on writing.
# Offline proves nothing, so the commands are comments.
# Pasting them starts nothing, and the plan ends when the node is back.

nodes 3
channels pager ops
recovery
vm 101 on pve2
at 2m cut pve2 corosync
at 9m recovery commands pve2
at 10m recovery paste 101
at 11m uncut pve2
at 15m recovery home pve2
until 16m
expect never journal off-proved
expect guest 101 runs on pve2
