# The node to be drained is the primary of two exit nodes of an EVPN zone that a guest uses.
# The verdict warns, and the drain goes on.
# It would hurt if connections broke unannounced, or a zone with a spare exit kept its node.

nodes 3
zone tenants vnet web exits pve1 pve2 primary pve1
vm 101 on pve1 bridge web
at 1m ask drain pve1 yes
until 4m
expect warned primary-exit-node
expect did migrate 1
