# A fan of pve1 fails while pve3 is drained.
# The guests that have not left go to pve2.
# It would hurt if the old plan were followed.

nodes 3
mode approve
vm 301 on pve3 gib 16
vm 302 on pve3 gib 16
vm 303 on pve3 gib 16
vm 304 on pve3 gib 16
vm 305 on pve3 gib 16
vm 306 on pve3 gib 16
at 1m ask drain pve3 yes
after draining 1s alarm pve1 FAN1
until 12m
expect never migrate any to pve1 after "alarm pve1"
expect case 1 is handed-over
