# HA starts a guest from its replica, and its replication stays enabled.
# The job reverses its direction, and the node returns.
# The offer of the failback says that the old disks are overwritten.

nodes 3
channels pager ops
recovery
restore-script
vm 101 on pve2 ha disk 8
replica 101 on pve3
strict near 101 on pve2 pve3
at 2m dies pve2
at 6m recovery begin pve2
at 14m boots pve2
at 20m recovery home pve2
until 21m
expect says "Replication overwrites the old disks of guest 101"
