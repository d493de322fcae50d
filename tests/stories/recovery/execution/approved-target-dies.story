# The target of two restores dies during the first. The second guest is planned anew, and waits for a new approval.
# The half-restored guest has never run, so pitlane parks it, gives the real one its file back, and plans that anew too.
# One more approval brings both back. The dead target has no outage of its own.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
vm 101 on pve2 disk 40
vm 102 on pve2 disk 41
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 7m dies pve1
at 10m recovery progress pve2
at 11m recovery approve pve2
at 20m recovery all-run pve2
until 21m
expect never journal recovery-execution kind=begun after "dies pve1" before 11m
expect journal guest-recovered 2
