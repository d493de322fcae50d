# A fan's alert joins a manual case and ends, but its sensor still reads bad.
# The health checks fail.
# It would hurt if guests returned to a node with a broken fan.

nodes 3
soak 1m
vm 101 on pve2
at 1m ask drain pve2 yes
at 4m alarm pve2 FAN3
at 6m clears pve2 FAN3
at 7m sensor pve2 FAN3 bad
at 8m ask done
until 25m
expect says "the sensor of fan FAN3 of pve2 reads"
expect never migrate 101 to pve2
