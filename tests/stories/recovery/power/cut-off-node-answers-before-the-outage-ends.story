# A silent node, pve2, is wrongly confirmed as off, and its recovery is approved.
# pve2 answers just after its guest was started elsewhere.
# The outage ends only when pve2 is confirmed off again.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 6m15s cut pve2 corosync
at 9m dies pve2
at 10m recovery off pve2 X
until 12m
expect paged about never-off 1
expect never journal outage-over before 10m
expect journal outage-over 1
