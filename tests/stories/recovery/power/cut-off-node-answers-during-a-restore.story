# A silent node, pve2, is wrongly confirmed as off, and its recovery is approved.
# pve2 answers while its guest is being restored.
# The guest is started only after pve2 is confirmed off again.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m cut pve2 corosync
at 15m dies pve2
at 16m recovery off pve2 X
until 19m
expect paged about unproved
expect never journal guest-recovered before 16m
expect never journal outage-over before 16m
expect guest 101 runs on pve1
