# A rolling update is started on two nodes that have no quorum device.
# It is refused, because neither node can ever leave.
# Otherwise it would be approved with an end time, and never begin.

nodes 2
channels oncall ops
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
at 10s round begin
until 5m
expect round 1 is refused
expect cases 0
expect says "each node: without the node, the cluster would lose its quorum (1 of 2 votes stay)"
