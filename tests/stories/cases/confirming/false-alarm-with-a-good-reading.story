# A fan's alarm fires for three minutes and resolves, and the sensor reads good.
# The two halves of a false alarm: quiet for long enough, and seen to be good.
# It would hurt if a node were drained for a speck of dust, or the case stayed open for ever.

nodes 3
ceph 2
vm 101 on pve2 ha
at 1m alarm pve2 FAN3
at 3m status
at 4m clears pve2 FAN3
at 6m status
until closed
expect journal false-alarm
expect never did anything
