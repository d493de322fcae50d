# An approved drain reaches its date in mode observe, and the mode is changed back within its window.
# It needs a new approval. An earlier period in that mode costs nothing.
# It would hurt if a reload began the drain.

nodes 3
mode approve
vm 101 on pve1
at 10s ask plan pve1 in 10m for 2h yes
at 2m mode observe
at 4m mode approve
at 8m mode observe
at 15m mode approve
at 20m ask approve
until 25m
expect never waits approval before 8m
expect never journal drain-begins before 20m
expect journal drain-begins
