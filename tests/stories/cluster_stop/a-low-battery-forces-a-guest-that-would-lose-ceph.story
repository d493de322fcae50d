# Only one node has a guest that is slow, and it is on Ceph.
# After `poweroff` it would lose its storage, so it is forced, and all nodes are off in time.
# Ceph outlasts it.

nodes 3
cluster-stop allowed
ceph 1
vm 101 on pve1 deaf
vm 201 on pve2
at 10s ask cluster stop within 3m
until cluster-stopped
expect did force_stop on=101 before did node_shutdown
expect journal all-nodes-off within 3m of "ask cluster stop"
expect no guest was harmed
