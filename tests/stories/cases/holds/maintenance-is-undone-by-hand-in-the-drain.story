# A colleague ends HA maintenance while the node is being emptied.
# The hold: it is seen and asked for again, told once, and the guests that HA brought back leave again.
# It would hurt if HA filled the node behind our back and it were handed over with guests aboard.

nodes 3
ceph 2
soak 30m
vm 101 on pve2 ha gib 8
vm 102 on pve2 gib 64
at 1m flaps pve2 FAN3 times 3 every 60
after draining 45s human maintenance off pve2
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect did maintenance_on 2
expect migrate 101 from pve2 2 before journal handed-over
