# A dead node boots after its guest was recovered, and answers without joining the cluster.
# Its own uptime shows the reboot, so nobody is paged.
# It would hurt if an operator were told to switch off a node on which no guest can run.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m boots pve2
at 10m cut pve2 corosync
until 18m
expect guest 101 runs on pve1
expect never paged after "boots pve2"
