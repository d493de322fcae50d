# pve2 dies, and an operator moves the files of its guests to pve1 and pve3, although their disks were local.
# pitlane plans from where the files are, with the newest backups, also after a report of failure.
# Otherwise the only advice would give up the newest backup, which nobody has touched.

nodes 3
channels pager ops
recovery rate pbs 100
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
vm 103 on pve2 disk 8
backed-up 101 5h
backed-up 101 29h
at 1m dies pve2
at 3m human moves-file 101 to pve1
at 3m human moves-file 102 to pve1
at 3m human moves-file 103 to pve3
at 4m recovery off pve2 X
at 5m recovery failed 101 "its disk is missing"
at 6m recovery approve pve2
at 15m recovery all-run pve2
at 15m recovery plan pve2
until 16m
expect says "5h"
