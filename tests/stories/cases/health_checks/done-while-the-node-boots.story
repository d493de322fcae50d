# The operator says done at the power button, and the node stays off for 40 minutes.
# The wait needs nobody for the first half hour, and then it needs an operator.
# It would hurt if every ordinary boot asked for an operator, or if a node that never starts did not.

nodes 3
channels pager ops
vm 101 on pve2
soak 2m
at 1m ask drain pve2 yes
at 8m technician opens pve2
at 15m technician leaves pve2
at 16m ask done "new memory"
at 56m boots pve2
until closed
expect never waits node-not-back before 45m
expect waits node-not-back
expect guest 101 runs on pve2
