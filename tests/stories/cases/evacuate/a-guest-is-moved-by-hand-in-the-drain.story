# The owner moves guest 105 to another node than the plan's, before its turn.
# The debt: wherever it went, its home is known, and it goes home at the end.
# It would hurt if it were moved a second time, or left where its owner had put it only to help.

nodes 4 gib 256
ceph 2
soak 30m
vm 101 on pve2 gib 48
vm 102 on pve2 gib 48
vm 103 on pve2 gib 48
vm 105 on pve2 gib 4
vm 120 on pve3 gib 64
at 1m flaps pve2 FAN3 times 3 every 60
after draining 12s human moves 105 to pve3
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect migrate 105 from pve2 1
expect guest 105 runs on pve2
