# The nodes have OSDs, and the configuration says that there is no Ceph.
# The verdict is no, and neither a drain nor a stop of the cluster begins.
# Otherwise a node would be called safe to power off without noout, and without asking Ceph.

# Tests the check ceph-health.
nodes 3
ceph 2
ceph declared none
vm 101 on pve2
at 10s ask cluster stop
at 1m ask drain pve2 yes
until 10m
expect request 1 refused
expect case 1 waits ceph-unexpected
expect never did anything
