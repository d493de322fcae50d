# A drain waits for two offline nodes, and one of them returns.
# The case then names only the other one.
# It would hurt if the operator were sent to a node that works.

nodes 7
vm 101 on pve1
at 1m dies pve5
at 1m dies pve6
at 2m ask drain pve1 yes
at 3m boots pve6
at 6m status
until 7m
expect says "already out: pve5 (at most 1 at once)"
