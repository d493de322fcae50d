# The storage that holds a guest's replica is declared lost, and then the guest's node dies.
# The plan restores a backup, and says why it cannot use the replica.
# It would hurt if an operator waited for a replica that is gone.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
vm 102 on pve3 disk 8
replica 101 on pve3
at 1m recovery begin pve3 local-lvm
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery plan pve2
until 7m
expect says "101 (vm101): restore from pbs"
expect says "cannot use its replica on pve3, where storage local-lvm was declared lost"
