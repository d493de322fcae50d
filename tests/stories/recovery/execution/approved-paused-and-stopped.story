# In mode observe there is nothing to approve. While pitlane is paused, an approval is kept and nothing begins.
# After the pause the first restore begins. An operator stops the recovery, so the second does not.
# It needs a new approval.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
mode observe
vm 101 on pve2 disk 8
vm 102 on pve2 disk 9
at 2m dies pve2
at 5m recovery off pve2 X

at 6m recovery approve pve2
at 6m recovery progress pve2
at 7m mode act
at 8m ask pause drill
at 9m recovery approve pve2
at 10m recovery progress pve2
at 11m ask resume
at 11m15s recovery stop pve2
at 13m recovery stop pve2
at 14m recovery approve pve2
at 16m recovery all-run pve2
until 17m
expect never did anything before "ask resume"
expect never journal recovery-execution kind=begun guest=102 before 14m
expect journal recovery-execution kind=begun guest=102
