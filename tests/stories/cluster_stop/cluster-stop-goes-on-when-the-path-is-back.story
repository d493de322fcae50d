# The path to the nodes is lost for two minutes of a stop with a deadline.
# pitlane waits, and then goes on in order.
# No node is told before its guests are off.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1
vm 102 on pve2
startup 101 order 1
startup 102 takes 30
at 10s ask cluster stop within 8m
at 30s path is lost
at 150s path is back
until cluster-stopped
expect did shutdown on=101 after "path is back"
expect did node_shutdown 3 after journal all-guests-down
expect journal all-nodes-off within 8m of "ask cluster stop"
expect no guest was harmed
