# An HA guest is replicated to two nodes, and HA starts it on one of them.
# Only the job that now writes to the failed node would overwrite its old disks.
# The advice leaves the other job on.

nodes 4
channels pager ops
recovery
vm 102 on pve2 ha disk 8
replica 102 on pve3
second-replica 102 on pve4
strict near 102 on pve2 pve3
at 2m dies pve2
at 10m recovery home pve2
until 11m
expect guest 102 runs on pve3
