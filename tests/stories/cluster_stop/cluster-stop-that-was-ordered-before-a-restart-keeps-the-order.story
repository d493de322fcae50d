# pitlane is down for a minute when the UPS orders the stop.
# The new process reads the nodes and guests before it makes the plan.
# So the guests stop in their order.

nodes 3
cluster-stop allowed
vm 101 on pve1
vm 102 on pve2
startup 101 order 1
at 10s pitlane dies for 60
at 15s ask cluster stop within 8m
until cluster-stopped
expect says "guest 101 (start order 1)"
expect did shutdown on=102 before did shutdown on=101
