# A person pauses pitlane during a stop with a deadline, which pages.
# When the pause ends after the deadline, the power may be back, so no node is switched off.
# A new order stops the cluster.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
vm 102 on pve1
startup 101 order 1
startup 102 takes 30
at 10s ask cluster stop within 3m
at 20s ask pause generator
at 5m ask resume
at 7m ask cluster stop within 3m
until 11m
expect paged about unsafe
expect journal cluster-stop-interrupted
expect never did node_shutdown before 7m
expect node pve1 is off
expect no guest was harmed
