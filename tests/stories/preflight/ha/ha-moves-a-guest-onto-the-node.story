# HA evens the load by itself and is just bringing a guest to the node that has to leave; another tool moves guests elsewhere.
# The check of other movers: what is on its way here has to arrive first; that others move guests is a warning.
# It would hurt if the plan were made while the node fills.

# Tests the check movers.
nodes 4
ceph 2
auto-rebalance
vm 101 on pve2
vm 102 on pve1 ha gib 32
vm 103 on pve3 lock migrate
at 1m flaps pve2 FAN3 times 3 every 60
at 62s verdict pve2
at 50s human moves 102 to pve2
until 3m
expect waits moved-here before journal drain-begins
expect warned auto-rebalance
