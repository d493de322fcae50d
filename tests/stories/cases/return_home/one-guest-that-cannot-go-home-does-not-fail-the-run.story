# While the node was away a colleague filled it with a new machine: one large guest no longer fits.
# The way home: who fits goes home, who does not is told, and the case closes.
# It would hurt if the whole return failed, or hung, for one guest.

nodes 4 gib 32
ceph 2
vm 101 on pve2 gib 16
vm 102 on pve2 gib 4
vm 105 on pve1 gib 14
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after proving 1h human moves 105 to pve2
until closed
expect guest 101 runs on pve3
expect guest 105 runs on pve2
expect journal stays-away guest=101
