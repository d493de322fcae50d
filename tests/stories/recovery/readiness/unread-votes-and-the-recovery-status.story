# The cluster's votes have never been read.
# So nobody knows what stops with a node.
# The guest is yellow until the first reading.

nodes 5
ceph 1
recovery rate pbs 100
vm 101 on pve1
at 0s spoil PveLayout unreachable for 300
at 2m recovery cards
at 20m recovery cards
until 21m
expect says "yellow 101" before 5m
expect says "green 101" after 20m
