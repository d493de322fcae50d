# The soak of a repair begins again after a gap, and so outlasts the time limit by far. Near its end, the node answers late.
# The soak goes on, and nobody is paged or told.
# Otherwise one late answer would wake somebody for a repair that holds.

nodes 3
channels pager ops
time-box 20m
soak 1h
vm 101 on pve2
at 10s flaps pve2 FAN3 times 3 every 2
at 5m sensor pve2 FAN3 good
at 6m ask done
at 36m spoil PveNode slow for 300
at 92m spoil PveNode slow for 40
until 95m
expect journal proof-begins 2
expect never paged
expect never told after 10m
