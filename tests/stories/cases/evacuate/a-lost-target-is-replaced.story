# While guests leave, a colleague puts one of the targets into maintenance.
# Whoever has not set out goes to another node of the approved plan; what is under way arrives where it was going.
# The journal says who goes elsewhere and why, and the return is as usual.

nodes 4 gib 64
ceph 2
vm 101 on pve2 gib 8
vm 102 on pve2 gib 8
vm 103 on pve2 gib 8
vm 104 on pve2 gib 8
vm 105 on pve2 gib 8
vm 106 on pve2 gib 8
vm 107 on pve2 gib 8
vm 108 on pve2 gib 8
vm 120 on pve1 gib 4
at 1m flaps pve2 FAN3 times 3 every 60
after draining 3s human maintenance on pve3
until 15m
expect never migrate any to pve3 after journal replanned
expect journal handed-over
