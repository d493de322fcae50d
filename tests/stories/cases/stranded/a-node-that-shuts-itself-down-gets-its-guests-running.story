# The sick node shuts itself down in good order in the middle of its drain, and is switched on again.
# The guests' debts: a shutdown by the node is no owner's wish; who ran before is started, then moved.
# It would hurt if they stayed off until the very end of the work.

nodes 3
ceph 2
soak 2m
channels oncall ops
vm 101 on pve2 noboot gib 16
vm 102 on pve2 noboot gib 16
ct 103 on pve2 noboot
# HA maintenance comes first, so no guest leaves in the first turn of the drain.
vm 900 on pve1 ha
containers restart
at 1m flaps pve2 FAN3 times 3 every 60
after draining 1s shuts-down pve2
after stranded 5m boots pve2
after stranded 6m unlock 101
after stranded 6m unlock 102
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until 20m
expect did start 3 before journal handed-over
