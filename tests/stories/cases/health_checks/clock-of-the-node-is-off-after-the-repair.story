# The node comes back with its clock two minutes off: the board's battery was out.
# The proof: a clock that is off upsets corosync and Ceph, so the soak does not begin before it is right.
# It would hurt if HA fenced the node on the first busy evening.

nodes 3
ceph 2
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 24m clock pve2 120
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 10m clock pve2 0
until closed
expect never journal proof-begins before "clock pve2 0"
expect journal proof-begins
