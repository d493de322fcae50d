# A guest is restored during a pause, and its target dies before the start.
# The first plan points to that of the target, which brings the guest back.
# It would hurt if pitlane claimed to be at work while the guest stayed down.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
vm 101 on pve2 disk 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 6m20s ask pause drill
at 9m dies pve1
at 10m ask resume
at 12m recovery progress pve2
at 12m recovery off pve1 X
at 13m recovery approve pve1
until 18m
expect says "go on with pitlane recovery pve1"
expect guest 101 runs on pve3
expect did restore_job 3
