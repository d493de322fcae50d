# The firewall and the backup server are guests of the dead node.
# The firewall starts first, then the backup server, and the restore begins only when that has run for a while.
# The backup server fails to start at first, so the restore waits for its retry.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
recovery serves pbs 105
recovery first 109
recovery accept 105
vm 101 on pve2 disk 8
vm 105 on pve2
vm 109 on pve2
restore 105 start-fails
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 8m recovery progress pve2
at 9m recovery retry 105
at 13m recovery all-run pve2
until 14m
expect never journal recovery-execution kind=begun guest=101 before journal guest-recovered guest=105
expect journal recovery-execution kind=begun guest=101
expect journal guest-recovered 3
