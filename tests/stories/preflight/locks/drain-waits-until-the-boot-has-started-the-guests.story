# A drain is asked of a node that is cut off and fenced. The node rejoins a moment before its boot starts the guests.
# The drain begins only when they run, and moves them as running guests.
# It would hurt if guests that ran before the outage passed for stopped ones, and were shut down or left off.

nodes 3
recovery
vm 101 on pve2 ha
vm 102 on pve2
vm 103 on pve2
at 1m cut pve2
at 5m ask drain pve2 yes
at 10m uncut pve2
until 20m
expect never did shutdown
expect case 1 is handed-over
expect says "the start of guests 102 and 103 is under way"
