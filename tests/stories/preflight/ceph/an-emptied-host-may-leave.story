# All OSDs of pve4 were emptied, because the machine is to be replaced; its fan fails first.
# The joint question to Ceph, which counts no placement group at all.
# It would hurt if the safest node to leave were the one that may not.

nodes 4
ceph 2
soak 2m
vm 101 on pve4 ha
at 10s human empties osd 6
at 10s human empties osd 7
at 10m flaps pve4 FAN3 times 3 every 60
after handed-over 5m technician opens pve4
after handed-over 20m sensor pve4 FAN3 good
after handed-over 25m technician closes pve4
after handed-over 28m ask done "new fan"
until closed
expect journal handed-over
