# A drain and an hour at the rack, with two Alertmanagers and a colleague's own silence beside ours.
# Ours is set once, renewed before half of it is over, and ended when the work is done: the soak is heard by everybody.
# The colleague's stays.

nodes 3
ceph 1
alertmanagers 2
silences 30m NodeDown CephOSDDown
soak 10m
vm 101 on pve2 ha
at 30s human silences pve2 for 36000
at 1m alarm pve2 FAN3
after handed-over 2m technician opens pve2
after handed-over 58m technician closes pve2
after handed-over 60m clears pve2 FAN3
after handed-over 61m ask done
until closed
expect did silence_on 1
expect did silence_off before journal proof-begins
expect held silence on pve2
