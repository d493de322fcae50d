# A person disarms HA when the node is just about to be given back, for a quarter of an hour.
# Giving back: it says what it waits for, sends nobody home meanwhile, and goes on by itself.
# It would hurt if guests went to a node that HA would not protect, or maintenance were left behind.

nodes 4
ceph 2
soak 2m
containers restart
vm 101 on pve2 ha
vm 102 on pve2 gib 8
ct 103 on pve2
vm 104 on pve2 disk 20
stopped 105 on pve2
vm 107 on pve3 ha
vm 108 on pve1 gib 16
at 50s ask drain pve2 yes
at 55s flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 115s human disarms
after giving-back 15m human arms
until closed
expect waits ha-disarmed
expect never migrate any to pve2 before "human arms"
expect migrate any to pve2
