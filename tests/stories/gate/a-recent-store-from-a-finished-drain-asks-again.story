# The store returns to the first second of a drain, half an hour after the work has ended.
# The node's tasks show that its guests have left and come back, so pitlane asks again and owes nothing.
# It would hurt if it shut a guest down for work that is over.

nodes 3
channels oncall ops
soak 10s
vm 101 on pve2 ha
ct 102 on pve2
vm 103 on pve2
at 10s ask drain pve2 yes shut-down 103
at 11s store snapshot
at 5m ask done
at 30m store rolls back
until 40m
expect did shutdown 1
expect did maintenance_on 1
expect journal maintenance-gone
expect never paged
expect case 1 is preparing
