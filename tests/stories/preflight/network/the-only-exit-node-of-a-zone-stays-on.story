# A guest on another node uses an EVPN zone whose only exit node is to be drained. Another zone with one exit node has no running guest.
# The verdict is no for the first exit node, and yes without a warning for the second.
# It would hurt if guests on all nodes lost their route to the outside while the node is off.

# Tests the check network.
nodes 3
recovery
zone tenants vnet web exits pve1
zone unused vnet lab exits pve3
vm 101 on pve1
vm 201 on pve2 bridge web
stopped 202 on pve2 bridge lab
at 1m check pve3
at 2m ask drain pve1 yes
at 3m status
until 4m
expect case 1 waits last-exit-node
expect never warned anything
expect never did anything
