# The node's status names the next step: confirm that it is off, approve, pitlane is at work, a guest needs an operator.
# A recovery that is closed with a guest down says so, and how to reopen it.
# The guest's parked file is among the changes to undo until it is put back.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 40
at 2m dies pve2
at 4m30s recovery status
at 5m recovery off pve2 X
at 5m30s recovery status
at 6m recovery close pve2
at 6m30s recovery status
at 6m30s recovery approve pve2
at 6m30s recovery done 101
at 7m recovery begin pve2
at 8m recovery approve pve2
at 8m30s recovery status
at 9m10s restore job-killed on pve1
at 9m10s restore job-killed on pve3
at 11m recovery status
until 12m
expect request 3 refused
expect journal recovery-execution kind=file-put-back guest=101
