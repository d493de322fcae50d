# The tunnel of a live move fails after the target has taken the guest over: it stands there, paused and unlocked.
# The watch on guests: it is woken where it is, and on the way home as well.
# It would hurt if "running" in the list were believed while the customer sees nothing.

nodes 3
ceph 2
soak 2m
channels oncall ops
vm 101 on pve2
vm 102 on pve2
at 30s spoil-move 101 paused-at-target
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 4m spoil-move 102 paused-at-target
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect did start on=101
expect did start on=102
expect guests as before
