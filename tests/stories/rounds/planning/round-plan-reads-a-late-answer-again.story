# The plan of an update is asked for while first the cluster and then a node's helper answer late, once each.
# Both are read once more, and the plan is shown.
# Otherwise the command would end with "not reachable" on a healthy cluster.

nodes 3
rounds
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 1m spoil PveFirst slow times 1
at 1m spoil WorkLook slow times 1
at 1m round plan
until 2m
expect says "7.0.14-2-pve"
expect never did anything
