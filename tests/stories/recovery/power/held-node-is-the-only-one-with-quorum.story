# One of two nodes is handed over, and the other is cut off.
# pitlane reads the cluster through the held node, and pages about the guests that are down.
# It would hurt if it only reported an unreachable cluster.

nodes 2
qdevice 1
channels pager ops
recovery
vm 101 on pve1
vm 201 on pve2
at 1m ask drain pve2 yes
at 4m page pve2
at 5m cut pve1
at 10m page pve2
until 12m
expect paged about outage within 4m of "cut pve1"
expect shown safe before 5m
expect never shown safe after 6m
