# After a drain has measured the network, two migrations of a failback take too long: one through the API, and one by the script.
# pitlane cancels each when it is overdue, and the guests keep running.
# The third guest moves back.

nodes 3 gib 4096
channels pager ops
recovery rate pbs 200
restore-script
soak 10s
vm 101 on pve2 gib 1200 dirty 2000
vm 102 on pve2 gib 1200 dirty 2000
vm 103 on pve2
vm 201 on pve1 gib 32
vm 202 on pve1 gib 32
vm 203 on pve1 gib 32
at 10s ask drain pve1 yes
at 4m ask done "checked the cables"
at 12m dies pve2
at 16m recovery begin pve2
at 16m recovery off pve2 X
at 17m recovery paste 101
at 19m recovery approve pve2
at 22m boots pve2
at 24m ask done "changed the board"
at 30m recovery failback pve2
until 3h
expect says "took too long and was cancelled"
expect journal Failback kind=failed 2
expect guest 103 runs on pve2
expect guest 101 runs on pve3
expect guest 102 runs on pve1
