# With the node out, the loss of any other would leave an HA guest without a place; the configuration requires that this never be so.
# The check of N+1: no, with the node whose loss would hurt and the guests that would find no place.
# It would hurt if a second failure left a customer down while HA had nowhere to go.

# Tests the check n-plus-one.
nodes 3 gib 32
n-plus-one required
vm 101 on pve2 gib 16
vm 102 on pve1 ha gib 12
vm 103 on pve3 ha gib 12
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 10m
expect case 1 waits no-spare-for
expect never did anything
