# Two guests come back from their replicas, one by hand and one by HA.
# The block has held the first job; a notification asks to hold the second.
# The way home says what a held job will overwrite.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 8
replica 101 on pve3
vm 102 on pve2 ha disk 8
replica 102 on pve3
strict near 102 on pve2 pve3
at 2m dies pve2
at 7m recovery paste 101
at 10m recovery home pve2
at 11m replica 102 off
at 20m boots pve2
at 24m recovery home pve2
until 25m
expect told about old-disks
