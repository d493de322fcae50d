# No node has room for guest 101, but one would if a guest of its own moved on.
# The plan says so, the resident moves first, live, and is owed a way home like everybody else.
# Afterwards 101 goes home first, and then the resident has its old place again.

nodes 3 gib 16
ceph 2
vm 101 on pve2 gib 8
vm 110 on pve1 gib 4
vm 111 on pve1 gib 4
vm 120 on pve3 gib 8
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect migrate 110 before migrate 101
expect migrate 110 to pve1 after migrate 101 to pve2
