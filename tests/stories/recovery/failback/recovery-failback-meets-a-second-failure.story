# The node fails again while its guests are moving back.
# The migrations that have not begun are called off, and do not begin when the node returns.
# The guest whose migration was running is reported.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 12m boots pve2
at 14m ask done "changed the board"
at 22m recovery failback pve2
at 22m2s dies pve2
at 25m boots pve2
at 30m recovery home pve2
until 31m
expect never migrate any after journal Failback kind=called-off
expect journal Failback kind=failed guest=101
