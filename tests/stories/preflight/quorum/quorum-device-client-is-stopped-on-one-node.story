# Two nodes have a quorum device, and corosync-qdevice is stopped on pve2.
# pve1 may not leave and its guest is red; both answers name the node and the service.
# pve2 may leave with a warning, and its guest is not red.

nodes 2
qdevice 1
recovery rate pbs 100
vm 101 on pve1
vm 201 on pve2
qdevice client pve2 stops
at 1m recovery cards
at 2m check pve1
at 3m check pve2
until 4m
expect journal red-card guests=101
expect never journal red-card guests=201
expect says "corosync-qdevice is stopped or not connected on pve2" before 90s
expect shown no node=pve1 wait=qdevice-client-down
expect shown yes node=pve2
expect warned qdevice-client-down
