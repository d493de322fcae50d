# A job is killed in the middle of a restore, and leaves a locked guest. pitlane is paused, so it cannot clear that away.
# The recovery cannot be closed while the guest's own file is parked, even if the guest is skipped.
# After the pause the guest gets its file back.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 40
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 6m30s recovery skip 101
at 7m ask pause drill
at 7m10s restore job-killed on pve1
at 7m10s restore job-killed on pve3
at 8m recovery plan pve2
at 9m recovery skip 101
at 9m recovery close pve2
at 10m ask resume
at 12m recovery close pve2
until 13m
expect request 6 refused
expect never journal recovery-execution kind=file-put-back before "ask resume"
expect journal recovery-execution kind=file-put-back
