# A fan fails on a node of a cluster whose guests are on Gluster.
# pitlane must ask before the node leaves.
# Otherwise it could hand over the node with the only current copy.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
shared gluster kind glusterfs server localhost
vm 101 on pve1
lies 101 on gluster
at 1m reports pve1 fan "Fan 3" bad
until 10m
expect case 1 waits approval
expect never migrate any from pve1
