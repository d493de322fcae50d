# A guest makes room where HA will put another; while it is on its way, somebody starts a large guest in that room.
# The drain: HA is told once and asks nobody, so the room is looked for again just before; without it the plan is judged anew.
# It would hurt if HA filled the node over its brim because a look was a minute old.

nodes 3 gib 64
ceph 2
vm 101 on pve2 ha gib 24
vm 102 on pve1 gib 24
vm 103 on pve1 gib 16
vm 104 on pve3 ha gib 2
vm 106 on pve3 gib 1 cpus 1
vm 107 on pve3 gib 1 cpus 1
vm 108 on pve3 gib 1 cpus 1
vm 105 on pve1 gib 20
at 10s human stops 105
at 1m flaps pve2 FAN3 times 3 every 60
at 70s human starts 105
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never did maintenance_on before migrate 105
expect did maintenance_on
