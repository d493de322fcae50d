# While the node is proved, a person moves two guests onto it: one that only made room for its guest, and a stranger. The tasks of these moves are not listed.
# The way home: each of two guests needs the room of the other, which no order of ours can give; one is told so, then the other.
# It would hurt if both waited for each other in silence and the case never ended, or if one were squeezed in.

nodes 3 gib 64
ceph 2
vm 101 on pve2 gib 24
vm 110 on pve1 gib 16
vm 111 on pve1 gib 24
vm 120 on pve3 gib 21
vm 121 on pve3 gib 21
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 4m finished-tasks missing
after proving 5m human moves 110 to pve2
after proving 10m human moves 120 to pve2
until closed
expect guest 101 runs on pve1
expect guest 110 runs on pve2
expect guest 120 runs on pve2
expect journal stays-away 2
