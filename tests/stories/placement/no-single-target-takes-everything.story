# Twelve guests leave a node of five, with one target larger than the others.
# The placement, which shares the load by what each node has left.
# It would hurt if one neighbour were filled to the brim while the others idled.

nodes 5 gib 64
size pve5 gib 96
ceph 2
vm 101 on pve2 gib 8
vm 102 on pve2 gib 8
vm 103 on pve2 gib 8
vm 104 on pve2 gib 4
vm 105 on pve2 gib 4
vm 106 on pve2 gib 4
vm 107 on pve2 gib 2
vm 108 on pve2 gib 2
vm 109 on pve2 gib 2
vm 110 on pve2 gib 2
vm 111 on pve2 gib 1
vm 112 on pve2 gib 1
vm 120 on pve1 gib 30
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect migrate any to pve3
expect migrate any to pve4
expect migrate any to pve5
