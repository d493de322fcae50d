# All nodes lose their power during a stop, and boot again before its deadline.
# The power is evidently back.
# pitlane switches nothing off.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 noboot
startup 101 takes 150
at 10s ask cluster stop within 20m
at 1m power is cut
at 2m power returns
until 25m
expect journal cluster-stop-interrupted
expect never did node_shutdown
