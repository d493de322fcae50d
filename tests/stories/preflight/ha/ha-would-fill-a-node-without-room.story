# HA will put a large guest on a node without room, and nobody on that node can move.
# The verdict: what HA will do is predicted, so the drain waits, with the reason, until a person made room.
# It would hurt if HA were asked to empty the node and filled another one over its brim.

nodes 3 gib 64
ceph 2
vm 101 on pve2 ha gib 24
vm 102 on pve1 gib 24 device hostpci0
vm 103 on pve1 gib 16 device hostpci0
vm 104 on pve3 ha gib 2
vm 106 on pve3 gib 1 cpus 1
vm 107 on pve3 gib 1 cpus 1
vm 108 on pve3 gib 1 cpus 1
at 1m flaps pve2 FAN3 times 3 every 60
at 15m human stops 103
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect guest 103 is stopped on pve1
expect waits ha-overfills
expect never did anything before "human stops 103"
