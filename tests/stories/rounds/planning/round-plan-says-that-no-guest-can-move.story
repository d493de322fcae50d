# The only guest of a node uses a PCI device, so the rolling update is refused.
# The plan: the node's line says that no guest can move.
# It would hurt if the node looked empty.

nodes 3
rounds
vm 101 on pve1 device hostpci0
at 0s system all offers kernel 7.0.14-2-pve
at 1m round plan
until 2m
expect says "no guest that can move now"
