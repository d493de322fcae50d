# A fan's case, which waits for its approval, is aborted during a pause and stays open.
# The verdict is that of a drain by hand.
# It would hurt if the service refused what the same check allows without it.

nodes 3
ct 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 2m ask pause drill
at 3m ask abort later
at 4m check pve2
until 5m
expect case 1 is giving-back
expect shown yes
