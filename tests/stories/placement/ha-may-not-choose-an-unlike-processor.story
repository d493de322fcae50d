# HA manages a guest that sees its node's own processor, and may choose a node that lacks a feature.
# The check of processors: HA asks nobody, so the node does not leave, and the guest, the node and the feature are named.
# It would hurt if HA moved it there and it crashed.

# Tests the check processors.
nodes 4
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
cpu host 101
processor pve1 lacks avx2
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 10m
expect case 1 waits unlike-processor
expect never did anything
