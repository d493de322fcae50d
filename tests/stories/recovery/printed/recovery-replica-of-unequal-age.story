# The node died in the middle of a replication run.
# The block finds disks of unequal age and starts nothing.
# The person marks it as failed, and gets the restore.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
disk 101 gib 8
replica 101 on pve3
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery commands pve2
at 7m recovery paste 101 breaks-at disk-1
at 8m recovery failed 101
at 9m recovery plan pve2
until 10m
expect never journal guest-recovered
expect says "restore from pbs" after "recovery failed"
