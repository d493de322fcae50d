# A silent node is wrongly confirmed as off, its guest is recovered, and it rejoins with its old uptime.
# Operators are paged once, and neither health checks nor failback pass.
# After a reboot both do.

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
at 10m uncut pve2
at 11m ask done "a new cable"
at 13m restart
at 16m recovery failback pve2
at 18m dies pve2
at 19m boots pve2
at 26m recovery failback pve2
until 30m
expect paged about never-off 1
expect paged within 1m of "uncut pve2"
expect never journal proof-begins before "boots pve2"
expect request 4 refused
expect guest 101 runs on pve2
