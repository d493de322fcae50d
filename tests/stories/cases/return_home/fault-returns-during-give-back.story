# The proof was good for two hours; in the minute in which guests go home the fan fails again.
# The return: it stops, nobody else goes home, and the node is judged, drained and handed over again.
# It would hurt if guests went on returning to a machine that is failing.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2 gib 24
vm 103 on pve2 gib 24
vm 104 on pve2 gib 24
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after giving-back 45s alarm pve2 FAN3
after handed-over-2 5m technician opens pve2
after handed-over-2 20m clears pve2 FAN3
after handed-over-2 25m technician closes pve2
after handed-over-2 28m ask done "new fan board"
until closed
expect journal handed-over after journal return-stopped
expect never journal goes-home after journal return-stopped before "new fan board"
