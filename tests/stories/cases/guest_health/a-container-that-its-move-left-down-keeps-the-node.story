# A container's move is killed: it is down and locked on the node, with its own disk there.
# The last look before the hand-over: a person is called, and the node stays on until the container runs.
# It would hurt if the technician switched it off with a customer's container down on it.

nodes 3
ceph 2
containers restart
channels oncall ops
ct 101 on pve2 disk 8
vm 102 on pve2
at 5s spoil-move 101 killed
at 10s ask drain pve2 yes
after draining 10m status
after draining 11m unlock 101
after draining 13m ask retry 101
until 20m
expect paged about down-101
expect never journal handed-over before journal runs-again
expect journal handed-over
