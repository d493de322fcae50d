# The owner of guest 101 disables it in HA while the node is being emptied.
# The debt: its owner wants it down, so nobody starts it or waits for HA to move it; the drain goes on.
# It would hurt if pitlane started what its owner had stopped, or waited for ever for HA to move it.

nodes 3
ceph 2
soak 30m
vm 101 on pve2 ha gib 8
vm 102 on pve2 gib 64
at 1m flaps pve2 FAN3 times 3 every 60
after draining 3s human ha 101 disabled
after draining 5m status
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect guest 101 is stopped on pve2
expect never did start
expect journal handed-over
