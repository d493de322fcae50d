# A silent node's guest is recovered, and the recovery is closed.
# The node rejoins with its old uptime.
# Operators are paged all the same, and its health checks do not pass.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
vm 102 on pve1
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 9m recovery close pve2
at 10m uncut pve2
at 13m ask done "a new cable"
until 18m
expect paged about never-off
expect case 1 waits node-never-off
