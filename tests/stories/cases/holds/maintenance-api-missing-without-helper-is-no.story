# There is no helper. pve2 is too old for HA maintenance through the API, and later the token loses Sys.Modify.
# The verdict is NO for each node that cannot be switched, says why, and nothing is changed.
# Otherwise the drain would begin and stop at its first step.

# Tests the check ha.
nodes 3
no-hand
maintenance-api
node pve1 runs 9.3.0
node pve3 runs 9.3.0
vm 101 on pve2 ha
vm 102 on pve3 ha
at 20s check pve2
at 30s check pve3
at 1m ask drain pve2 yes
at 2m token loses Sys.Modify
at 4m check pve3
until 5m
expect shown no wait=no-maintenance-call 2
expect never did anything
