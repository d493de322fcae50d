# A silent node, pve2, is wrongly confirmed as off, and its recovery is approved.
# pve2 answers during a restore, and the operator stops the recovery.
# The start needs new evidence and a new approval.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m cut pve2 corosync
at 8m recovery stop pve2
at 14m recovery commands pve2
at 15m dies pve2
at 16m recovery off pve2 X
at 18m recovery approve pve2
until 21m
expect never journal refused
expect never journal guest-recovered before 18m
expect guest 101 runs on pve1
