# pve2 dies, and an operator restores guest 101 as guest 150 and starts it. Then somebody approves the recovery.
# pitlane recovers only guest 102, and says that guest 150 seems to be a copy of guest 101.
# Otherwise two servers would run with the same addresses, and their data would drift apart.

nodes 3
channels pager ops
recovery rate pbs 100
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
at 1m dies pve2
at 2m human restores 101 as 150 on pve1
at 4m recovery off pve2 X
at 5m recovery approve pve2
at 8m recovery done 101
at 9m recovery plan pve2
until 10m
expect guest 102 runs on pve1
expect guest 101 is stopped on pve2
expect says "guest 150 on pve1 seems to be a restored copy of guest 101"
expect says "would start the original too. First run"
