# The only standby metadata server takes on another filesystem while the node is drained.
# The node is handed over only when there is a standby again.
# It would hurt if CephFS stopped with the node, on the strength of the earlier verdict.

nodes 3
ceph 2
mds pve2 serves cephfs
mds pve3
vm 101 on pve2
at 1m ask drain pve2 yes
after draining 2s estate mds pve3 serves other
at 10m estate mds pve1
until 15m
expect waits no-standby-mds
expect never journal handed-over before 10m
expect journal handed-over
