# A colleague marked the machine with its locate LED before pitlane came.
# It is not ours, so it is not owed.
# When everything else was given back it is still on.

nodes 3
ceph 1
bmc
locate
soak 10m
vm 101 on pve2 ha
at 10s human locate on pve2
at 1m alarm pve2 FAN3
after handed-over 2m technician opens pve2
after handed-over 5m clears pve2 FAN3
after handed-over 7m technician closes pve2
after handed-over 8m ask done "FAN3 replaced"
until closed
expect held locate on pve2
expect never did locate_off
