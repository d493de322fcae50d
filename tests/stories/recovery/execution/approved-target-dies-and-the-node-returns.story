# The target of a restored guest dies before the start, and the guest's own node returns.
# The target's plan names the newer disks, and offers no restore.
# It would hurt if an old backup replaced intact disks.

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
at 11m boots pve2
at 14m recovery off pve1 X
at 15m recovery progress pve1
at 15m recovery approve pve1
until 18m
expect says "its own disks on pve2 are back"
expect never journal recovery-execution kind=begun after 14m
expect says "Only if its own disks are of no use"
