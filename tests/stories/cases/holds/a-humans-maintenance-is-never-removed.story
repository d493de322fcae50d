# Somebody has put the node into HA maintenance before the case began, and forgotten it.
# The owner of a mark: it is used as it is, told, and left; guests that HA keeps away are told as such.
# It would hurt if HA filled a node that a colleague wants empty.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 30s human maintenance on pve2
at 2m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until 4h
expect held maintenance on pve2
expect never did maintenance_off
