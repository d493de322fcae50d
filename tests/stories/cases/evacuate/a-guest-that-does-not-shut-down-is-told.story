# A guest with a device cannot move, may be shut down, and does not listen.
# The shutdown: a few tries, then a person is called with the reason and the command.
# It would hurt if it were asked for ever, and nobody knew why the node does not get empty.

nodes 3
ceph 2
channels oncall ops
vm 101 on pve2 device hostpci0 deaf
vm 102 on pve2
immovable shut-down
at 1m ask drain pve2 yes
after draining 15m ask retry
until 20m
expect paged about unmovable-101
expect never journal handed-over
