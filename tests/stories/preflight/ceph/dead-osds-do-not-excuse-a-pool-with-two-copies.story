# A pool needs both of its copies. One OSD of a node is dead, and the other runs.
# The node may not leave.
# It would hurt if the drain also stopped the data on the OSD that runs.

nodes 3
ceph 2
pool rbd size 2 min 2
vm 101 on pve2
at 10s osd 2 fails
at 1m ask drain pve2 yes
until 5m
expect never did anything
expect case 1 waits too-few-copies
