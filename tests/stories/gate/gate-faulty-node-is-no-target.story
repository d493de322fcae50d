# pve1 has a failed fan and the most free memory, and pve3 is drained.
# All guests go to pve2.
# It would hurt if they were put on the node that has to leave next.

nodes 3
mode approve
vm 201 on pve2 gib 32
vm 301 on pve3
vm 302 on pve3
at 10s alarm pve1 FAN1
at 2m ask drain pve3 yes
until 8m
expect never migrate any to pve1
expect guest 301 runs on pve2
