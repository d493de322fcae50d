# A node dies; HA recovers its guest. The technician switches it on to try it, and wants to switch it off again.
# The hand-over: while it is on it is kept empty, with noout, so that it may be switched off.
# It would hurt if "safe to power off" never came, or HA filled an open machine.

nodes 4
ceph 2
soak 1m
channels oncall ops
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
after draining 2s dies pve2
after handed-over 10m boots pve2
after handed-over 20m page pve2
after handed-over 25m ask done "new board"
after handed-over 24m sensor pve2 FAN3 good
until closed
expect shown safe after "boots pve2"
expect never migrate any to pve2 before journal proved
