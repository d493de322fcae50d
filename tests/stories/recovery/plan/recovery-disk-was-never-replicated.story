# Two guests have a disk that replication leaves out: red cards.
# The one with a backup is restored.
# The other starts from its replica, and its line says which disk is missing.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
disk 101 gib 8 unreplicated
replica 101 on pve3
vm 102 on pve2 disk 8
disk 102 gib 8 unreplicated
replica 102 on pve3
no-backup 102
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery plan pve2
until 7m
expect says "101 (vm101): restore from pbs"
expect says "It comes back without scsi1"
