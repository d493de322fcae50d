# Another fan of the same node fails while the first is being repaired.
# The case, which is the maintenance of a node: the second fault joins it and has to be proved as well.
# It would hurt if a second case and a second work order were opened, or the second fan forgotten.

nodes 3
ceph 2
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 2m alarm pve2 FAN4
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 10m clears pve2 FAN4
after proving 12m ask done "the second fan too"
until closed
expect cases 1
expect never journal proof-begins before "clears pve2 FAN4"
expect journal proof-begins
