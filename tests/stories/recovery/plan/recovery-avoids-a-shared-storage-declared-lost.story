# A shared storage is declared lost on one node, and then another node dies with a guest on it.
# That guest's plan is a restore.
# It would hurt if it were started from the lost disks, or called unrecoverable despite its backup.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
shared tank kind nfs server 10.50.0.99
vm 101 on pve2
vm 102 on pve1
lies 101 on tank
lies 102 on tank
at 1m recovery begin pve1 tank
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery plan pve2
until 7m
expect says "101 (vm101): restore from pbs"
