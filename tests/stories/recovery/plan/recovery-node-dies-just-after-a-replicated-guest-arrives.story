# A guest migrates to the node of its replica, which dies before pitlane has read the reversed job.
# The guest starts from the replica on the node that it came from.
# It would hurt if an old backup were restored beside a fresh replica.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
ct 201 on pve2 disk 8
replica 201 on pve3
at 5m human moves 201 to pve3
at 5m55s dies pve3
at 9m recovery off pve3 X
at 10m recovery approve pve3
until 15m
expect says "start its replica on pve2"
expect guest 201 runs on pve2
expect paged 1 before 10m
