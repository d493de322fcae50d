# A node was switched off through its BMC, and pitlane restarts during the recovery.
# Until the BMC's first answer no guest begins, and nobody is paged.
# Then the recovery goes on.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
bmc
recovery power pve2 5N81
vm 101 on pve2 disk 40
vm 102 on pve2 disk 41
bmc pve2 serial 5N81
at 2m cut pve2 corosync
at 5m recovery power-off pve2
at 6m recovery approve pve2
at 9m restart
at 9m bmc unread for 90s
at 17m recovery all-run pve2
until 18m
expect never journal off-unproved
expect never journal recovery-execution kind=begun guest=102 before 10m30s
expect guest 102 runs on pve3
