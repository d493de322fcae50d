# A fan begins to flap during the soak of a manual case.
# Each alert has ended before a turn sees it.
# The health checks fail all the same, and no guest returns.

nodes 3
soak 10m
mode approve
vm 102 on pve2
at 1m ask drain pve2 yes
at 4m ask done
at 6m flaps pve2 FAN3 times 4 every 8
until 20m
expect journal proof-broken
expect never migrate any to pve2
