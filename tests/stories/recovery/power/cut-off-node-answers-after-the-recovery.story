# A silent node, pve2, is wrongly confirmed as off, and its recovery is approved.
# pve2 answers outside the cluster after it was handed over.
# pitlane pages, and accepts the order to switch it off.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
bmc
recovery power pve2 X
bmc pve2 serial X
vm 101 on pve2
at 1m bmc pve2 hangs
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m cut pve2 corosync
at 10m bmc pve2 answers
at 12m recovery status
at 12m recovery needs pve2
at 13m recovery power-off pve2
at 15m recovery status
until 16m
expect says "so guest 101 may run twice" before 13m
expect says "next to act: an operator"
expect says "the repair is left" after 14m
expect paged about never-off 1
expect paged within 2m of "cut pve2 corosync"
expect did power_off 1
