# Two of three nodes have lost their power when the UPS orders the stop.
# The third is shut down cleanly.
# It cannot tell whether the others are off, so pitlane names them.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
vm 102 on pve2
at 5s power is cut pve2 pve3
at 30s ask cluster stop power-off
at 40s ask cluster stop within 3m
until cluster-stopped
expect request 1 refused
expect did shutdown on=101 before did node_shutdown on=pve1
expect node pve1 is off
expect cluster waits nodes-unconfirmed
expect no guest was harmed
