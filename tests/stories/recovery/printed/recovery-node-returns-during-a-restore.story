# The node returns while a guest is restored; "failed" is refused while the restore holds its lock.
# The block does not start the older copy.
# The line says where the newest disks are.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101 takes 5m
at 7m recovery failed 101
at 8m boots pve2
at 12m recovery plan pve2
until 13m
expect request 2 refused
expect guest 101 is stopped on pve1
