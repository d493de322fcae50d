# HA's status becomes unreadable during a restore, so the start has to wait.
# The plan and a page say why, and the guest starts once HA is read again.
# It would hurt if the guest stayed down without anybody being told.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 20
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m spoil PveHa refused for 300
at 10m recovery progress pve2
until 15m
expect says "to start its job"
expect says "page to pager: pve2: pitlane cannot bring 101 (vm101) back: cannot read"
expect journal guest-recovered 1
