# A disk fails on a node that is drained already.
# The case: the disk is just another part for the technician.
# It would hurt if a second case were opened, or the disk forgotten in the proof.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
at 1m alarm pve2 FAN3
after handed-over 1m alarm pve2 disk:sdb
after handed-over 20m technician opens pve2
after handed-over 25m clears pve2 FAN3
after handed-over 25m clears pve2 disk:sdb
after handed-over 26m technician closes pve2
after handed-over 30m ask done "fan and disk changed"
until closed
expect cases 1
expect journal work-order-also
