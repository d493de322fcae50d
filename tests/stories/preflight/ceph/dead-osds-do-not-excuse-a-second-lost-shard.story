# An erasure-coded pool has two shards on each host, and can lose one. One OSD of a node is dead, and all data is available.
# The node may not leave.
# It would hurt if active placement groups were taken as proof that the node's other OSD may stop.

nodes 3
ceph 2
ec-pool cold data 4 size 6 min 5 over osd
all osds run 20.2.4
copies on pve2 come first
vm 101 on pve2
at 10s osd 2 fails
at 1m ask drain pve2 yes
until 5m
expect never did anything
expect case 1 waits too-few-copies
