# The quorum device's server is a container on pve1, one of two nodes.
# If pve1 dies, pve2 has one vote of three, so only the guests of pve1 are red.
# pve1 may still be drained, because the container moves first.

nodes 2
qdevice 1
recovery rate pbs 100
vm 101 on pve1
vm 201 on pve2
ct 100 on pve1
address 100 10.50.0.9
qdevice host 10.50.0.9
at 1m recovery cards
at 2m check pve1
until 3m
expect journal red-card guests=101
expect never journal red-card guests=201
expect says "server is guest 100 on pve1"
expect shown yes
